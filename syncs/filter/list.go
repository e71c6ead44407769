package filter

import (
	"strings"
	"unicode"

	"godwit/internal/lazyregexp"
)

// Other programs take several patterns in one argument. Names have the same separators, so a pattern counts
// as a list only if two of its parts look like whole patterns.

var (
	// listItem matches the text between separators. Those in braces and brackets, or after a backslash, are text.
	listItem = lazyregexp.New(`(?s)(?:\\.|\[[^\]]+\]|\{[^}]*\}|[^,;| ])+`)
	// byExtension matches a pattern such as *.txt.
	byExtension = lazyregexp.New(`\*\.[^*?/]+$`)
	// byPhrase matches a pattern such as *1,5*.
	byPhrase = lazyregexp.New(`^\*[^*?]+\*$`)
)

func listItems(text string) []string { return listItem().FindAllString(text, -1) }

// looksLikeList reports whether a pattern seems to be several, such as "*.txt,*.log".
func looksLikeList(text string) bool {
	var previous []int
	for _, span := range listItem().FindAllStringIndex(text, -1) {
		item := text[span[0]:span[1]]
		if !strings.Contains(item, "*") || !strings.ContainsFunc(item, isDistinctive) {
			continue
		}
		if previous != nil && areListed(text[previous[0]:previous[1]], text[previous[1]:span[0]], item) {
			return true
		}
		previous = span
	}
	return false
}

// isDistinctive reports whether a character makes a pattern of a wildcard, as in a* and *~.
func isDistinctive(r rune) bool { return unicode.IsLetter(r) || unicode.IsDigit(r) || r == '~' }

// areListed reports whether two parts with wildcards, and the text between them, are unlikely to describe one name.
func areListed(first, between, second string) bool {
	switch {
	case byExtension().MatchString(first):
		return true
	case !strings.ContainsAny(between, ",;|"):
		return false
	case byExtension().MatchString(second):
		return true
	}
	return !strings.Contains(between, " ") && !byPhrase().MatchString(first+between+second)
}
