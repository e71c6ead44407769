package manage

import (
	"cmp"
	"fmt"
	"io"
	"os"
	"regexp"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	"godwit/cmd/godwit/internal/cli"
	"godwit/cmd/godwit/internal/progress"
	"godwit/internal/lazyregexp"
	pb "godwit/protos/godwit/v1"
)

// Column widths for status output on a terminal.
const (
	defaultWidth = 80
	gap          = "  "
	// measureWidth is the width of the age or percentage column. It is enough for "23h59m ago".
	measureWidth = 10
	// minNameWidth is the width reserved for names when IDs are long.
	minNameWidth = 22
)

var (
	// opening matches the start of a description: a status, a parenthesized remark, and an age or a percentage. Each
	// part is optional.
	opening = lazyregexp.New(`^([a-z-]*)(?: \(([^)]*)\))?[,:]? ?(\w+ ago|\d+%)?[,;]? ?`)
	// generatedID matches a generated transfer ID.
	generatedID = lazyregexp.New(`^t[a-z2-7]{26}$`)
)

// statusTable prints status rows on a terminal. The first line of each row shows the result, the name, the age or
// percentage, and the ID. The rest of the description and the suggested commands follow below the name.
type statusTable struct {
	width   int
	colored bool
	// local is set when no service is used. Paths then refer to this machine, and commands accept short IDs.
	local bool
	// folder and home are the working and home directories.
	folder, home string

	names                  []string
	resultWidth, nameWidth int
}

func newStatusTable(a *cli.App, w io.Writer, local bool, rows []statusRow) *statusTable {
	t := &statusTable{width: cmp.Or(a.Columns(w), defaultWidth), colored: a.Colored(w), local: local}
	t.folder, _ = os.Getwd() // on error, paths stay absolute
	t.home, _ = a.Lookup("HOME")
	idWidth := 0
	for _, row := range rows {
		t.names = append(t.names, t.name(row))
		t.resultWidth = max(t.resultWidth, len(row.result))
		t.nameWidth = max(t.nameWidth, cli.Width(t.name(row)))
		idWidth = max(idWidth, cli.Width(t.id(row)))
	}
	room := t.width - t.resultWidth - measureWidth - 3*len(gap)
	t.nameWidth = min(t.nameWidth, room, max(room-len(gap)-idWidth, minNameWidth))
	return t
}

// printRows prints a section's rows. Rows with the same advice are grouped so that the advice is printed once.
func (t *statusTable) printRows(w io.Writer, rows []statusRow) {
	indent := strings.Repeat(" ", t.resultWidth+2*len(gap))
	room := t.width - len(indent)
	for _, group := range groupRows(rows, adviceKey) {
		var advice []string
		if len(group) == 1 {
			t.printRow(w, group[0], indent)
			advice = stepLines(group[0])
		} else {
			for _, row := range group {
				t.printRow(w, withoutHint(row), indent)
			}
			fmt.Fprintf(w, "%sFor each of these %d:\n", gap, len(group))
			advice = cli.WrapMessage(withPlaceholder(group[0], cli.Printable(group[0].hint)), room)
			for _, line := range stepLines(group[0]) {
				advice = append(advice, withPlaceholder(group[0], line))
			}
		}
		for _, line := range advice {
			fmt.Fprintln(w, indent+line)
		}
	}
}

// adviceKey returns a grouping key that is the same for rows whose advice differs only in the ID, and unique for a row
// without advice.
func adviceKey(row statusRow) string {
	advice := strings.Join(append(stepLines(row), row.hint), "\n")
	if advice == "" {
		return fmt.Sprintf("%p", row.StatusRow)
	}
	return withPlaceholder(row, advice)
}

// withPlaceholder replaces the row's ID with "ID" in the commands that appear in text.
func withPlaceholder(row statusRow, text string) string {
	command := regexp.MustCompile(`(?m)(godwit ` + row.GetKind() + ` \w+) ` + regexp.QuoteMeta(row.GetId()) + `([ ']|$)`)
	return command.ReplaceAllString(text, "$1 ID$2")
}

func withoutHint(row statusRow) statusRow {
	if before, after, found := strings.Cut(row.GetDescription(), row.hint); found && row.hint != "" {
		row.StatusRow = proto.CloneOf(row.StatusRow)
		row.Description = strings.TrimSuffix(before, "; ") + after
	}
	return row
}

func stepLines(row statusRow) (lines []string) {
	if row.repair != "" {
		lines = append(lines, "next:    "+cli.Printable(row.repair), "then:    "+cli.Printable(row.GetNextStep()))
	} else if step := row.GetNextStep(); step != "" {
		lines = append(lines, "next:    "+cli.Printable(step))
	}
	if step := row.GetDismissStep(); dismissLabel(step) == "dismiss" {
		lines = append(lines, "dismiss: "+cli.Printable(step))
	} else if step != "" {
		lines = append(lines, "give up: "+cli.Printable(step))
	}
	return lines
}

// printRow prints a row without its suggested commands.
func (t *statusTable) printRow(w io.Writer, row statusRow, indent string) {
	measure, details := splitDescription(row)
	name := cli.Pad(progress.ShortPath(t.name(row), t.names, t.nameWidth), t.nameWidth)
	room := t.width - len(indent)
	lines := []string{name + gap + cli.Pad(measure, measureWidth)}
	if withID := lines[0] + gap + t.id(row); cli.Width(withID) <= room {
		lines[0] = withID
	} else {
		lines = append(lines, "ID: "+t.id(row))
	}
	lines = append(lines, cli.WrapMessage(details, room)...)
	margin := gap + t.paint(row, cli.Pad(row.result, t.resultWidth)) + gap
	for _, line := range lines {
		fmt.Fprintln(w, margin+strings.TrimRight(line, " "))
		margin = indent
	}
}

// paint colors a row's result. Rows that need attention are never green.
func (t *statusTable) paint(row statusRow, text string) string {
	switch {
	case !t.colored:
		return text
	case slices.Contains([]string{"failed", "incomplete", "dead-letter", "dead"}, row.result):
		return cli.Red(text)
	case row.GetSection() == pb.StatusRow_NEEDS_ATTENTION:
		return cli.Yellow(text)
	}
	return progress.StatusColors.Paint(text)
}

// name returns a row's display name. Local paths are shown relative to the working or home directory if possible.
func (t *statusTable) name(row statusRow) string {
	name := row.GetDestination()
	switch kind := row.GetKind(); {
	case kind == kindCompletion, kind == kindNode:
		return kind + " " + cli.Printable(row.GetId())
	case kind == kindTask:
		_, receiver, _ := strings.Cut(name, "://")
		return kind + " " + cmp.Or(receiver, name)
	case !t.local:
		return name
	}
	if below, ok := strings.CutPrefix(name, t.folder+"/"); ok && t.folder != "" {
		return cmp.Or(below, "./")
	}
	if below, ok := strings.CutPrefix(name, t.home+"/"); ok && t.home != "" {
		return "~/" + below
	}
	return name
}

// id returns a row's ID, shortened if commands accept the short form.
func (t *statusTable) id(row statusRow) string {
	if t.local && row.GetKind() == kindTransfer && generatedID().MatchString(row.GetId()) {
		return row.GetId()[:cli.ShortIDLength]
	}
	return cli.Printable(row.qualifiedID())
}

// splitDescription splits a row's description into the leading age or percentage and the remaining details, dropping
// the result word. A description that does not start with the result is returned whole as details.
func splitDescription(row statusRow) (measure, details string) {
	details = cli.Printable(row.GetDescription())
	parts := opening().FindStringSubmatch(details)
	rest := details[len(parts[0]):]
	switch row.result {
	case parts[1]:
		return parts[3], cli.JoinParts(parts[2], rest)
	case parts[2]:
		return parts[3], rest
	}
	return "", details
}
