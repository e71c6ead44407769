package openssh

import "strings"

// MatchesList reports whether a name matches a list of patterns that are separated by commas.
func MatchesList(list, name string) bool { return matchesAny(strings.Split(list, ","), name) }

// matchesAny reports whether a name matches one of the patterns, and none of those that begin with "!".
func matchesAny(patterns []string, name string) bool {
	found := false
	for _, pattern := range patterns {
		pattern, negated := strings.CutPrefix(pattern, "!")
		if !matchesPattern(pattern, name) {
			continue
		}
		if negated {
			return false
		}
		found = true
	}
	return found
}

// matchesPattern reports whether a name matches a pattern in which "*" stands for any number of bytes,
// and "?" for exactly one.
func matchesPattern(pattern, name string) bool {
	var p, n int
	// On a mismatch, backtrack and let the last "*" consume one more byte.
	star := -1
	taken := 0
	for n < len(name) {
		switch {
		case p < len(pattern) && pattern[p] == '*':
			star = p
			taken = n
			p++
		case p < len(pattern) && (pattern[p] == '?' || pattern[p] == name[n]):
			p++
			n++
		case star >= 0:
			taken++
			p = star + 1
			n = taken
		default:
			return false
		}
	}
	return strings.Trim(pattern[p:], "*") == ""
}
