package autoindex

import (
	"strings"

	"godwit/transfer/errcode"
	"godwit/transfer/place"
)

const (
	// maxUndecided is how many bytes of links wait for the end of the page, each with linkOverhead.
	maxUndecided = 1 << 20
	linkOverhead = 512
)

// classify decides what a complete link is. A link into the folder is an entry if it is in a list.
// Whether another link stands for an entry depends on the rest of the page.
func (p *htmlPage) classify(l *anchor) error {
	// A link such as "get.php?name=a.zip" does not lead to the file that it shows.
	viaQuery := l.target != nil && l.target.RawQuery != "" && l.showsFileName() && !l.showsName()
	switch {
	case l.isNextPage(p.Source):
		p.linkNext(l.href)
		return nil
	case l.list != nil && len(l.labels) == 1 && nexusTarget(p.Folder, l.target) != "":
		l.entry.Path = l.labels[0] // the path of the file may end in another name
		p.raise(l.list, rankEntries)
		return p.emit(l)
	case viaQuery:
		l.isChild = false
		l.entry.Path = ""
	case l.isChild && l.list != nil:
		p.raise(l.list, rankEntries)
		return p.emit(l)
	case l.isChild:
	case p.leadsUp(l):
		if patterns().sort.MatchString(l.target.RawQuery) {
			p.navigates(l, rankSortable)
		} else if patterns().parent.MatchString(l.text()) {
			p.navigates(l, rankParent)
		}
		return nil
	case !l.showsName() && !l.showsFileName() && !l.isUnescaped():
		return nil
	}
	if l.inHeading || l.secondary {
		return nil
	}
	p.undecided = append(p.undecided, l)
	p.undecidedSize += linkOverhead + len(l.href) + len(l.text())
	if p.undecidedSize > maxUndecided { // more than a header or README has
		return p.decideLinks()
	}
	return nil
}

// leadsUp reports whether a link leads to the listed folder or to one above it.
func (p *htmlPage) leadsUp(l *anchor) bool {
	if l.target == nil || l.target.Opaque != "" {
		return false
	}
	folder := strings.TrimSuffix(l.target.Path, "/") + "/"
	return strings.HasPrefix(p.Folder.Path, folder) || strings.HasPrefix(p.titlePath, folder)
}

// navigates records a link that sorts the index or leads to its parent.
func (p *htmlPage) navigates(l *anchor, kind rank) {
	p.raise(l.list, kind)
	p.navigable = true
	if l.list != nil { // the entries follow
		p.needed = max(p.needed, l.closings+1)
	}
}

// raise adds a rank to that of a list, which may be nil.
func (p *htmlPage) raise(l *list, to rank) {
	if l != nil {
		l.rank |= to
		p.bestRank = max(p.bestRank, l.rank)
	}
}

// decideLinks decides about the undecided links. It fails if one stands for an entry that cannot be listed.
func (p *htmlPage) decideLinks() error {
	for _, l := range p.undecided {
		if !p.standsForEntry(l) {
			continue
		}
		if !l.isChild && !p.isBehindProxy(l) {
			return elsewhere(l)
		}
		if err := p.emit(l); err != nil {
			return err
		}
	}
	p.undecided = nil
	p.undecidedSize = 0
	return nil
}

// standsForEntry tells the rows of an index from the links of its header, footer and README.
func (p *htmlPage) standsForEntry(l *anchor) bool {
	switch {
	case p.isApache && p.bestRank&rankEntries != 0: // Apache has all entries in one list
		return l.list != nil && l.list.rank == p.bestRank
	case l.isChild && p.bestRank == rankUnknown:
		return l.showsName() || !l.inSentence
	case l.isChild:
		return l.showsName() && !l.inSentence
	case p.bestRank == rankUnknown:
		return !l.inSentence
	case l.list != nil && l.list.rank == p.bestRank:
		return true
	}
	return !l.inSentence && patterns().clock.MatchString(l.details)
}

// isBehindProxy reports whether a link leads into the listed folder as a server behind a reverse proxy
// knows it: with another scheme or host, or with the path in the title of the page.
func (p *htmlPage) isBehindProxy(l *anchor) bool {
	if !l.showsName() {
		return false
	}
	folder, _, _ := splitPath(l.target)
	return folder == p.Folder.Path || folder == p.titlePath
}

func elsewhere(l *anchor) error {
	target := "a malformed URL"
	if l.target != nil && l.target.Opaque == "" {
		target = place.RedactURL(l.target.String())
	}
	return errcode.Errorf(errcode.ListFailed,
		"the index links the entry %.200q to %.300s, which is not that name in this folder; "+
			"use the URL of the folder that has the files, or download their URLs with 'godwit get -i'", l.text(), target)
}
