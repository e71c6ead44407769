package filter

import (
	"strings"
	"unicode"

	"golang.org/x/text/cases"
	"golang.org/x/text/unicode/norm"

	"godwit/transfer/place"
)

// Fold returns the same string for paths that differ only in case or Unicode normalization.
func Fold(path string) string {
	if !strings.ContainsFunc(path, func(r rune) bool { return r > unicode.MaxASCII }) { // ASCII fast path with fewer allocations
		return strings.ToLower(path)
	}
	return cases.Fold().String(norm.NFD.String(path))
}

// MayFold reports whether a location with scheme s may treat paths with the same [Fold] as the same file.
func MayFold(s place.Scheme) bool { return s.IsLocal() || s.ServesFiles() }
