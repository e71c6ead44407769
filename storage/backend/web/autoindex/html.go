package autoindex

import (
	"cmp"
	"errors"
	"io"
	"net/url"
	"path"
	"slices"
	"strconv"
	"strings"
	"time"

	"golang.org/x/net/html"
	"golang.org/x/net/html/atom"

	"godwit/internal/lazyregexp"
	"godwit/internal/network"
	"godwit/storage/backend"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
)

const (
	// maxPreamble is the maximum number of bytes before the marker that identifies a page as an index.
	maxPreamble = 2 << 20
	// maxGap is the maximum number of consecutive bytes without an entry.
	maxGap = 16 << 20
	// maxDetails is the number of bytes after a link that are searched for its time and size.
	maxDetails = 256
	// maxLists is the maximum nesting depth of lists. Deeper lists are treated as part of the enclosing list.
	maxLists = 64
)

// htmlPage holds the parser state for an HTML index.
type htmlPage struct {
	Source
	// add is called with each entry and its link target.
	add func(entry backend.Info, target *url.URL) error
	// base is the URL that links are relative to. titlePath is the path in the title, with a final
	// slash, or "".
	base      *url.URL
	titlePath string
	// next is the first link to the next page. nextByQuery is the first such link that differs from the current URL
	// only in its query string.
	next, nextByQuery string
	// isIndex is set if the page's title, sort links or template identify it as an index. The other fields record which
	// server's markup was recognized.
	isIndex, isCaddy, isApache, isIIS, isPython bool
	// plainTokens tracks progress in recognizing a plain Apache index. It is the number of tokens in plainApacheStart
	// that have been matched so far.
	plainTokens int
	// hasHTMLTag is set if the page has an <html> tag. hasText is set if it has text outside of headings. showsNames is
	// set if the link text of at least one entry contains the entry's name.
	hasHTMLTag, hasText, showsNames bool
	// gap is the number of bytes read since the last entry.
	gap int
	// lastText is the most recent text outside of links.
	lastText string
	// navigable is set if the page links to its parent or has sort links.
	navigable, hasScript bool
	count                int
	// closings counts the </html> tags seen, and needed is the minimum number for a complete page. There can be
	// several, because the server may insert a header file before the entries, and that file may be a full HTML
	// document.
	closings, needed int

	// lists holds the open lists. bestRank is the highest rank of any list so far.
	lists    []*list
	bestRank rank
	// inHeading, inLink and inStyle record which element the current text belongs to.
	inHeading, inLink, inStyle bool
	// afterWord is true if the most recent text ends with a word. rowHasEntry is true if the current row already has a
	// link to a file or subfolder of the listed folder.
	afterWord, rowHasEntry bool
	// link is the most recent link, or nil after the end of its row.
	link *anchor
	// undecided buffers the links that may be entries, and undecidedSize is their size in bytes.
	undecided     []*anchor
	undecidedSize int
}

func (p *htmlPage) parse(r io.Reader) error {
	in := html.NewTokenizer(r)
	in.SetMaxBuf(maxToken)
	for read := 0; p.countsAsIndex() || read < maxPreamble; {
		kind := in.Next()
		raw := string(in.Raw())
		read += len(raw)
		p.gap += len(raw)
		if p.gap > maxGap {
			return errcode.Errorf(errcode.ListFailed, "index page has more than %d MiB without an entry", maxGap>>20)
		}
		var err error
		token := in.Token()
		p.watchForApache(token, raw)
		switch kind {
		case html.ErrorToken:
			return p.end(in.Err(), raw != "")
		case html.StartTagToken, html.SelfClosingTagToken:
			err = p.startTag(token)
		case html.EndTagToken:
			err = p.endTag(token.DataAtom)
		case html.TextToken:
			p.text(token.Data)
		default:
		}
		if err != nil {
			return err
		}
	}
	return unknownPage()
}

// countsAsIndex reports whether the page was recognized as an index, or the user declared it to be one.
func (p *htmlPage) countsAsIndex() bool { return p.isIndex || p.AnyTitle }

// end validates the page after the tokenizer stops with err. inTag indicates that it stopped in the middle of a tag.
func (p *htmlPage) end(err error, inTag bool) error {
	switch {
	case !errors.Is(err, io.EOF) && !errors.Is(err, html.ErrBufferExceeded):
		return err
	case !p.countsAsIndex():
		return unknownPage()
	case !errors.Is(err, io.EOF):
		return tokenTooLong()
	}
	if err := p.flush(); err != nil {
		return err
	}
	if err := p.decideLinks(); err != nil {
		return err
	}
	whole := p.closings >= max(p.needed, 1)
	if p.AnyTitle && !p.hasHTMLTag {
		whole = len(p.lists) == 0
	}
	// Accept a page without closing tags only if it has an entry or a navigation link, because a server that fails
	// right after writing the page header may still end the response cleanly.
	hasLinks := p.count > 0 || p.navigable
	mayLackTags := p.Delimited && !inTag && hasLinks
	isEmpty := p.count == 0 && (p.navigable || !p.hasText)
	_, _, _, isNexus := splitNexus(p.Folder)
	switch {
	case !p.isIndex && !p.showsNames && !isEmpty:
		return notIndex()
	case !whole && !mayLackTags:
		return cutShort()
	case !whole && !p.AnyTitle:
		return errcode.Errorf(errcode.ListFailed, "index page has no closing tags and may be truncated; if it links to all files, use --any-index")
	case isNexus:
		return checkSilentLimit(p.count, "Nexus", "nexus.browse.component.tree.maxHtmlNodes")
	case p.isCaddy:
		return checkCaddyLimit(p.count)
	case !hasLinks && p.hasScript && p.Number == 1:
		return errcode.Errorf(errcode.ListFailed,
			"index page has no entries, but may load them with a script; use the URL that the script reads, such as a bucket URL")
	}
	return nil
}

func attribute(tag html.Token, name string) string {
	for _, a := range tag.Attr {
		if a.Key == name {
			return a.Val
		}
	}
	return ""
}

func (p *htmlPage) startTag(tag html.Token) error {
	href := attribute(tag, "href")
	if network.IsNext(attribute(tag, "rel")) && !isDisabled(href) {
		p.linkNext(href)
		return p.flush()
	}
	if tag.DataAtom == atom.A {
		return p.startLink(href)
	}
	p.afterWord = p.afterWord && isInline(tag.DataAtom)
	switch tag.DataAtom {
	case atom.Html:
		p.hasHTMLTag = true
	case atom.Title, atom.H1:
		p.inHeading = true
	case atom.Style:
		p.inStyle = true
	case atom.Base:
		if base, err := p.URL.Parse(href); err == nil && p.base == p.URL && href != "" && !p.isApache {
			p.base = base
		}
	case atom.Script:
		p.hasScript = true
	case atom.Pre, atom.Table, atom.Ul:
		if len(p.lists) < maxLists {
			p.lists = append(p.lists, &list{})
		}
		if attribute(tag, "aria-describedby") == "summary" {
			p.isIndex = true
			p.isCaddy = true
		}
		return p.endRow()
	case atom.Tr, atom.Li, atom.Br:
		p.rowHasEntry = false
	case atom.Td, atom.Time:
		p.text(" ")
		if p.link != nil {
			describe(&p.link.entry, tag)
		}
	default:
	}
	return nil
}

// describe sets an entry's size or time from the HTML attributes that Caddy and rclone write.
func describe(entry *backend.Info, tag html.Token) {
	for _, name := range []string{"data-order", "data-size"} {
		if size, err := strconv.ParseInt(attribute(tag, name), 10, 64); err == nil && size >= 0 {
			entry.Size = size
		}
	}
	for _, layout := range []string{time.RFC3339, "2006-01-02 15:04:05 -0700 MST"} {
		if modified, err := time.Parse(layout, strings.TrimSpace(attribute(tag, "datetime"))); err == nil && modified.Unix() > 0 {
			entry.ModTime = modified.Truncate(time.Second)
			entry.Precision = time.Second
		}
	}
}

// isInline reports whether tag is an inline text formatting element.
func isInline(tag atom.Atom) bool {
	return slices.Contains([]atom.Atom{atom.B, atom.I, atom.Em, atom.Strong, atom.Code, atom.Tt}, tag)
}

func (p *htmlPage) endTag(tag atom.Atom) error {
	p.afterWord = p.afterWord && isInline(tag)
	switch tag {
	case atom.Title, atom.H1:
		p.inHeading = false
	case atom.A:
		p.inLink = false
	case atom.Style:
		p.inStyle = false
	case atom.Html:
		if len(p.lists) == 0 {
			p.closings++
		}
	case atom.Pre, atom.Table, atom.Ul:
		p.lists = p.lists[:max(len(p.lists)-1, 0)]
		return p.endRow()
	case atom.Tr, atom.Li:
		return p.endRow()
	case atom.P:
		if len(p.lists) == 0 {
			return p.endRow()
		}
	default:
	}
	return nil
}

func (p *htmlPage) endRow() error {
	p.rowHasEntry = false
	return p.flush()
}

func (p *htmlPage) text(text string) {
	trimmed := strings.TrimSpace(text)
	if p.inHeading {
		for _, title := range []string{"Index of /", "Directory listing of /", pythonTitle} {
			if path, found := strings.CutPrefix(trimmed, title); found {
				p.isIndex = true
				p.isPython = title == pythonTitle
				p.titlePath = cmp.Or(p.titlePath, strings.TrimSuffix("/"+path, "/")+"/")
			}
		}
	}
	if trimmed != "" && !p.inHeading && !p.inStyle {
		p.hasText = true
	}
	if p.inLink {
		if p.link != nil && trimmed != "" && len(p.link.labels) < maxLabels {
			p.link.labels = append(p.link.labels, strings.Clone(trimmed[:min(len(trimmed), maxLabel)]))
		}
		return
	}
	p.lastText = text
	if p.link != nil && !p.isIIS { // IIS puts an entry's details before its link
		p.link.details += text[:min(len(text), maxDetails-len(p.link.details))]
	}
	if trimmed != "" {
		p.afterWord = patterns().word.MatchString(trimmed[max(len(trimmed)-8, 0):])
	}
	if strings.Contains(text, "\n") && trimmed != "" { // the end of a row in a pre element
		p.rowHasEntry = false
	}
}

// startLink ends the previous link and begins a new one, unless both have the same target.
func (p *htmlPage) startLink(href string) error {
	p.inLink = true
	link := &anchor{
		href:       href,
		entry:      backend.Info{Size: content.UnknownSize},
		inSentence: p.afterWord,
		secondary:  p.rowHasEntry,
		inHeading:  p.inHeading,
		closings:   p.closings,
	}
	if len(p.lists) > 0 {
		link.list = p.lists[len(p.lists)-1]
		if strings.HasPrefix(href, "?C=") && strings.Contains(href, "O=") { // Apache with another title
			p.isIndex = true
			p.foundApache()
		}
	}
	if p.isIIS {
		if size, ok := iisSize(p.lastText); ok {
			link.entry.Size = size
		}
		p.lastText = ""
	}
	p.resolve(link)
	if link.target == nil && link.list != nil && p.countsAsIndex() {
		return errcode.Errorf(errcode.ListFailed, "malformed link in index page: %.200q", href)
	}
	if p.link != nil && p.link.href == href && p.link.list == link.list {
		return nil
	}
	if link.isChild && link.list != nil {
		p.rowHasEntry = true
	}
	err := p.flush()
	p.link = link
	return err
}

// resolve parses a link's href and sets the fields derived from it.
func (p *htmlPage) resolve(link *anchor) {
	target, err := p.base.Parse(link.href)
	if err != nil {
		return
	}
	var folder string
	folder, link.entry.Path, link.entry.Dir = splitPath(target)
	link.target = target
	sameServer := target.Scheme == p.Folder.Scheme && strings.EqualFold(target.Host, p.Folder.Host)
	link.isChild = sameServer && folder == p.Folder.Path && link.entry.Path != ""
}

// linkNext records the first link to the next page.
func (p *htmlPage) linkNext(href string) {
	if target, err := p.base.Parse(href); err == nil {
		href = target.String()
		if target.Path == p.URL.Path {
			p.nextByQuery = cmp.Or(p.nextByQuery, href)
		}
	}
	p.next = cmp.Or(p.next, href)
}

// nextPage returns the link to the next page, or "". For Apache, only links that change just the query count: Apache
// writes a single page, but inserts header and README files that may have their own "next" links.
func (p *htmlPage) nextPage() string {
	if p.isApache {
		return p.nextByQuery
	}
	return p.next
}

// columns matches the time and size columns that follow a link in an index page. A size with a unit suffix is rounded.
var columns = lazyregexp.New(`^\s*(\d\d-\w{3}-\d{4} \d\d:\d\d|\d{4}-(?:\d\d|\w{3})-\d\d \d\d:\d\d)(?::\d\d)?\s+` +
	`(?:(\d+)(\S| [KMGTPkmgtp]i?[Bb]?\b)?)?`)

// flush finishes and classifies the current link.
func (p *htmlPage) flush() error {
	link := p.link
	p.link = nil
	if link == nil {
		return nil
	}
	return p.classify(link)
}

// emit reports a link as a folder entry.
func (p *htmlPage) emit(link *anchor) error {
	entry := link.entry
	entry.Dir = entry.Dir || slices.Contains(link.labels, entry.Path+"/")
	p.needed = max(p.needed, link.closings+1)
	if m := columns().FindStringSubmatch(strings.ReplaceAll(link.details, "\u00a0", " ")); m != nil && entry.ModTime.IsZero() {
		for _, layout := range []string{"02-Jan-2006 15:04", "2006-01-02 15:04", "2006-Jan-02 15:04"} {
			if modified, err := time.Parse(layout, m[1]); err == nil {
				entry.ModTime = modified
				entry.Precision = time.Minute
				break
			}
		}
		if size, err := strconv.ParseInt(m[2], 10, 64); err == nil && m[3] == "" {
			entry.Size = size
		}
	}
	p.count++
	p.gap = 0
	p.showsNames = p.showsNames || link.showsName() || (path.Ext(entry.Path) != "" && strings.Contains(link.text(), entry.Path))
	if entry.Dir {
		entry.Size = content.UnknownSize
	}
	if p.Ambiguous != nil && !entry.Dir && entry.Size < 0 && p.mayBeFolder(link) {
		return p.Ambiguous(entry)
	}
	return p.add(entry, link.target)
}
