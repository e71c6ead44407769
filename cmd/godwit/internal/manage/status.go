package manage

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"godwit/cmd/godwit/internal/cli"
	"godwit/cmd/godwit/internal/session"
	"godwit/internal/panics"
	pb "godwit/protos/godwit/v1"
)

// statusSection says how a section of the status is shown.
type statusSection struct {
	title string
	// rows is how many rows of each kind are shown at most.
	rows int
	// filters are the flags of transfer ls that together list the transfers of the section.
	filters []string
}

var statusSections = map[pb.StatusRow_Section]statusSection{
	pb.StatusRow_NEEDS_ATTENTION: {"Needs attention", 8, []string{"--needs-attention", "--status paused,idle"}},
	pb.StatusRow_RUNNING:         {"Running", 8, []string{"--status running,queued"}},
	pb.StatusRow_SCHEDULED:       {"Scheduled", 5, []string{"--status paused"}},
	pb.StatusRow_ENDED:           {"Recently ended", 5, []string{"--status completed,canceled,failed"}},
}

// NewStatus returns the command status.
func NewStatus(a *cli.App) *cobra.Command {
	return new(session.Target).Command(a, &cobra.Command{
		Use:   "status",
		Short: "Show what needs attention, runs, is scheduled or has ended",
		Long: `Show transfers and syncs in one short list, with the completion groups and tasks that need attention.
Whatever needs attention has its next step, and a command that dismisses it. The command starts and
resumes nothing.`,
		Example: `  godwit status
  godwit status --server http://127.0.0.1:7480 -o json`,
		Args: cli.Arguments(0, 0),
	}, func(ctx context.Context, s *session.Session, _ []string) error {
		warnings, err := nodeRows(ctx, a, s)
		if err != nil {
			return err
		}
		rows, err := statusRows(ctx, a, s)
		if err != nil {
			return err
		}
		report, shown := shortReport(append(warnings, rows...))
		panics.ForEach(ctx, session.MaxCalls, shown, func(_ int, row statusRow) { addPace(ctx, s, row.StatusRow) })
		for _, row := range shown {
			report.Rows = append(report.Rows, row.message())
		}
		if report.Summary, err = s.Summary(ctx); err != nil {
			return err
		}
		printRow := printPlainRow
		if cli.IsTerminal(a.Stdout) {
			printRow = newStatusTable(a, a.Stdout, s.Embedded(), shown).printRow
		}
		return a.Print(report, func(w io.Writer) { printStatus(a, w, report, shown, printRow) })
	})
}

// shortReport orders rows, and keeps the first of each section. The kinds of work are counted
// separately, so that a long list of files cannot hide a sync. The caller adds the rows to the report.
func shortReport(rows []statusRow) (report *pb.StatusReport, shown []statusRow) {
	type category struct {
		section pb.StatusRow_Section
		kind    string
	}
	report = &pb.StatusReport{}
	counts := map[category]int{}
	slices.SortStableFunc(rows, compareRows)
	for _, row := range rows {
		c := category{row.GetSection(), row.GetKind()}
		counts[c]++
		if counts[c] <= statusSections[c.section].rows {
			shown = append(shown, row)
		} else if !slices.Contains(report.GetTruncatedSections(), c.section) {
			report.TruncatedSections = append(report.TruncatedSections, c.section)
		}
	}
	return report, shown
}

// compareRows puts the next of the scheduled work first, and the latest of the ended work. The other
// sections keep the order of [statusRows].
func compareRows(x, y statusRow) int {
	byTime := x.GetTime().AsTime().Compare(y.GetTime().AsTime())
	switch {
	case x.GetSection() != y.GetSection():
		return cmp.Compare(x.GetSection(), y.GetSection())
	case x.GetSection() == pb.StatusRow_SCHEDULED:
		return byTime
	case x.GetSection() == pb.StatusRow_ENDED:
		return -byTime
	}
	return 0
}

func printStatus(a *cli.App, w io.Writer, report *pb.StatusReport, rows []statusRow, printRow func(io.Writer, statusRow)) {
	if len(rows) == 0 {
		fmt.Fprintln(w, "Nothing needs attention, runs, is scheduled or has recently ended.")
	}
	for i, row := range rows {
		section := row.GetSection()
		if i == 0 || rows[i-1].GetSection() != section {
			fmt.Fprintf(w, "%s:\n", statusSections[section].title)
		}
		printRow(w, row)
		lastOfSection := i == len(rows)-1 || rows[i+1].GetSection() != section
		if lastOfSection && slices.Contains(report.GetTruncatedSections(), section) {
			printListCommands(a, w, rows, section)
		}
	}
	if totals := transferTotals(report.GetSummary()); totals != "" && len(report.GetTruncatedSections()) > 0 {
		fmt.Fprintf(w, "All transfers: %s\n", totals)
	}
	if report.GetSummary().GetIncomplete() {
		lines := cli.WrapMessage(incompleteSummary, cmp.Or(cli.TerminalWidth(w), len(incompleteSummary)))
		fmt.Fprintln(w, strings.Join(lines, "\n"))
	}
}

// printPlainRow prints a row for a pipe or a file. Scripts depend on this format.
func printPlainRow(w io.Writer, whole statusRow) {
	row := whole.message()
	fmt.Fprintf(w, "  %s  %s  %s\n", cli.Printable(row.GetId()), row.GetDestination(), cli.Printable(row.GetDescription()))
	if step := row.GetNextStep(); step != "" {
		fmt.Fprintf(w, "    next: %s\n", cli.Printable(step))
	}
	if step := row.GetDismissStep(); step != "" {
		fmt.Fprintf(w, "    %s: %s\n", dismissLabel(step), cli.Printable(step))
	}
}

// printListCommands names the commands that list what a truncated section omits.
func printListCommands(a *cli.App, w io.Writer, rows []statusRow, section pb.StatusRow_Section) {
	shown := map[string]int{}
	for _, row := range rows {
		if row.GetSection() == section {
			shown[row.GetKind()]++
		}
	}
	layout := statusSections[section]
	if shown[kindTransfer] == layout.rows {
		for _, filter := range layout.filters {
			fmt.Fprintf(w, "  more transfers: %s\n", a.CommandLine(strings.Fields("transfer ls "+filter)...))
		}
	}
	for _, kind := range []string{kindSync, kindCompletion, kindTask} {
		if shown[kind] == layout.rows {
			fmt.Fprintf(w, "  more %ss: %s\n", kind, a.CommandLine(kind, "ls"))
		}
	}
}

// transferTotals returns a text like "2 running, 997 completed, 1 failed".
func transferTotals(s *pb.Summary) string {
	var counts []string
	for status := pb.Transfer_IDLE; status <= pb.Transfer_FAILED; status++ {
		counts = append(counts, cli.CountedIf(int(s.GetTransfers()[status.String()]), cli.Lowered(status)))
	}
	return cli.JoinParts(counts...)
}
