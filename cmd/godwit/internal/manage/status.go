package manage

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"godwit/cmd/godwit/internal/cli"
	"godwit/cmd/godwit/internal/session"
	"godwit/internal/panics"
	pb "godwit/protos/godwit/v1"
)

// statusSection describes how to display a section of the status output.
type statusSection struct {
	title string
	// rows is the maximum number of rows shown per job kind.
	rows int
	// filters holds the flags for the "transfer ls" commands that together list all transfers in the section.
	filters []string
}

var statusSections = map[pb.StatusRow_Section]statusSection{
	pb.StatusRow_NEEDS_ATTENTION: {"Needs attention", 8, []string{"--needs-attention", "--status paused,idle"}},
	pb.StatusRow_RUNNING:         {"Running", 8, []string{"--status running,queued"}},
	pb.StatusRow_SCHEDULED:       {"Scheduled", 5, []string{"--status paused"}},
	pb.StatusRow_ENDED:           {"Recently finished", 5, []string{"--status completed,canceled,failed"}},
}

// statusCommand holds the options of the "status" command.
type statusCommand struct {
	a      *cli.App
	target session.Target
	all    allNamespaces
}

// NewStatus returns the "status" command.
func NewStatus(a *cli.App) *cobra.Command {
	c := &statusCommand{a: a}
	cmd := c.target.Command(a, &cobra.Command{
		Use:   "status",
		Short: "Show cluster health, active jobs and anything that needs attention",
		Long: `Show a summary of transfers and syncs, plus any completion groups and tasks that need attention.
Each item that needs attention is shown with a suggested next step and a command to dismiss it.
This command does not start or resume anything.

With a service, node and state store health is shown first. For details on a node's state, run
'godwit node show NAME'.`,
		Example: `  godwit status
  godwit status --server http://127.0.0.1:7480 --all-namespaces`,
		Args: cli.Arguments(0, 0),
	}, c.run)
	c.all.add(cmd)
	cmd.Flag("all-namespaces").Usage = "show all namespaces you can access, with IDs as NAMESPACE/ID"
	return cmd
}

func (c *statusCommand) run(ctx context.Context, s *session.Session, _ []string) error {
	cluster := readCluster(ctx, s)
	if c.a.Format == cli.Table {
		cluster.print(c.a.Stdout) // print first; listing jobs may be slow or fail
	}
	if err := cluster.checkDrained(); err != nil {
		return err
	}
	listing := ctx
	if cluster.inOutage() {
		var cancel context.CancelFunc
		listing, cancel = context.WithTimeout(ctx, outageTimeout)
		defer cancel()
	}
	jobs, err := c.readJobs(listing, s)
	if err != nil && cluster.inOutage() && ctx.Err() == nil {
		return cluster.outageError()
	}
	if err != nil {
		return err
	}
	report, shown := shortReport(append(cluster.rows(c.a, time.Now()), jobs.rows...))
	report.Summary = jobs.summary
	panics.ForEach(listing, session.MaxCalls, shown, func(_ int, row statusRow) { addPace(listing, row.session, row.StatusRow) })
	for _, row := range shown {
		report.Rows = append(report.Rows, row.message())
	}
	printRows := printPlainRows
	if cli.IsTerminal(c.a.Stdout) {
		printRows = newStatusTable(c.a, c.a.Stdout, s.Embedded(), shown).printRows
	}
	return c.a.Print(report, func(w io.Writer) { printStatus(c.a, w, report, shown, printRows) })
}

func (c *statusCommand) readJobs(ctx context.Context, s *session.Session) (jobStatus, error) {
	if bool(c.all) && !s.Embedded() {
		return readAllJobs(ctx, c.a, s, &c.target)
	}
	return readJobs(ctx, c.a, s)
}

// shortReport sorts rows and keeps the first few in each section. Each job kind has its own limit, so that a long list
// of transfers cannot hide a sync. The caller adds the rows to the report.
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

// compareRows orders rows by section. Scheduled jobs are sorted soonest first and finished jobs newest first. Other
// sections keep the order from [statusRows].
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

func printStatus(a *cli.App, w io.Writer, report *pb.StatusReport, rows []statusRow, printRows func(io.Writer, []statusRow)) {
	if len(rows) == 0 {
		fmt.Fprintln(w, "No active, scheduled or recent jobs.")
	}
	for _, group := range groupRows(rows, func(row statusRow) string { return row.GetSection().String() }) {
		section := group[0].GetSection()
		fmt.Fprintf(w, "%s:\n", statusSections[section].title)
		printRows(w, group)
		if slices.Contains(report.GetTruncatedSections(), section) {
			printListCommands(a, w, group)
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

// groupRows groups the rows that have the same key, in the order of their first appearance.
func groupRows(rows []statusRow, key func(statusRow) string) (groups [][]statusRow) {
	for _, row := range rows {
		i := slices.IndexFunc(groups, func(group []statusRow) bool { return key(group[0]) == key(row) })
		if i < 0 {
			groups = append(groups, []statusRow{row})
		} else {
			groups[i] = append(groups[i], row)
		}
	}
	return groups
}

// printPlainRows prints rows for a pipe or a file. Scripts depend on this format.
func printPlainRows(w io.Writer, rows []statusRow) {
	for _, whole := range rows {
		row := whole.message()
		fmt.Fprintf(w, "  %s  %s  %s\n", cli.Printable(row.GetId()), row.GetDestination(), cli.Printable(row.GetDescription()))
		if step := row.GetNextStep(); step != "" {
			fmt.Fprintf(w, "    next: %s\n", cli.Printable(step))
		}
		if step := row.GetDismissStep(); step != "" {
			fmt.Fprintf(w, "    %s: %s\n", dismissLabel(step), cli.Printable(step))
		}
	}
}

// printListCommands prints the commands that list the rows omitted from a truncated section.
func printListCommands(a *cli.App, w io.Writer, section []statusRow) {
	shown := map[string]int{}
	scope := map[string]string{}
	for _, row := range section {
		shown[row.GetKind()]++
		if row.namespace != "" {
			scope = map[string]string{kindTransfer: " -A", kindSync: " -A", kindCompletion: " -n NAMESPACE", kindTask: " -n NAMESPACE"}
		}
	}
	list := func(kind, filter string) {
		fmt.Fprintf(w, "  more %ss: %s\n", kind, a.CommandLine(strings.Fields(kind+" ls "+filter+scope[kind])...))
	}
	layout := statusSections[section[0].GetSection()]
	if shown[kindTransfer] == layout.rows {
		for _, filter := range layout.filters {
			list(kindTransfer, filter)
		}
	}
	for _, kind := range []string{kindSync, kindCompletion, kindTask} {
		if shown[kind] == layout.rows {
			list(kind, "")
		}
	}
}

// transferTotals formats transfer counts, such as "2 running, 997 completed, 1 failed".
func transferTotals(s *pb.Summary) string {
	var counts []string
	for status := pb.Transfer_IDLE; status <= pb.Transfer_FAILED; status++ {
		counts = append(counts, cli.CountedIf(int(s.GetTransfers()[status.String()]), cli.Lowered(status)))
	}
	return cli.JoinParts(counts...)
}
