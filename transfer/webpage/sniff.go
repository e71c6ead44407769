package webpage

import (
	"bytes"
	"compress/gzip"
	"slices"
	"strings"
)

// HeadSize is the maximum number of leading bytes that are examined.
const HeadSize = 4 << 10

// MaxSize is the size in bytes of the largest content that is suspected of being a web page sent in place of a file.
const MaxSize = 1 << 20

const (
	space   = " \t\r\n\f"
	utf8BOM = "\xef\xbb\xbf"
)

// Content that starts with one of documentTags is HTML regardless of its Content-Type. Content that
// starts with one of otherTags counts as HTML only if the server labels it as HTML.
const (
	documentTags = " html head "
	otherTags    = " body script meta title link style base iframe frameset noscript form input div span p a b br hr" +
		" h1 h2 h3 h4 center font table img pre ul main section article header nav strong "
)

// Decided reports whether head is long enough that more bytes cannot change its classification.
func Decided(head []byte) bool {
	if len(head) >= HeadSize {
		return true
	}
	if len(head) < len(utf8BOM) && (len(head) == 0 || head[0] >= utf8BOM[0]) {
		return false // a byte order mark may be incomplete
	}
	rest, _ := skipProlog(text(head))
	return len(rest) > 0 && (rest[0] != '<' || slices.Contains(rest, '>'))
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
	for err == nil && size < len(inflated) { // the stream is truncated, so an error is expected
		var n int
		n, err = r.Read(inflated[size:])
		size += n
	}
	if size == 0 {
		return head
	}
	return inflated[:size]
}

// isHTML reports whether content starts like HTML. labeled is true if the content is declared to be HTML.
func isHTML(head []byte, labeled bool) bool {
	labeled = labeled && !isBinary(head)
	rest, xml := skipProlog(text(head))
	if len(rest) == 0 {
		return labeled && len(head) >= HeadSize // only white space and comments so far
	}
	rest, isTag := bytes.CutPrefix(rest, []byte("<"))
	if !isTag {
		return false
	}
	end := bytes.IndexAny(rest, space+"/>")
	if end <= 0 {
		return false
	}
	name := strings.ToLower(string(rest[:end]))
	switch {
	case name == "!doctype":
		return hasPrefixFold(bytes.TrimLeft(rest[end:], space), "html")
	case xml:
		return name == "html"
	}
	return strings.Contains(documentTags, " "+name+" ") || (labeled && strings.Contains(otherTags, " "+name+" "))
}

// isBinary reports whether head contains control characters that do not occur in text.
func isBinary(head []byte) bool {
	return slices.ContainsFunc(text(head), func(b byte) bool {
		return b < ' ' && b != '\x1b' && !strings.ContainsRune(space, rune(b))
	})
}

// text returns head without any byte order mark. UTF-16 is converted to one byte per code unit, preserving only ASCII
// characters. For other encodings, the result is a subslice of head.
func text(head []byte) []byte {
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
	return bytes.TrimPrefix(head, []byte(utf8BOM))
}

// hasPrefixFold reports whether s begins with an ASCII prefix, ignoring case.
func hasPrefixFold(s []byte, prefix string) bool {
	return len(s) >= len(prefix) && bytes.EqualFold(s[:len(prefix)], []byte(prefix))
}

// skipProlog skips white space, comments and XML declarations, and reports whether there was an XML
// declaration. The rest is empty if the text ends within the prolog.
func skipProlog(s []byte) (rest []byte, xml bool) {
	for {
		switch s = bytes.TrimLeft(s, space); {
		case hasPrefixFold(s, "<!--"):
			_, s, _ = bytes.Cut(s, []byte("-->"))
		case hasPrefixFold(s, "<?xml"):
			_, s, _ = bytes.Cut(s, []byte("?>"))
			xml = true
		default:
			return s, xml
		}
	}
}
