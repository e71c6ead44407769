package place

import (
	"path"
	"strings"

	"godwit/internal/lazyregexp"
)

// AsideSuffix ends the name that the source of a move has while it is being removed.
const AsideSuffix = ".moving"

var asidePattern = lazyregexp.New(`(?s)^(.*[^/])\.godwit-([0-9a-f]{8})\.moving$`)

// ParseAside returns the former path of a file that a move has set aside, and the tag of its version.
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
