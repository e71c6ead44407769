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
	// If a separator is missing, the number after it is empty and therefore invalid.
	unit, rest, _ := strings.Cut(s, " ")
	span, size, _ := strings.Cut(rest, "/")
	first, last, _ := strings.Cut(span, "-")
	if !strings.EqualFold(unit, "bytes") {
		return contentRange{}, false
	}
	var ok bool
	r := contentRange{First: -1, Last: -1, Total: content.UnknownSize}
	if size != "*" {
		if r.Total, ok = network.ParseNumber(size); !ok {
			return contentRange{}, false
		}
	}
	if span == "*" {
		return r, size != "*"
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
