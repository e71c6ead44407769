package sets

import (
	"cmp"
	"fmt"
	"io"
	"strings"
	"time"

	"godwit/cmd/godwit/cli"
	"godwit/cmd/godwit/failure"
	"godwit/cmd/godwit/progress"
	"godwit/cmd/godwit/terminal"
	pb "godwit/protos/godwit/v1"
)

// warmOutcomes are counted in this order.
var warmOutcomes = []string{"new", "unchanged", "failed", "skipped", "pending"}

func warmTable(w io.Writer, sets []*pb.WarmSet, now time.Time) {
	tb := &terminal.TextTable{}
	tb.Add("NAME", "STATUS", "NEW", "UNCHANGED", "FAILED", "LAST SUCCESS", "NEXT RUN")
	for _, s := range sets {
		success := terminal.Age(s.GetSuccessTime(), now)
		if success != "" {
			success += " ago"
		}
		c := s.GetCounts()
		tb.Add(s.GetName(), warmStatus(s), fmt.Sprint(c["new"]), fmt.Sprint(c["unchanged"]), fmt.Sprint(c["failed"]), terminal.OrDash(success), terminal.OrDash(terminal.Stamp(s.GetNextRunTime())))
	}
	tb.Print(w)
}

func warmStatus(s *pb.WarmSet) string {
	switch {
	case s.GetRunning():
		return "running"
	case s.GetRun() == "":
		return "starting"
	case s.GetError() != nil:
		return "failed"
	}
	return "idle"
}

// warmStatusLine is the state of a set in one line.
func warmStatusLine(s *pb.WarmSet) string {
	parts := []string{warmStatus(s)}
	for _, word := range warmOutcomes {
		parts = append(parts, terminal.CountedIf(int(s.GetCounts()[word]), word))
	}
	parts = append(parts, terminal.CountedIf(int(s.GetLeftOut()), "beyond --max-items"), progress.ErrorText(s.GetError()))
	return terminal.JoinParts(parts...)
}

// warmDetails describes a set and the state of each URL.
func warmDetails(a *cli.App, w io.Writer, s *pb.WarmSet) {
	source := s.GetDownload().GetSource().GetUrl()
	if source == "" {
		source = "given with the set"
	}
	when := s.GetCron()
	if s.GetEvery() != nil {
		when = "every " + terminal.ShortDuration(s.GetEvery().AsDuration())
	}
	terminal.PrintProperties(w, [][2]string{
		{"name", s.GetName()},
		{"status", warmStatusLine(s)},
		{"list", source},
		{"list warnings", strings.Join(s.GetListWarnings(), ". ")},
		{"destination", s.GetDownload().GetDestination().GetUrl()},
		{"runs", when},
		{"last run", terminal.Stamp(s.GetRunTime())},
		{"last success", terminal.Stamp(s.GetSuccessTime())},
		{"next run", terminal.Stamp(s.GetNextRunTime())},
		{"run", s.GetRun()},
		{"triggers", taskText(s.GetCompletionGroup())},
	})
	if len(s.GetItems()) == 0 {
		return
	}
	fmt.Fprintln(w)
	tb := a.NewTable(w, 0, terminal.Palette{"new": terminal.Green, "failed": terminal.Red, "skipped": terminal.Yellow})
	tb.Add("OUTCOME", "SIZE", "URL", "DESTINATION", "WHY")
	for _, item := range s.GetItems() {
		outcome, size := "pending", "-"
		if item.GetOutcome() != 0 {
			outcome = terminal.Lowered(item.GetOutcome())
		}
		if item.GetDestination() != "" {
			size = terminal.HumanBytes(item.GetSize())
		}
		tb.Add(outcome, size, item.GetUrl(), terminal.OrDash(item.GetDestination()), cmp.Or(progress.ErrorText(item.GetError()), progress.WarningText(item.GetWarnings())))
	}
	tb.Print(w)
}

// printWarmSet prints the state of a warm set.
func printWarmSet(a *cli.App, s *pb.WarmSet) error {
	for _, warning := range s.GetListWarnings() {
		a.Warn(warning)
	}
	for _, item := range s.GetItems() {
		if !s.GetRunning() && len(item.GetWarnings()) > 0 {
			a.Warn(item.GetDestination() + ": " + progress.WarningText(item.GetWarnings()))
		}
	}
	return a.Print(s, func(w io.Writer) { fmt.Fprintf(w, "%s %s\n", terminal.Printable(s.GetName()), warmStatusLine(s)) })
}

// warmError returns the error for a run with failures.
func warmError(s *pb.WarmSet) error {
	if why := progress.ErrorText(s.GetError()); why != "" {
		return &failure.Error{Code: failure.CodeSomeFailed, Message: "the list was not read: " + why}
	}
	if bad := s.GetCounts()["failed"]; bad > 0 {
		return &failure.Error{Code: failure.CodeSomeFailed, Message: fmt.Sprintf("%d of %s failed", bad, terminal.Counted(len(s.GetItems()), "URL", "URLs"))}
	}
	return nil
}

// showSecret prints the secret of a webhook, unless it is "". JSON and YAML output already contains
// the secret.
func showSecret(a *cli.App, secret string) {
	if secret == "" || a.Format != cli.Table {
		return
	}
	fmt.Fprintln(a.Stdout, terminal.Printable(secret))
	fmt.Fprintln(a.Stderr, "The last line is the secret that signs deliveries; it is not shown again.")
}
