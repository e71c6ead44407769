package autoindex

import (
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"

	"godwit/storage/backend"
)

const (
	// maxLabels limits the number of text fragments kept per link, and maxLabel limits the size of each in bytes.
	maxLabels = 8
	maxLabel  = 1 << 10
)

// anchor is a link on an HTML page. Consecutive links with the same target, such as an icon and a name, are merged into
// one anchor.
type anchor struct {
	href string
	// target is nil if href is malformed.
	target *url.URL
	// entry describes the target. Its Path is the last element of the target's path.
	entry backend.Info
	// isChild is set if the target is directly inside the listed folder.
	isChild bool
	// labels are the pieces of the link's text. details is the text that follows the link in its row.
	labels  []string
	details string
	// list is the innermost list containing the link, or nil.
	list *list
	// inSentence is true if the link directly follows a word of text. secondary is true if its row already has an
	// entry, as with a link in a description column. inHeading is true if it is inside a heading.
	inSentence, secondary, inHeading bool
	// closings is the number of </html> tags before the link.
	closings int
}

// list is a <pre>, <table> or <ul> element, which may hold the folder's entries or be part of a header or README.
type list struct{ rank rank }

// rank scores how likely a list is to hold the folder's entries. It is a bit set, so a list with several kinds of links
// outranks a header menu, which may also link to the parent.
type rank int

const (
	rankUnknown rank = 0
	// rankEntries is set for a list that has links into the folder.
	rankEntries rank = 1
	// rankParent is set for a list that has a link to the parent folder.
	rankParent rank = 2
	// rankSortable is set for a list that has links for changing the sort order.
	rankSortable rank = 4
)

// patterns holds the regular expressions for link texts and queries.
var patterns = sync.OnceValue(func() (p struct{ fileName, parent, next, arrow, sort, word, clock, size, folderMark *regexp.Regexp }) {
	p.fileName = regexp.MustCompile(`^[^/@]*[^/@.\s](\.\w*[A-Za-z]\w*|/)$`)
	p.parent = regexp.MustCompile(`(?i)^\W*(parent( directory| folder)?|(go )?up)\W*$|^\.\./?$`)
	p.next = regexp.MustCompile(`(?i)^\W*next( page| \d+)?\W*$`)
	p.arrow = regexp.MustCompile(`(?i)^[\s>›»→]+$|^\W*((show|load) )?(more|older)\W*$`)
	p.sort = regexp.MustCompile(`(?i)(^|[&;])(C|sort\w*|order\w*)=`)
	p.word = regexp.MustCompile(`\pL[:,]?\s*[("]?$`)
	p.clock = regexp.MustCompile(`\d\d:\d\d`)
	p.size = regexp.MustCompile(`(?i)\d ?([kmgt]i?b?|b|bytes)\b|^\s*\d+\s*$`)
	p.folderMark = regexp.MustCompile(`(?i)^/|\s-\s*$|\b(dir|directory|folder)\b`)
	return p
})

// splitPath returns the decoded folder and the last element of a URL's path.
func splitPath(target *url.URL) (folder, name string, isDir bool) {
	escaped, isDir := strings.CutSuffix(target.EscapedPath(), "/")
	slash := strings.LastIndexByte(escaped, '/')
	folder, _ = url.PathUnescape(escaped[:slash+1]) // EscapedPath is valid
	name, _ = url.PathUnescape(escaped[slash+1:])
	return folder, name, isDir
}

func (a *anchor) text() string { return strings.Join(a.labels, " ") }

// showsName reports whether the link's text is the name of its target, which may be shortened.
func (a *anchor) showsName() bool {
	return a.entry.Path != "" && slices.ContainsFunc(a.labels, func(label string) bool {
		for _, ellipsis := range []string{"..>", "...", "…"} {
			if start, cut := strings.CutSuffix(label, ellipsis); cut && start != "" && strings.HasPrefix(a.entry.Path, start) {
				return true
			}
		}
		return strings.Trim(label, "/") == a.entry.Path
	})
}

// showsFileName reports whether the link's text looks like a file or folder name rather than a host name.
func (a *anchor) showsFileName() bool {
	return slices.ContainsFunc(a.labels, func(label string) bool {
		isHost := a.target != nil && strings.Contains(strings.ToLower(a.target.Host), strings.ToLower(strings.TrimSuffix(label, "/")))
		return !isHost && patterns().fileName.MatchString(label)
	})
}

// isUnescaped reports whether the href is an unescaped file name that does not work as a URL, such as "100%" or "a:b".
func (a *anchor) isUnescaped() bool {
	return a.text() == a.href && (a.target == nil || a.target.Opaque != "")
}

// isNextPage reports whether the link's text identifies it as a link to the next page.
func (a *anchor) isNextPage(page Source) bool {
	if a.target == nil || isDisabled(a.href) || a.showsName() {
		return false
	}
	text := a.text()
	if a.target.Path == page.URL.Path && a.target.RawQuery != "" {
		paged := patterns().next.MatchString(text) || patterns().arrow.MatchString(text) || text == strconv.Itoa(page.Number+1)
		return paged && !a.inSentence
	}
	return patterns().next.MatchString(text) && strings.HasPrefix(a.target.Path, page.Folder.Path) && strings.ContainsAny(a.href, "0123456789")
}

// isDisabled reports whether href is a placeholder, as in the "Next" link on the last page.
func isDisabled(href string) bool {
	return href == "" || strings.HasPrefix(href, "#") || strings.HasPrefix(href, "javascript:")
}
