package cli

import (
	"strings"
	"unicode/utf8"
)

// foldIndent begins the lines that continue a row of a table.
const foldIndent = "  "

// fold returns the lines for the cells that do not fit into their row, each after its title.
func fold(titles, cells []string, width int) (lines []string) {
	for i, cell := range cells {
		if cell == "" || cell == "-" {
			continue
		}
		label := foldIndent + strings.ToLower(titles[i]) + ":"
		if len(lines) == 0 || utf8.RuneCountInString(lines[len(lines)-1]+label+" "+cell) > width {
			lines = append(lines, "")
		}
		lines[len(lines)-1] += label
		for word := range strings.SplitSeq(cell, " ") {
			word = " " + Shorten(word, width-len(label)-1)
			if utf8.RuneCountInString(lines[len(lines)-1]+word) > width {
				lines = append(lines, strings.Repeat(" ", len(label)))
			}
			lines[len(lines)-1] += word
		}
	}
	return lines
}

// Shorten cuts a text to a width in characters, but at least 1. It keeps the end, which in a file
// name is more informative than the middle.
func Shorten(s string, width int) string {
	width = max(width, 1)
	r := []rune(s)
	if len(r) <= width {
		return s
	}
	tail := width / 3
	return string(r[:width-tail-1]) + "…" + string(r[len(r)-tail:])
}
