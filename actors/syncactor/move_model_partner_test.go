package syncactor_test

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"
)

// preservedTime is the modification time of the files whose time the partner preserves.
var preservedTime = time.Date(1999, 3, 4, 5, 6, 7, 0, time.UTC)

var partnerNames = []string{"a.csv", "d ü/é%41#?", "b.csv", "d ü/e/a.csv"}

// partnerActs makes one change in the inbox.
func (c *moveCase) partnerActs() {
	name := inboxDir + pick(c, c.names...)
	other := inboxDir + pick(c, partnerNames...)
	all := c.from.files()
	old := c.versions[all[name]]
	text := fmt.Sprintf("v%03d", len(c.versions)) + pick(c, "", "", "", "+")
	switch kind := c.below(8); {
	case old != nil && old.partial:
	case kind == 0 && old != nil:
		old.extended = all[name] + text
		c.write(name, old.extended, time.Now())
	case kind == 1 && old != nil && all[other] == "":
		c.tell("the partner renames %s to %s", name, other)
		c.from.rename(name, other)
		old.names++
		c.allowForLookalike(name, all[name])
		for _, a := range c.arrivals {
			if a.text == all[name] && a.name == arrivalDir+strings.TrimPrefix(other, inboxDir) {
				a.resent++
			}
		}
	case kind == 2 && c.spec.IsFeed(): // a feed does not read a file whose size and time have long been the same
		c.write(name, text, preservedTime.Add(-time.Duration(len(c.versions))*time.Hour))
	case kind == 2:
		c.write(name, text, preservedTime)
	case kind == 3: // a new file takes the name
		c.write(name+".tmp", text, time.Now())
		c.destroy(name)
		c.from.rename(name+".tmp", name)
	case kind == 4 && *c.spec.StableFor > 0:
		c.writers++
		// A piece with the size and the time of an earlier file would be stable by definition.
		kept := preservedTime.Add(time.Duration(1+len(c.versions)) * time.Hour)
		c.writeSlowly(name, text+"..", 1+c.below(4), pick(c, kept, time.Time{}, time.Time{}))
	default:
		c.write(name, text, time.Now())
	}
	c.source = c.from.files()
}

func (c *moveCase) destroy(name string) {
	if old := c.versions[c.from.files()[name]]; old != nil {
		old.destroyed = true
	}
}

func (c *moveCase) write(name, text string, modified time.Time) {
	c.tell("the partner writes %s to %s with the time %s", text, name, modified.Format(time.TimeOnly))
	c.destroy(name)
	c.from.write(name, text, modified)
	c.versions[text] = &fileVersion{names: 1, lostCopies: map[string]*lostCopy{}}
	c.source = c.from.files()
}

// writeSlowly writes a file to which more pieces are appended, with pauses that are shorter than --stable-for.
// Like an open file, it follows renames. All pieces have the time kept, unless that is zero.
func (c *moveCase) writeSlowly(name, text string, more int, kept time.Time) {
	c.write(name, text, cmp.Or(kept, time.Now()))
	if more == 0 {
		c.writers--
		return
	}
	c.versions[text].partial = true
	time.AfterFunc(*c.spec.StableFor*time.Duration(pick(c, 10, 50, 95))/100, func() {
		defer c.takeTurn()()
		switch now := namesOf(c.from.files(), inboxDir, text); {
		case c.ended:
		case len(now) > 0:
			c.writeSlowly(now[0], text+".", more-1, kept)
		case !c.versions[text].partial: // a rename has taken it
			c.writers--
		}
	})
}

// consume takes the announced files from the destination, or all files of an outbox.
func (c *moveCase) consume() {
	for _, a := range slices.Backward(c.arrivals) {
		if (a.event != "" || c.spec.Outbox) && c.destination[a.name] == a.text {
			a.collected = a.event == ""
			c.tell("the consumer takes %s from %s", a.text, a.name)
			c.to.unlink(a.name)
			c.versions[a.text].consumed = true
			c.destination = c.to.files()
		}
	}
}

// namesOf returns the files below a folder that have a content.
func namesOf(all files, folder, text string) (names []string) {
	for name, content := range all {
		if content == text && strings.HasPrefix(name, folder) {
			names = append(names, name)
		}
	}
	return names
}

// waiting returns the files in the inbox, except those that a feed has delivered.
func (c *moveCase) waiting() files {
	all := maps.Clone(c.source)
	maps.DeleteFunc(all, func(name, _ string) bool { return !strings.HasPrefix(name, inboxDir) || isProbe(name) })
	if c.spec.IsFeed() {
		maps.DeleteFunc(all, c.hasArrived)
	}
	return all
}

// reportedPaths returns some paths as a source of events names them. Some files may be gone or unfinished.
func (c *moveCase) reportedPaths() []string {
	return slices.Compact([]string{pick(c, c.names...), pick(c, partnerNames...)})
}
