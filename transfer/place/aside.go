package place

import (
	"path"
	"strings"

	"godwit/internal/lazyregexp"
)

// AsideSuffix is the suffix of the temporary name that a move gives its source before removing it.
const AsideSuffix = ".moving"

var asidePattern = lazyregexp.New(`(?s)^(.*[^/])\.godwit-([0-9a-f]{8})\.moving$`)

// ParseAside parses the temporary name of a move's source and returns the original path and the version tag.
func ParseAside(aside string) (original, tag string, ok bool) {
	if !strings.HasSuffix(aside, AsideSuffix) {
		return "", "", false
	}
	match := asidePattern().FindStringSubmatch(aside)
	if match == nil {
		return "", "", false
	}
	if name := path.Base(match[1]); name == "." || name == ".." {
		return "", "", false
	}
	return match[1], match[2], true
}
