package cli

import (
	"fmt"
	"slices"
	"strings"
)

// Counted formats a count with the singular or plural noun: "1 file", "2 files".
func Counted(n int, one, several string) string {
	if n == 1 {
		return "1 " + one
	}
	return fmt.Sprintf("%d %s", n, several)
}

// CountedIfAny is like [Counted], but returns "" if n is 0.
func CountedIfAny(n int32, one, several string) string {
	if n <= 0 {
		return ""
	}
	return Counted(int(n), one, several)
}

// CountedIf returns a number with a word, such as "2 failed", or "" if n is 0.
func CountedIf(n int, word string) string {
	if n == 0 {
		return ""
	}
	return fmt.Sprintf("%d %s", n, word)
}

// JoinParts joins the non-empty texts with commas.
func JoinParts(texts ...string) string {
	return strings.Join(slices.DeleteFunc(texts, func(s string) bool { return s == "" }), ", ")
}
