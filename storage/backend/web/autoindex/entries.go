package autoindex

import (
	"strings"

	"godwit/transfer/errcode"
	"godwit/transfer/place"
	"godwit/transfer/webpage"
)

const (
	// maxUndecided is the maximum total size in bytes of the links that are buffered until the end of the page. Each
	// link is charged an extra linkOverhead bytes.
	maxUndecided = 1 << 20
	linkOverhead = 512
)

// classify handles a fully parsed link. A link to a child of the folder is an entry if it is in a list. Other
// candidates are buffered, because whether they are entries depends on the rest of the page.
func (p *htmlPage) classify(link *anchor) error {
	// A link such as "get.php?name=a.zip" does not point directly to the file named in its text.
	viaQuery := link.target != nil && link.target.RawQuery != "" && link.showsFileName() && !link.showsName()
	switch {
	case link.isNextPage(p.Source):
		p.linkNext(link.href)
		return nil
	case link.list != nil && len(link.labels) == 1 && nexusTarget(p.Folder, link.target) != "":
		link.entry.Path = link.labels[0] // the target URL may end in a different name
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
	if p.undecidedSize > maxUndecided { // too many links for a header or README
		return p.decideLinks()
	}
	return nil
}

// leadsUp reports whether a link points to the listed folder or one of its ancestors.
func (p *htmlPage) leadsUp(link *anchor) bool {
	if link.target == nil || link.target.Opaque != "" {
		return false
	}
	folder := strings.TrimSuffix(link.target.Path, "/") + "/"
	return strings.HasPrefix(p.Folder.Path, folder) || strings.HasPrefix(p.titlePath, folder)
}

// navigates records that the page has a navigation link, either for sorting or to the parent folder. Such a link makes
// the list containing it more likely to hold the folder's entries.
func (p *htmlPage) navigates(link *anchor, kind rank) {
	p.raise(link.list, kind)
	p.navigable = true
	if link.list != nil { // the entries come after this link
		p.needed = max(p.needed, link.closings+1)
	}
}

// raise adds the given flag to the rank of l, making it a better candidate for the list that holds the folder's
// entries. It does nothing if l is nil.
func (p *htmlPage) raise(l *list, to rank) {
	if l != nil {
		l.rank |= to
		p.bestRank = max(p.bestRank, l.rank)
	}
}

// decideLinks emits the buffered links that represent entries. It fails if such a link points outside the listed
// folder.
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

// standsForEntry reports whether a link is an index entry, as opposed to a link in the page's header, footer or README.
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

// mayBeFolder reports whether an entry without a trailing slash or an exact size may be a folder.
func (p *htmlPage) mayBeFolder(link *anchor) bool {
	if p.marksFolders() {
		return false
	}
	details := strings.ReplaceAll(link.details, "\u00a0", " ")
	if patterns().folderMark.MatchString(details) {
		return true
	}
	return !webpage.HasFileExtension(link.entry.Path) && !patterns().size.MatchString(details)
}

// marksFolders reports whether the server always ends folder links with a slash.
func (p *htmlPage) marksFolders() bool {
	switch {
	case p.isApache, p.isCaddy, p.isIIS, p.isPython:
		return true
	}
	_, _, _, isNexus := splitNexus(p.Folder)
	return isNexus
}

// isBehindProxy reports whether a link points into the listed folder using the internal address of a server behind a
// reverse proxy: a different scheme or host, or the path from the page title.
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
