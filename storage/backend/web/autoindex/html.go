package autoindex

import (
	"errors"
	"io"
	"net/url"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"time"

	"golang.org/x/net/html"
	"golang.org/x/net/html/atom"

	"godwit/storage/backend"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
)

const (
	// maxPreamble is how many bytes may precede the marker that identifies a page as an index.
	maxPreamble = 2 << 20
	// maxDetails is how many bytes of the text after a link are searched for its time and size.
	maxDetails = 256
)

// htmlPage is the state of the parser of an HTML index.
type htmlPage struct {
	url *url.URL
	add func(backend.Info) error
	// isIndex is set if the page has the title or the sort links of an index. ended is set if the
	// page has its closing tag.
	isIndex, ended bool
	// isCaddy is set if the page contains Caddy's table.
	isCaddy bool
	count   int
	// lists counts the currently open HTML elements of the kinds in which servers list entries.
	lists int
	// inHeading and inLink record which element the current text belongs to.
	inHeading, inLink bool
	// entry is the entry for the most recent link; its Path is empty if there is none. details is
	// the text that follows that link in its row.
	entry   backend.Info
	details string
}

func parseHTML(r io.Reader, page *url.URL, add func(backend.Info) error) error {
	p := &htmlPage{url: page, add: add}
	in := html.NewTokenizer(r)
	in.SetMaxBuf(maxToken)
	for read := 0; p.isIndex || read < maxPreamble; {
		kind := in.Next()
		read += len(in.Raw())
		var err error
		switch token := in.Token(); kind {
		case html.ErrorToken:
			return p.end(in.Err())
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
	return notIndex()
}

func (p *htmlPage) end(err error) error {
	switch {
	case !errors.Is(err, io.EOF) && !errors.Is(err, html.ErrBufferExceeded):
		return err
	case !p.isIndex:
		return notIndex()
	case !p.ended || !errors.Is(err, io.EOF):
		return cutShort()
	}
	if err := p.flush(); err != nil || !p.isCaddy {
		return err
	}
	return checkCaddyLimit(p.count)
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
	switch tag.DataAtom {
	case atom.Title, atom.H1:
		p.inHeading = true
	case atom.Pre, atom.Table, atom.Ul:
		p.lists++
		if attribute(tag, "aria-describedby") == "summary" {
			p.isIndex, p.isCaddy = true, true
		}
	case atom.A:
		p.inLink = true
		return p.link(attribute(tag, "href"))
	case atom.Td:
		p.text(" ")
		for _, name := range []string{"data-order", "data-size"} { // of Caddy and rclone
			if size, err := strconv.ParseInt(attribute(tag, name), 10, 64); err == nil && size >= 0 {
				p.entry.Size = size
			}
		}
	case atom.Time:
		for _, layout := range []string{time.RFC3339, "2006-01-02 15:04:05 -0700 MST"} {
			if modified, err := time.Parse(layout, strings.TrimSpace(attribute(tag, "datetime"))); err == nil && modified.Unix() > 0 {
				p.entry.ModTime, p.entry.Precision = modified.Truncate(time.Second), time.Second
			}
		}
	default:
	}
	return nil
}

func (p *htmlPage) endTag(tag atom.Atom) error {
	switch tag {
	case atom.Title, atom.H1:
		p.inHeading = false
	case atom.A:
		p.inLink = false
	case atom.Html:
		// The server may insert a header file before the entries, and that file may be a whole HTML
		// document with its own closing tag.
		p.ended = p.lists == 0
	case atom.Pre, atom.Table, atom.Ul:
		p.lists = max(p.lists-1, 0)
		return p.flush()
	case atom.Tr, atom.Li:
		return p.flush()
	default:
	}
	return nil
}

func (p *htmlPage) text(text string) {
	if p.inHeading {
		for _, title := range []string{"Index of /", "Directory listing of /", "Directory listing for /"} {
			p.isIndex = p.isIndex || strings.HasPrefix(strings.TrimSpace(text), title)
		}
	}
	if p.entry.Path != "" && !p.inLink {
		p.details += text[:min(len(text), maxDetails-len(p.details))]
	}
}

// link begins an entry if a link leads to something directly inside the folder.
func (p *htmlPage) link(href string) error {
	if p.lists == 0 {
		return nil
	}
	p.ended = false
	p.isIndex = p.isIndex || strings.HasPrefix(href, "?C=") && strings.Contains(href, "O=") // Apache with another title
	target, err := url.Parse(href)
	if err != nil {
		if !p.isIndex {
			return nil
		}
		return errcode.Errorf(errcode.ListFailed, "the index has a malformed link: %.200q", href)
	}
	name, isDir := childOf(p.url, target)
	if name == p.entry.Path { // the icon and the name are both links
		return nil
	}
	if err := p.flush(); err != nil {
		return err
	}
	p.entry = backend.Info{Path: name, Dir: isDir, Size: content.UnknownSize}
	return nil
}

// childOf returns the name of a link's target if the target is directly inside the page's folder,
// and otherwise "".
func childOf(page, link *url.URL) (name string, isDir bool) {
	target := page.ResolveReference(link)
	if target.Scheme != page.Scheme || !strings.EqualFold(target.Host, page.Host) {
		return "", false
	}
	escaped, isDir := strings.CutSuffix(target.EscapedPath(), "/")
	slash := strings.LastIndexByte(escaped, '/')
	folder, err := url.PathUnescape(escaped[:slash+1])
	if err != nil || folder != page.Path {
		return "", false
	}
	name, _ = url.PathUnescape(escaped[slash+1:]) // EscapedPath is valid
	return name, isDir
}

// columns matches the time and the size after a link. A unit after the size means that it is rounded.
var columns = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`^\s*(\d\d-\w{3}-\d{4} \d\d:\d\d|\d{4}-(?:\d\d|\w{3})-\d\d \d\d:\d\d)(?::\d\d)?\s+(?:(\d+)(\S| [KMGTPkmgtp]i?[Bb]?\b)?)?`)
})

// flush adds the entry of the last link.
func (p *htmlPage) flush() error {
	entry, details := p.entry, p.details
	p.entry, p.details = backend.Info{}, ""
	if entry.Path == "" {
		return nil
	}
	if m := columns().FindStringSubmatch(strings.ReplaceAll(details, "\u00a0", " ")); m != nil && entry.ModTime.IsZero() {
		for _, layout := range []string{"02-Jan-2006 15:04", "2006-01-02 15:04", "2006-Jan-02 15:04"} {
			if modified, err := time.Parse(layout, m[1]); err == nil {
				entry.ModTime, entry.Precision = modified, time.Minute
			}
		}
		if size, err := strconv.ParseInt(m[2], 10, 64); err == nil && m[3] == "" {
			entry.Size = size
		}
	}
	if p.count++; entry.Dir {
		entry.Size = content.UnknownSize
	}
	return p.add(entry)
}
