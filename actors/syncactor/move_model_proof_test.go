package syncactor_test

import (
	"maps"
	"slices"
	"strings"
	"time"

	"godwit/storage/filemove"
)

// A file server may have something that only looks like a copy: a damaged upload, or a link to the source.

// damage returns the content that a server stores for a new file.
func (c *moveCase) damage(name, text string) string {
	isCopy := strings.HasPrefix(name, arrivalDir) && !strings.Contains(name, ".bak-") && c.versions[text] != nil
	if c.rarity == 0 || !isCopy || c.dice.IntN(4) != 0 {
		return text
	}
	damaged := "X" + text[1:]
	c.tell("%s is damaged on the way", text)
	c.versions[text].spare++
	c.versions[damaged] = &fileVersion{destroyed: true, damaged: true, lostCopies: map[string]*lostCopy{}}
	c.cluttered = true
	return damaged
}

// link puts a link to a file of the inbox in the place of its copy.
func (c *moveCase) link() {
	to, isServer := c.to.(moveServer)
	_, fromServer := c.from.(moveServer)
	if !isServer || !fromServer {
		return
	}
	for _, target := range slices.Sorted(maps.Keys(c.waiting())) {
		name := arrivalDir + strings.TrimPrefix(target, inboxDir)
		if to.nodes[name] == nil && !strings.Contains(name, ".godwit-") {
			c.tell("%s becomes a link to the source", name)
			to.store(name, &serverFile{link: target, modified: time.Now().Truncate(time.Second)})
			c.linked = append(c.linked, name)
			for path, text := range c.source {
				original, _ := filemove.Original(path)
				if v := c.versions[text]; v != nil && (path == target || original == target) {
					v.spare++ // a link casts doubt on an earlier copy, also on that of a source that is set aside
				}
			}
			return
		}
	}
}

// followLinks gives each link the content of its target, or none.
func (c *moveCase) followLinks() {
	if to, isServer := c.to.(moveServer); isServer {
		for _, f := range to.nodes {
			if f != nil && f.link != "" {
				f.content = c.source[f.link]
			}
		}
	}
}

func (c *moveCase) removeLinks() {
	if to, isServer := c.to.(moveServer); isServer {
		maps.DeleteFunc(to.nodes, func(_ string, f *serverFile) bool { return f != nil && f.link != "" })
	}
}

// readsThroughLink reports whether an event names a link. The consumer then gets the content of the source.
func (c *moveCase) readsThroughLink(f announcedFile) bool {
	name := arrivalDir + f.Path
	if !slices.Contains(c.linked, name) {
		return false
	}
	for text, v := range c.versions {
		if f.describes(&fileArrival{name: name, text: text}) {
			v.consumed = true
		}
	}
	return true
}
