package progress

import (
	"path"
	"strings"
	"unicode"

	"godwit/cmd/godwit/internal/cli"
)

// ShortPath shortens a path or URL to fit width. It first omits folders in the middle, then all folders, and then part
// of the name. others holds the paths shown alongside it, from which it should stay distinguishable.
func ShortPath(whole string, others []string, width int) string {
	if cli.Width(whole) <= width {
		return whole
	}
	parts := strings.SplitAfter(whole, "/")
	if strings.HasSuffix(whole, "/") {
		parts = parts[:len(parts)-1]
	}
	kept := 1
	if strings.Contains(whole, "://") {
		kept = 3 // the scheme and the host
	}
	for next := kept + 1; next < len(parts); next++ {
		short := strings.Join(parts[:kept], "") + "…/" + strings.Join(parts[next:], "")
		if cli.Width(short) <= width {
			return short
		}
	}
	name := parts[len(parts)-1]
	if cli.Width("…/"+name) <= width {
		return "…/" + name
	}
	var names []string
	for _, other := range others {
		if path.Base(other) != path.Base(name) {
			names = append(names, path.Base(other))
		}
	}
	return shortName(name, names, width)
}

// shortName shortens name to fit width. If the result would look the same as another name, it omits their common prefix
// so that the difference is visible.
func shortName(name string, others []string, width int) string {
	short := cli.Shorten(name, width)
	runes := []rune(name)
	differs := 0
	for _, other := range others {
		if other != name && cli.Shorten(other, width) == short {
			differs = max(differs, commonLength(runes, []rune(other)))
		}
	}
	if differs == 0 {
		return short
	}
	start := differs
	for start > differs-width/4 && start > 1 && unicode.In(runes[start-1], unicode.Letter, unicode.Digit) { // back to the start of the word
		start--
	}
	for start > 1 && cli.Width(string(runes[start-1:])) < width { // fill the width
		start--
	}
	return cli.Shorten("…"+string(runes[start:]), width)
}

// commonLength returns the length of the common prefix of a and b.
func commonLength(a, b []rune) (n int) {
	for n < min(len(a), len(b)) && a[n] == b[n] {
		n++
	}
	return n
}
