package cli

import (
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"
	"unicode"

	"github.com/spf13/cobra"
)

// manExampleWidth is the width of an indented example on an 80-column terminal.
const manExampleWidth = 70

// WriteManPages writes section 1 man pages for cmd and all its subcommands to folder. The pages are dated
// SOURCE_DATE_EPOCH if it is set.
func (a *App) WriteManPages(cmd *cobra.Command, folder string) error {
	if err := os.MkdirAll(folder, 0o755); err != nil {
		return err
	}
	for _, sub := range availableCommands(cmd) {
		if err := a.WriteManPages(sub, folder); err != nil {
			return err
		}
	}
	return os.WriteFile(filepath.Join(folder, manName(cmd)+".1"), []byte(a.manPage(cmd)), 0o644)
}

func (a *App) manPage(cmd *cobra.Command) string {
	page := pageOf(cmd, a.layoutOf(cmd), true)
	var r roff
	fmt.Fprintf(&r, ".TH %s 1 %s \"godwit %s\" \"godwit manual\"\n", strings.ToUpper(manName(cmd)), a.manDate(), a.Version)
	r.WriteString(".nh\n.ad l\n") // flags and URLs must not be hyphenated
	r.text(".SH NAME", manName(cmd)+" - "+cmd.Short)
	r.verbatim(".SH SYNOPSIS", strings.Join(page.usage, "\n"))
	r.paragraphs(".SH DESCRIPTION", page.paragraphs)
	macro := ".SH EXAMPLES"
	for _, example := range page.examples {
		r.verbatim(macro, wrapCommand(example, manExampleWidth))
		macro = ".PP"
	}
	r.sections(".SH COMMANDS", page.commands)
	r.sections(".SH OPTIONS", page.flags)
	if len(page.flags) > 0 {
		r.text(".SH ENVIRONMENT", environmentHelp)
	}
	r.text(".SH SEE ALSO", relatedPages(cmd))
	r.text(".PP", "Full documentation is in share/doc/godwit/docs. See guide/README.md for a tutorial and errors.md for exit codes.")
	return r.String()
}

func (a *App) manDate() string {
	date := time.Now()
	epoch, _ := a.Lookup("SOURCE_DATE_EPOCH")
	if seconds, err := strconv.ParseInt(epoch, 10, 64); err == nil {
		date = time.Unix(seconds, 0)
	}
	return date.UTC().Format(time.DateOnly)
}

func manName(cmd *cobra.Command) string { return strings.ReplaceAll(cmd.CommandPath(), " ", "-") }

func relatedPages(cmd *cobra.Command) string {
	var names []string
	if cmd.HasParent() {
		names = append(names, manName(cmd.Parent())+"(1)")
	}
	for _, sub := range availableCommands(cmd) {
		names = append(names, manName(sub)+"(1)")
	}
	return strings.Join(names, ", ")
}

// roff builds the source of a man page. Each method writes a roff macro followed by its text.
type roff struct{ strings.Builder }

func (r *roff) text(macro, text string) {
	fmt.Fprintf(r, "%s\n%s\n", macro, escapeRoff(text))
}

func (r *roff) verbatim(macro, text string) {
	fmt.Fprintf(r, "%s\n.nf\n%s\n.fi\n", macro, escapeRoff(text))
}

func (r *roff) paragraphs(macro string, paragraphs []string) {
	for _, paragraph := range paragraphs {
		if isTable(paragraph) {
			r.verbatim(macro, paragraph)
		} else {
			r.text(macro, strings.Join(strings.Fields(paragraph), " "))
		}
		macro = ".PP"
	}
}

func (r *roff) sections(macro string, sections []helpSection) {
	if len(sections) > 0 {
		fmt.Fprintln(r, macro)
	}
	for _, section := range sections {
		if len(sections) > 1 {
			fmt.Fprintln(r, ".SS", escapeRoff(section.title))
		}
		for _, row := range section.rows {
			fmt.Fprintf(r, ".TP\n\\fB%s\\fR\n%s\n", escapeRoff(strings.TrimSpace(row.name)), escapeRoff(row.description))
		}
	}
}

// roffEscapes escapes the characters that roff interprets, or converts to typographic forms that a shell would not
// accept.
var roffEscapes = map[rune]string{'\\': `\e`, '-': `\-`, '\'': `\(aq`, '"': `\(dq`, '`': `\(ga`, '~': `\(ti`, '^': `\(ha`}

func escapeRoff(text string) string {
	var escaped strings.Builder
	for i, c := range text {
		switch {
		case roffEscapes[c] != "":
			escaped.WriteString(roffEscapes[c])
		case c > unicode.MaxASCII:
			fmt.Fprintf(&escaped, `\[u%04X]`, c)
		case c == '.' && (i == 0 || text[i-1] == '\n'):
			escaped.WriteString(`\&.`)
		default:
			escaped.WriteRune(c)
		}
	}
	return escaped.String()
}
