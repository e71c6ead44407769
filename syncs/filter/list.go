package filter

import (
	"strings"
	"unicode"

	"godwit/internal/lazyregexp"
)

// Some other programs accept several patterns in one argument. File names can contain the same separators, so a pattern
// is treated as a list only if two of its parts look like complete patterns.

var (
	// listItem matches the text between separators. Separators inside braces or brackets, or after a backslash, are
	// literal.
	listItem = lazyregexp.New(`(?s)(?:\\.|\[[^\]]+\]|\{[^}]*\}|[^,;| ])+`)
	// byExtension matches a pattern such as *.txt.
	byExtension = lazyregexp.New(`\*\.[^*?/]+$`)
	// byPhrase matches a pattern such as *1,5*.
	byPhrase = lazyregexp.New(`^\*[^*?]+\*$`)
)

func listItems(text string) []string { return listItem().FindAllString(text, -1) }

// looksLikeList reports whether a pattern looks like a list of patterns, such as "*.txt,*.log".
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

// isDistinctive reports whether r next to a wildcard is enough to form a plausible pattern on its own, as in a* and *~.
func isDistinctive(r rune) bool { return unicode.IsLetter(r) || unicode.IsDigit(r) || r == '~' }

// areListed guesses whether the user meant first and second as two separate patterns, as in "*.txt,*.log", rather than
// as parts of one name. Both contain wildcards, and between is the text that separates them.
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
