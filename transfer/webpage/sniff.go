package webpage

import (
	"bytes"
	"compress/gzip"
	"slices"
	"strings"
)

// HeadSize is the largest number of bytes at the start of the content that are examined.
const HeadSize = 4 << 10

const (
	space   = " \t\r\n\f"
	utf8BOM = "\xef\xbb\xbf"
)

// Content that starts with one of documentTags is HTML regardless of its Content-Type. Content that
// starts with one of otherTags counts as HTML only if the server labels it as HTML.
const (
	documentTags = " html head body "
	otherTags    = " script meta title link style base iframe frameset noscript form input div span p a b br hr" +
		" h1 h2 h3 h4 center font table img pre ul main section article header nav strong "
)

// Settled reports whether head is long enough that more bytes cannot change its classification.
func Settled(head []byte) bool {
	if len(head) >= HeadSize {
		return true
	}
	if len(head) < len(utf8BOM) && (len(head) == 0 || head[0] >= utf8BOM[0]) {
		return false // a byte order mark may be incomplete
	}
	rest, _ := skipProlog(text(head))
	return rest != "" && (rest[0] != '<' || strings.Contains(rest, ">"))
}

// Inflate decompresses head if it is the start of a gzip stream, and returns the first bytes of the
// content. Otherwise it returns head unchanged.
func Inflate(head []byte) []byte {
	r, err := gzip.NewReader(bytes.NewReader(head))
	if err != nil {
		return head
	}
	inflated := make([]byte, HeadSize)
	size := 0
	for err == nil && size < len(inflated) { // the stream is cut, so it ends with an error
		var n int
		n, err = r.Read(inflated[size:])
		size += n
	}
	if size == 0 {
		return head
	}
	return inflated[:size]
}

// isHTML reports whether content starts like HTML. Labeled means that the content is declared to be
// HTML.
func isHTML(head []byte, labeled bool) bool {
	labeled = labeled && !isBinary(head)
	rest, xml := skipProlog(text(head))
	if rest == "" {
		return labeled && len(head) >= HeadSize // only white space and comments so far
	}
	rest, isTag := strings.CutPrefix(rest, "<")
	end := strings.IndexAny(rest, space+"/>")
	if !isTag || end <= 0 {
		return false
	}
	name := rest[:end]
	switch {
	case name == "!doctype":
		return strings.HasPrefix(strings.TrimLeft(rest[end:], space), "html")
	case xml:
		return name == "html"
	}
	return strings.Contains(documentTags, " "+name+" ") || (labeled && strings.Contains(otherTags, " "+name+" "))
}

// isBinary reports whether content has control characters that text does not have.
func isBinary(head []byte) bool {
	return slices.ContainsFunc([]byte(text(head)), func(b byte) bool {
		return b < ' ' && b != '\x1b' && !strings.ContainsRune(space, rune(b))
	})
}

// text returns content without a byte order mark, with its ASCII letters in lower case. For UTF-16,
// only the ASCII characters are kept intact.
func text(head []byte) string {
	if bytes.HasPrefix(head, []byte("\xff\xfe")) || bytes.HasPrefix(head, []byte("\xfe\xff")) {
		low := 0
		if head[0] == 0xfe {
			low = 1
		}
		var ascii []byte
		for rest := head[2:]; len(rest) >= 2; rest = rest[2:] {
			if rest[1-low] == 0 {
				ascii = append(ascii, rest[low])
			} else {
				ascii = append(ascii, '?')
			}
		}
		head = ascii
	}
	return strings.ToLower(strings.TrimPrefix(string(head), utf8BOM))
}

// skipProlog skips white space, comments and XML declarations, and reports whether there was an XML
// declaration. The rest is "" if the text ends within the prolog.
func skipProlog(s string) (rest string, xml bool) {
	for {
		switch s = strings.TrimLeft(s, space); {
		case strings.HasPrefix(s, "<!--"):
			_, s, _ = strings.Cut(s, "-->")
		case strings.HasPrefix(s, "<?xml"):
			_, s, _ = strings.Cut(s, "?>")
			xml = true
		default:
			return s, xml
		}
	}
}
