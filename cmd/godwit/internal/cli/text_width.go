package cli

import (
	"strings"

	"github.com/mattn/go-runewidth"
)

// cells measures text width independently of the locale, because some locales treat the ellipsis as a wide character.
var cells = runewidth.Condition{StrictEmojiNeutral: true}

// Width returns the number of terminal columns that s occupies. A Chinese character, for example, occupies two.
func Width(s string) int { return cells.StringWidth(s) }

// Pad right-pads s with spaces to the given width in columns.
func Pad(s string, width int) string { return cells.FillRight(s, width) }

// Shorten truncates s to width columns (at least 1) by replacing the middle with an ellipsis. It keeps the end, which
// is the more informative part of a file name.
func Shorten(s string, width int) string {
	width = max(width, 1)
	if Width(s) <= width {
		return s
	}
	tail := cells.TruncateLeft(s, Width(s)-width/3, "")
	tail = strings.TrimPrefix(tail, " ") // drop the padding left by a split wide character
	return cells.Truncate(s, width-Width(tail)-1, "") + "…" + tail
}
