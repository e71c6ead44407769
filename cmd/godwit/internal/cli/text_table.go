package cli

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"
	"unicode/utf8"
)

// TextTable aligns columns. The last one is not padded.
type TextTable struct {
	rows [][]string
	// titled reports that the first row has the titles of the columns.
	titled bool
	// flushed has the widths of the columns at the last call of Flush, and is nil before the first.
	flushed []int
	// Column is the column whose words are coloured with Colors.
	Column int
	Colors Palette
}

// Palette maps words to their colours. The key "" applies to all other words.
type Palette map[string]func(string) string

// Paint colours a cell after it was padded.
func (p Palette) Paint(text string) string {
	word, _, _ := strings.Cut(text, " ")
	for _, key := range []string{word, ""} {
		if color := p[key]; color != nil {
			return color(text)
		}
	}
	return text
}

// Add adds a row. Each cell is made printable before it is measured.
func (t *TextTable) Add(cells ...string) {
	for i, c := range cells {
		cells[i] = Printable(c)
	}
	t.rows = append(t.rows, cells)
}

// AddTitles adds the first row of a list.
func (t *TextTable) AddTitles(titles ...string) {
	t.titled = true
	t.Add(titles...)
}

// AddCallers appends a column of callers, one for each row, to a list on a terminal. It does nothing if no caller is
// known, or if w is a pipe, because scripts rely on the columns.
func (t *TextTable) AddCallers(w io.Writer, title string, callers []string) {
	if !IsTerminal(w) || cmp.Or(callers...) == "" {
		return
	}
	t.rows[0] = append(t.rows[0], title)
	for i, caller := range callers {
		t.rows[i+1] = append(t.rows[i+1], Printable(OrDash(caller)))
	}
}

// CallerText returns the name of a caller, preceded by the user name if there is one.
func CallerText(name, user string) string {
	if user == "" {
		return name
	}
	return user + " (" + name + ")"
}

// Print writes the aligned rows. On a terminal, the columns of a list that do not fit follow below
// each row. A pipe always gets one complete line for each row.
func (t *TextTable) Print(w io.Writer) { t.print(w, TerminalWidth(w)) }

// Flush prints the rows of a list that were added since the last call, and forgets them. Only the first call
// prints the titles.
func (t *TextTable) Flush(w io.Writer) {
	t.Print(w)
	t.flushed = t.widths(measureFor(TerminalWidth(w)))
	t.rows = slices.Delete(t.rows, 1, len(t.rows))
}

func (t *TextTable) print(w io.Writer, width int) {
	measure := measureFor(width)
	widths := t.widths(measure)
	columns := len(widths)
	if t.titled && width > 0 {
		columns = fittingColumns(widths, width)
	}
	for r, row := range t.rows {
		if r == 0 && t.flushed != nil {
			continue
		}
		var line strings.Builder
		for i, cell := range row[:min(columns, len(row))] {
			text := cell
			if i < min(columns, len(row))-1 {
				text += strings.Repeat(" ", widths[i]-measure(cell)+2)
			}
			if r > 0 && i == t.Column {
				text = t.Colors.Paint(text)
			}
			line.WriteString(text)
		}
		fmt.Fprintln(w, strings.TrimRight(line.String(), " "))
		if r > 0 && len(row) > columns {
			for _, folded := range fold(t.rows[0][columns:], row[columns:], width) {
				fmt.Fprintln(w, folded)
			}
		}
	}
}

// fittingColumns returns how many columns fit into a width. The first column always counts, because
// users pass its names to other commands.
func fittingColumns(widths []int, width int) int {
	for i, w := range widths {
		if i > 0 && w > width {
			return i
		}
		width -= w + 2
	}
	return len(widths)
}

// measureFor returns the function that measures cells: in columns on a terminal, and in characters in a pipe, whose
// width is 0.
func measureFor(width int) func(string) int {
	if width > 0 {
		return Width
	}
	return utf8.RuneCountInString
}

func (t *TextTable) widths(measure func(string) int) []int {
	widths := slices.Clone(t.flushed)
	for _, row := range t.rows {
		for i, cell := range row {
			if i == len(widths) {
				widths = append(widths, 0)
			}
			widths[i] = max(widths[i], measure(cell))
		}
	}
	return widths
}

// Red colours a text (ECMA-48, select graphic rendition), as Green and Yellow do.
func Red(s string) string { return "\x1b[31m" + s + "\x1b[0m" }

// Green colours a text green.
func Green(s string) string { return "\x1b[32m" + s + "\x1b[0m" }

// Yellow colours a text yellow.
func Yellow(s string) string { return "\x1b[33m" + s + "\x1b[0m" }
