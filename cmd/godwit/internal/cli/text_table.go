package cli

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"
	"unicode/utf8"
)

// TextTable prints rows in aligned columns. The last column is not padded.
type TextTable struct {
	rows [][]string
	// titled reports whether the first row holds the column titles.
	titled bool
	// flushed holds the column widths at the last Flush. It is nil until the first Flush.
	flushed []int
	// Column is the index of the column that Colors applies to.
	Column int
	Colors Palette
}

// Palette maps words to colors. The key "" applies to all other words.
type Palette map[string]func(string) string

// Paint colors an already padded cell according to its first word.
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

// AddTitles adds the header row.
func (t *TextTable) AddTitles(titles ...string) {
	t.titled = true
	t.Add(titles...)
}

// AddCallers appends a column that shows the caller for each row. It does nothing if all callers are empty. It also
// does nothing if w is not a terminal, because scripts rely on a fixed set of columns.
func (t *TextTable) AddCallers(w io.Writer, title string, callers []string) {
	if !IsTerminal(w) || cmp.Or(callers...) == "" {
		return
	}
	t.rows[0] = append(t.rows[0], title)
	for i, caller := range callers {
		t.rows[i+1] = append(t.rows[i+1], Printable(OrDash(caller)))
	}
}

// CallerText formats a caller as "user (name)", or as name if user is empty.
func CallerText(name, user string) string {
	if user == "" {
		return name
	}
	return user + " (" + name + ")"
}

// Print writes the aligned rows. On a terminal, columns that do not fit are printed below each row. Piped output always
// has one complete line per row.
func (t *TextTable) Print(w io.Writer) { t.print(w, TerminalWidth(w)) }

// Flush prints and discards the rows added since the last call. Only the first call prints the titles.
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

// fittingColumns returns the number of columns that fit in width. The first column is always included, because users
// pass its values to other commands.
func fittingColumns(widths []int, width int) int {
	for i, w := range widths {
		if i > 0 && w > width {
			return i
		}
		width -= w + 2
	}
	return len(widths)
}

// measureFor returns the function used to measure cells: display width on a terminal, or rune count if width is 0, as
// for a pipe.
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

// Red colors s red using an ECMA-48 SGR escape sequence.
func Red(s string) string { return "\x1b[31m" + s + "\x1b[0m" }

// Green colors s green.
func Green(s string) string { return "\x1b[32m" + s + "\x1b[0m" }

// Yellow colors s yellow.
func Yellow(s string) string { return "\x1b[33m" + s + "\x1b[0m" }
