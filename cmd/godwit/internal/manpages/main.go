// Command manpages writes a section 1 man page for each command of godwit. deploy/stage.sh runs it.
//
//	manpages FOLDER VERSION
//
// The pages are dated SOURCE_DATE_EPOCH if it is set. They have the same content as --help-all. Package cobra/doc
// cannot produce that: it has no groups of flags, and shows each flag's default instead of the name of its value.
package main

import (
	"fmt"
	"log"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"
	"unicode"

	"github.com/spf13/cobra"

	"godwit/cmd/godwit/internal/cli"
	"godwit/cmd/godwit/internal/root"
)

// exampleWidth is the width of an indented example on an 80-column terminal.
const exampleWidth = 70

func main() {
	if len(os.Args) != 3 {
		log.Fatal("usage: manpages FOLDER VERSION")
	}
	if err := writePages(os.Args[1], os.Args[2]); err != nil {
		log.Fatal(err)
	}
}

func writePages(folder, version string) error {
	if err := os.MkdirAll(folder, 0o755); err != nil {
		return err
	}
	a := &cli.App{}
	for queue := []*cobra.Command{root.New(a)}; len(queue) > 0; queue = queue[1:] {
		cmd := queue[0]
		source := manPage(cmd, a.FullHelp(cmd), version)
		if err := os.WriteFile(filepath.Join(folder, pageName(cmd)+".1"), []byte(source), 0o644); err != nil {
			return err
		}
		queue = append(queue, cli.AvailableCommands(cmd)...)
	}
	return nil
}

func manPage(cmd *cobra.Command, page cli.HelpPage, version string) string {
	var r roff
	fmt.Fprintf(&r, ".TH %s 1 %s \"godwit %s\" \"godwit manual\"\n", strings.ToUpper(pageName(cmd)), pageDate(), version)
	r.WriteString(".nh\n.ad l\n") // flags and URLs must not be hyphenated
	r.text(".SH NAME", pageName(cmd)+" - "+cmd.Short)
	r.verbatim(".SH SYNOPSIS", strings.Join(page.Usage, "\n"))
	r.paragraphs(".SH DESCRIPTION", page.Paragraphs)
	macro := ".SH EXAMPLES"
	for _, example := range page.Examples {
		r.verbatim(macro, cli.WrapCommand(example, exampleWidth))
		macro = ".PP"
	}
	r.sections(".SH COMMANDS", page.Commands)
	r.sections(".SH OPTIONS", page.Flags)
	if len(page.Flags) > 0 {
		r.text(".SH ENVIRONMENT", cli.EnvironmentHelp)
	}
	r.text(".SH SEE ALSO", relatedPages(cmd))
	r.text(".PP", "Full documentation is in share/doc/godwit/docs. See guide/README.md for a tutorial and errors.md for exit codes.")
	return r.String()
}

func pageDate() string {
	date := time.Now()
	if seconds, err := strconv.ParseInt(os.Getenv("SOURCE_DATE_EPOCH"), 10, 64); err == nil {
		date = time.Unix(seconds, 0)
	}
	return date.UTC().Format(time.DateOnly)
}

func pageName(cmd *cobra.Command) string { return strings.ReplaceAll(cmd.CommandPath(), " ", "-") }

func relatedPages(cmd *cobra.Command) string {
	var names []string
	if cmd.HasParent() {
		names = append(names, pageName(cmd.Parent())+"(1)")
	}
	for _, sub := range cli.AvailableCommands(cmd) {
		names = append(names, pageName(sub)+"(1)")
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
		if cli.IsTable(paragraph) {
			r.verbatim(macro, paragraph)
		} else {
			r.text(macro, strings.Join(strings.Fields(paragraph), " "))
		}
		macro = ".PP"
	}
}

func (r *roff) sections(macro string, sections []cli.HelpSection) {
	if len(sections) > 0 {
		fmt.Fprintln(r, macro)
	}
	for _, section := range sections {
		if len(sections) > 1 {
			fmt.Fprintln(r, ".SS", escapeRoff(section.Title))
		}
		for _, row := range section.Rows {
			fmt.Fprintf(r, ".TP\n\\fB%s\\fR\n%s\n", escapeRoff(strings.TrimSpace(row.Name)), escapeRoff(row.Description))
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
