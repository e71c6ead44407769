package cli

import (
	"strings"

	"github.com/mattn/go-runewidth"
)

// cells measures text independently of the locale, in which the ellipsis might count as wide.
var cells = runewidth.Condition{StrictEmojiNeutral: true}

// Width returns how many columns of a terminal a text takes. A Chinese character, for example, takes two.
func Width(s string) int { return cells.StringWidth(s) }

// Pad appends spaces to a text until it has a width in columns.
func Pad(s string, width int) string { return cells.FillRight(s, width) }

// Shorten cuts a text to a width in columns, but at least 1. It keeps the end, which in a file
// name is more informative than the middle.
func Shorten(s string, width int) string {
	width = max(width, 1)
	if Width(s) <= width {
		return s
	}
	tail := cells.TruncateLeft(s, Width(s)-width/3, "")
	tail = strings.TrimPrefix(tail, " ") // a space stands for half of a wide character
	return cells.Truncate(s, width-Width(tail)-1, "") + "…" + tail
}
