package web

import (
	"strings"

	"godwit/internal/network"
	"godwit/transfer/content"
)

// contentRange is a parsed Content-Range in bytes. Last is inclusive. An unsatisfied range ("bytes
// */n") has First = Last = -1.
type contentRange struct {
	First, Last int64
	// Total is the size of the whole content, or content.UnknownSize.
	Total int64
}

func (r contentRange) length() int64 { return r.Last - r.First + 1 }

// whole reports whether the range covers the whole content.
func (r contentRange) whole() bool { return r.First == 0 && r.length() == r.Total }

// parseContentRange parses a Content-Range header with the unit "bytes" (RFC 9110, section 14.4).
func parseContentRange(s string) (contentRange, bool) {
	unit, rest, ok := strings.Cut(s, " ")
	if !ok || !strings.EqualFold(unit, "bytes") {
		return contentRange{}, false
	}
	span, size, ok := strings.Cut(rest, "/")
	if !ok {
		return contentRange{}, false
	}
	r := contentRange{First: -1, Last: -1, Total: content.UnknownSize}
	if size != "*" {
		if r.Total, ok = network.ParseNumber(size); !ok {
			return contentRange{}, false
		}
	}
	if span == "*" {
		return r, size != "*"
	}
	first, last, ok := strings.Cut(span, "-")
	if !ok {
		return contentRange{}, false
	}
	if r.First, ok = network.ParseNumber(first); !ok {
		return contentRange{}, false
	}
	if r.Last, ok = network.ParseNumber(last); !ok {
		return contentRange{}, false
	}
	withinTotal := r.Total < 0 || r.Last < r.Total
	return r, r.First <= r.Last && withinTotal
}
