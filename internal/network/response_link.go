package network

import (
	"net/http"
	"slices"
	"strings"

	"godwit/internal/lazyregexp"
)

var (
	// linkValue matches one link in a Link header, including its parameters, up to the next unquoted comma.
	linkValue     = lazyregexp.New(`<([^>]*)>((?:"(?:[^"\\]|\\.)*"|[^,<])*)`)
	linkParameter = lazyregexp.New(`([^\s;=]+)\s*=\s*("(?:[^"\\]|\\.)*"|[^;]*)`)
)

// NextLink returns the target of the Link header with the relation "next" (RFC 8288), or "" if there
// is none. The target may be relative.
func NextLink(h http.Header) string {
	for _, value := range h.Values("Link") {
		for _, link := range linkValue().FindAllStringSubmatch(value, -1) {
			for _, parameter := range linkParameter().FindAllStringSubmatch(link[2], -1) {
				if strings.EqualFold(parameter[1], "rel") && IsNext(strings.Trim(parameter[2], `"' `)) {
					return strings.TrimSpace(link[1])
				}
			}
		}
	}
	return ""
}

// IsNext reports whether a list of link relations, separated by spaces, has the relation "next".
func IsNext(relations string) bool {
	return slices.Contains(strings.Fields(strings.ToLower(relations)), "next")
}
