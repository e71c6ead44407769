package groups

import (
	"cmp"
	"fmt"
	"io"
	"strings"
	"time"

	"godwit/cmd/godwit/internal/cli"
	"godwit/cmd/godwit/internal/progress"
	"godwit/cmd/godwit/internal/session"
	pb "godwit/protos/godwit/v1"
)

// warmOutcomes lists the item outcomes in display order.
var warmOutcomes = []string{"new", "unchanged", "failed", "skipped", "pending"}

func warmTable(w io.Writer, sets []*pb.WarmSet, now time.Time) {
	tb := &cli.TextTable{}
	tb.AddTitles("NAME", "STATUS", "NEW", "UNCHANGED", "FAILED", "LAST SUCCESS", "NEXT RUN")
	for _, s := range sets {
		success := cli.Age(s.GetSuccessTime(), now)
		if success != "" {
			success += " ago"
		}
		c := s.GetCounts()
		tb.Add(s.GetName(), warmStatus(s), fmt.Sprint(c["new"]), fmt.Sprint(c["unchanged"]), fmt.Sprint(c["failed"]), cli.OrDash(success), cli.OrDash(cli.Stamp(s.GetNextRunTime())))
	}
	tb.Print(w)
}

func warmStatus(s *pb.WarmSet) string {
	switch {
	case session.IsSetAside(s.GetError()):
		return "failed"
	case s.GetRunning():
		return "running"
	case s.GetRun() == "":
		return "starting"
	case s.GetError() != nil:
		return "failed"
	}
	return "idle"
}

// warmStatusLine returns a one-line summary of a warm set.
func warmStatusLine(s *pb.WarmSet) string {
	parts := []string{warmStatus(s)}
	for _, word := range warmOutcomes {
		parts = append(parts, cli.CountedIf(int(s.GetCounts()[word]), word))
	}
	parts = append(parts, cli.CountedIf(int(s.GetLeftOut()), "skipped by --max-items"), progress.ErrorText(s.GetError()))
	return cli.JoinParts(parts...)
}

// warmDetails prints a warm set's details and the state of each URL.
func warmDetails(a *cli.App, w io.Writer, s *pb.WarmSet) {
	source := cmp.Or(s.GetDownload().GetSource().GetUrl(), "inline list")
	when := s.GetCron()
	if s.GetEvery() != nil {
		when = "every " + cli.ShortDuration(s.GetEvery().AsDuration())
	}
	cli.PrintProperties(w, [][2]string{
		{"name", s.GetName()},
		{"status", warmStatusLine(s)},
		{"limits", strings.Join(s.GetReasons(), ". ")},
		{"list", source},
		{"list warnings", strings.Join(s.GetListWarnings(), ". ")},
		{"destination", s.GetDownload().GetDestination().GetUrl()},
		{"runs", when},
		{"last run", cli.Stamp(s.GetRunTime())},
		{"last success", cli.Stamp(s.GetSuccessTime())},
		{"next run", cli.Stamp(s.GetNextRunTime())},
		{"run", s.GetRun()},
		{"triggers", progress.TaskText(s.GetCompletionGroup())},
	})
	if len(s.GetItems()) == 0 {
		return
	}
	fmt.Fprintln(w)
	tb := a.NewTable(w, 0, cli.Palette{"new": cli.Green, "failed": cli.Red, "skipped": cli.Yellow})
	tb.AddTitles("OUTCOME", "SIZE", "URL", "DESTINATION", "WHY")
	for _, item := range s.GetItems() {
		outcome := "pending"
		size := "-"
		if item.GetOutcome() != 0 {
			outcome = cli.Lowered(item.GetOutcome())
		}
		if item.GetDestination() != "" {
			size = cli.HumanBytes(item.GetSize())
		}
		tb.Add(outcome, size, item.GetUrl(), cli.OrDash(item.GetDestination()), cmp.Or(progress.ErrorText(item.GetError()), progress.WarningText(item.GetWarnings())))
	}
	tb.Print(w)
}

func printWarmSet(a *cli.App, s *pb.WarmSet) error {
	for _, warning := range s.GetListWarnings() {
		a.Warn(warning)
	}
	for _, item := range s.GetItems() {
		if !s.GetRunning() && len(item.GetWarnings()) > 0 {
			a.Warn(item.GetDestination() + ": " + progress.WarningText(item.GetWarnings()))
		}
	}
	return a.Print(s, func(w io.Writer) { fmt.Fprintf(w, "%s %s\n", cli.Printable(s.GetName()), warmStatusLine(s)) })
}

// warmError returns an error if the run had failures.
func warmError(s *pb.WarmSet) error {
	if why := progress.ErrorText(s.GetError()); why != "" {
		return cli.WithoutCode(&cli.Error{Code: cli.CodeSomeFailed, Message: "failed to read URL list: " + why})
	}
	if bad := s.GetCounts()["failed"]; bad > 0 {
		return &cli.Error{
			Code:    cli.CodeSomeFailed,
			Message: fmt.Sprintf("%d of %s failed", bad, cli.Counted(len(s.GetItems()), "URL", "URLs")),
		}
	}
	return nil
}

// showSecret prints a webhook secret, if there is one. It does nothing for JSON and YAML output, which already contain
// the secret.
func showSecret(a *cli.App, secret string) {
	if secret == "" || a.Format != cli.Table {
		return
	}
	fmt.Fprintln(a.Stdout, cli.Printable(secret))
	fmt.Fprintln(a.Stderr, "The last line is the webhook signing secret; it will not be shown again.")
}
