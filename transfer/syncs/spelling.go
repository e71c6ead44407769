package syncs

import (
	"golang.org/x/text/cases"
	"golang.org/x/text/unicode/norm"

	"godwit/transfer/place"
)

// Fold returns the same string for paths that differ only in case or Unicode normalization.
func Fold(path string) string { return cases.Fold().String(norm.NFD.String(path)) }

// MayFold reports whether a place of a scheme may take paths with the same [Fold] for one.
func MayFold(s place.Scheme) bool { return s.IsLocal() || s.ServesFiles() }
