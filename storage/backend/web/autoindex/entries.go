package autoindex

import (
	"strings"

	"godwit/transfer/errcode"
	"godwit/transfer/place"
	"godwit/transfer/webpage"
)

const (
	// maxUndecided is how many bytes of links wait for the end of the page, each with linkOverhead.
	maxUndecided = 1 << 20
	linkOverhead = 512
)

// classify decides what a complete link is. A link into the folder is an entry if it is in a list.
// Whether another link stands for an entry depends on the rest of the page.
func (p *htmlPage) classify(link *anchor) error {
	// A link such as "get.php?name=a.zip" does not lead to the file that it shows.
	viaQuery := link.target != nil && link.target.RawQuery != "" && link.showsFileName() && !link.showsName()
	switch {
	case link.isNextPage(p.Source):
		p.linkNext(link.href)
		return nil
	case link.list != nil && len(link.labels) == 1 && nexusTarget(p.Folder, link.target) != "":
		link.entry.Path = link.labels[0] // the path of the file may end in another name
		p.raise(link.list, rankEntries)
		return p.emit(link)
	case viaQuery:
		link.isChild = false
		link.entry.Path = ""
	case link.isChild && link.list != nil:
		p.raise(link.list, rankEntries)
		return p.emit(link)
	case link.isChild:
	case p.leadsUp(link):
		if patterns().sort.MatchString(link.target.RawQuery) {
			p.navigates(link, rankSortable)
		} else if patterns().parent.MatchString(link.text()) {
			p.navigates(link, rankParent)
		}
		return nil
	case !link.showsName() && !link.showsFileName() && !link.isUnescaped():
		return nil
	}
	if link.inHeading || link.secondary {
		return nil
	}
	p.undecided = append(p.undecided, link)
	p.undecidedSize += linkOverhead + len(link.href) + len(link.text())
	if p.undecidedSize > maxUndecided { // more than a header or README has
		return p.decideLinks()
	}
	return nil
}

// leadsUp reports whether a link leads to the listed folder or to one above it.
func (p *htmlPage) leadsUp(link *anchor) bool {
	if link.target == nil || link.target.Opaque != "" {
		return false
	}
	folder := strings.TrimSuffix(link.target.Path, "/") + "/"
	return strings.HasPrefix(p.Folder.Path, folder) || strings.HasPrefix(p.titlePath, folder)
}

// navigates records a link that sorts the index or leads to its parent.
func (p *htmlPage) navigates(link *anchor, kind rank) {
	p.raise(link.list, kind)
	p.navigable = true
	if link.list != nil { // the entries follow
		p.needed = max(p.needed, link.closings+1)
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
func (p *htmlPage) standsForEntry(link *anchor) bool {
	switch {
	case p.isApache && p.bestRank&rankEntries != 0: // Apache has all entries in one list
		return link.list != nil && link.list.rank == p.bestRank
	case link.isChild && p.bestRank == rankUnknown:
		return link.showsName() || !link.inSentence
	case link.isChild:
		return link.showsName() && !link.inSentence
	case p.bestRank == rankUnknown:
		return !link.inSentence
	case link.list != nil && link.list.rank == p.bestRank:
		return true
	}
	return !link.inSentence && patterns().clock.MatchString(link.details)
}

// mayBeFolder reports whether an entry with neither a final slash nor an exact size may be a folder.
func (p *htmlPage) mayBeFolder(link *anchor) bool {
	_, _, _, isNexus := splitNexus(p.Folder)
	if p.isApache || p.isCaddy || p.isIIS || p.isPython || isNexus { // they link to every folder with a slash
		return false
	}
	details := strings.ReplaceAll(link.details, "\u00a0", " ")
	if patterns().folderMark.MatchString(details) {
		return true
	}
	return !webpage.HasFileExtension(link.entry.Path) && !patterns().size.MatchString(details)
}

// isBehindProxy reports whether a link leads into the listed folder as a server behind a reverse proxy
// knows it: with another scheme or host, or with the path in the title of the page.
func (p *htmlPage) isBehindProxy(link *anchor) bool {
	if !link.showsName() {
		return false
	}
	folder, _, _ := splitPath(link.target)
	return folder == p.Folder.Path || folder == p.titlePath
}

func elsewhere(link *anchor) error {
	target := "a malformed URL"
	if link.target != nil && link.target.Opaque == "" {
		target = place.RedactURL(link.target.String())
	}
	return errcode.Errorf(errcode.ListFailed,
		"index entry %.200q links to a different path, %.300s; "+
			"use the URL of the folder that contains the files, or download their URLs with 'godwit get -i'", link.text(), target)
}
