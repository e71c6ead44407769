package progress

import (
	"unicode"

	"godwit/cmd/godwit/internal/cli"
)

// shortName shortens a name to a width. If another name would then look the same, it omits their common
// beginning, so that the part in which they differ is shown.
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
	for start > differs-width/4 && start > 1 && isAlphanumeric(runes[start-1]) { // back to the start of the word
		start--
	}
	start = min(start, len(runes)-width+1)
	return cli.Shorten("…"+string(runes[start:]), width)
}

// commonLength returns the length of the common beginning of two texts.
func commonLength(a, b []rune) (n int) {
	for n < min(len(a), len(b)) && a[n] == b[n] {
		n++
	}
	return n
}

func isAlphanumeric(r rune) bool { return unicode.IsLetter(r) || unicode.IsDigit(r) }
