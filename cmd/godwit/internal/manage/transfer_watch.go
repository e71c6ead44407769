package manage

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"godwit/client"
	"godwit/cmd/godwit/internal/cli"
	"godwit/cmd/godwit/internal/progress"
	"godwit/cmd/godwit/internal/session"
	"godwit/cmd/godwit/internal/submit"
	pb "godwit/protos/godwit/v1"
)

// watchCommand holds the options of "transfer watch".
type watchCommand struct {
	a       *cli.App
	target  session.Target
	quiet   progress.Verbosity
	timeout time.Duration
	// resume makes the command resume transfers that no process is running, instead of only watching them.
	resume bool
}

func newTransferWatch(a *cli.App) *cobra.Command {
	w := &watchCommand{a: a, target: session.Target{Role: session.Works}}
	var all bool
	cmd := &cobra.Command{
		Use:   "watch [ID...]",
		Short: "Show progress until all transfers finish",
		Long: `Show the progress of the given transfers, or of all unfinished transfers, until they finish.
With -o json, each update is printed as one line on standard output. Transfers created with
--while-attached run while you watch them.`,
		RunE: func(cmd *cobra.Command, ids []string) error {
			if all && len(ids) > 0 {
				return cli.Usagef("cannot use both transfer IDs and --all")
			}
			ctx, cancel := cli.WithTimeout(cmd.Context(), w.timeout)
			defer cancel()
			w.target.Quiet = w.quiet.Quiet
			return w.target.With(ctx, a, func(s *session.Session) error { return w.run(ctx, s, ids) })
		},
	}
	cmd.Flags().BoolVar(&all, "all", false, "watch all unfinished transfers, as without IDs")
	cmd.Flags().Var(cli.TimeoutValue(&w.timeout), "timeout", "stop watching and exit with code 10 after this long, such as 10m")
	w.target.Add(cmd)
	w.quiet.Add(cmd.Flags())
	a.AddOutput(cmd)
	return cmd
}

func (w *watchCommand) run(ctx context.Context, s *session.Session, ids []string) error {
	ids, err := w.ids(ctx, s, ids)
	if err != nil {
		return err
	}
	if len(ids) == 0 {
		if !w.quiet.Quiet {
			fmt.Fprintln(w.a.Stderr, "no unfinished transfers")
		}
		return nil
	}
	last, err := w.follow(ctx, s, ids)
	if err != nil {
		return cli.StillRunning(err, "job", cli.SameCommand(w.a.Args))
	}
	w.printResult(last)
	ended := slices.SortedFunc(maps.Values(last), func(x, y *pb.Transfer) int { return strings.Compare(x.GetId(), y.GetId()) })
	inBackground := s.InBackground().Transfers
	var failures []error
	for _, t := range ended {
		v := submit.TransferResult(t)
		switch waits := session.WouldHaveFailed(t); {
		case v.Err == nil && v.Attention != nil:
			w.a.Warn(v.Name + ": " + progress.ErrorText(v.Attention))
		case waits && w.resume && !inBackground[t.GetId()]:
			v.Err = submit.LeftWaiting(v.Attention, s.CommandLine("transfer", "resume", t.GetId(), "--detach"))
			if len(ended) > 1 {
				w.a.Warn(v.Name + ": " + progress.ErrorText(v.Attention))
			}
		case waits && len(ended) > 1:
			w.a.Warn(v.String())
		}
		if v.Err != nil {
			failures = append(failures, submit.RepairOf(t).Explain(w.a, v.Err))
		}
	}
	submit.MarkSeen(ctx, w.a, s, ended...)
	return resultError(failures, len(ended))
}

// ids returns the IDs given as arguments or, if there are none, the IDs of all transfers in progress.
func (w *watchCommand) ids(ctx context.Context, s *session.Session, named []string) ([]string, error) {
	if len(named) > 0 {
		return named, s.ResolveTransfers(ctx, named)
	}
	running, err := s.Current(ctx)
	if err != nil {
		return nil, err
	}
	var ids []string
	for _, op := range running {
		ids = append(ids, op.ID())
	}
	return ids, nil
}

func (w *watchCommand) follow(ctx context.Context, s *session.Session, ids []string) (map[string]*pb.Transfer, error) {
	d := w.display(len(ids))
	defer d.Close()
	last := make(map[string]*pb.Transfer, len(ids))
	settled := map[string]bool{} // finished, or out of normal retries
	states := s.Watch
	if w.resume {
		states = s.WatchAndResume
	}
	for t, err := range states(ctx, ids...) {
		if err != nil {
			return nil, err
		}
		last[t.GetId()] = t
		switch w.a.Format {
		case cli.JSON:
			fmt.Fprintln(w.a.Stdout, cli.CompactJSON(t))
		case cli.YAML:
			fmt.Fprintln(w.a.Stdout, "---")
			if err := w.a.Print(t, nil); err != nil {
				return nil, err
			}
		default:
			d.Show(t)
		}
		delete(settled, t.GetId())
		if client.Terminal(t.GetStatus()) || session.WouldHaveFailed(t) {
			settled[t.GetId()] = true
		}
		if len(settled) == len(ids) {
			break
		}
		if w.unattended(s, t) && len(last) == len(ids) {
			if err := w.checkUnattended(ctx, s, last); err != nil {
				return nil, err
			}
		}
	}
	return last, nil
}

// unattended reports whether no command, including this one, is running a transfer.
func (w *watchCommand) unattended(s *session.Session, t *pb.Transfer) bool {
	paused := slices.Contains(t.GetPauseReasons(), pb.Transfer_APPLICATION)
	return session.Unattended(t) || (paused && !w.resume && s.Embedded())
}

// checkUnattended returns an error if no command is running any of the unfinished transfers, because the watch would
// then never finish.
func (w *watchCommand) checkUnattended(ctx context.Context, s *session.Session, last map[string]*pb.Transfer) error {
	var ids []string
	for id, t := range last {
		switch {
		case client.Terminal(t.GetStatus()):
		case !w.unattended(s, t):
			return nil
		default:
			ids = append(ids, id)
		}
	}
	kept := s.ResumeBackground(ctx).Transfers
	if slices.ContainsFunc(ids, func(id string) bool { return kept[id] && session.Unattended(last[id]) }) {
		return nil // a background worker is about to resume it
	}
	slices.Sort(ids)
	return &cli.Error{
		Code:    cli.CodeInterrupted,
		Message: "no process is running " + cli.Counted(len(ids), "transfer", "transfers") + " in this data folder",
		Advice:  "To resume, run the original command again, or run " + s.CommandLine(append([]string{"transfer", "resume"}, ids...)...),
	}
}

// display returns the progress display for standard error. With JSON or YAML output, standard
// output gets all states and the display shows only notes.
func (w *watchCommand) display(expected int) progress.Display {
	if w.a.Format != cli.Table {
		return &progress.Silent{Notes: w.a.Stderr, Errors: w.a.Stderr}
	}
	return progress.NewWatchDisplay(w.a, w.quiet, expected)
}

// printResult prints a summary line if exactly one transfer was watched and it completed, because the progress display
// does not print one. A failure is reported as the command's error instead.
func (w *watchCommand) printResult(last map[string]*pb.Transfer) {
	if !w.quiet.ShowsText(w.a) || len(last) != 1 {
		return
	}
	for _, t := range last {
		if t.GetStatus() == pb.Transfer_COMPLETED {
			fmt.Fprintf(w.a.Stdout, "%s  completed\n", progress.ShortSummary(t))
		}
	}
}

// resultError returns a single transfer's error, or an error that counts the failures among several.
func resultError(failures []error, transfers int) error {
	switch {
	case len(failures) == 0:
		return nil
	case transfers == 1:
		return failures[0]
	}
	return &cli.Error{
		Code:    cli.CodeSomeFailed,
		Message: fmt.Sprintf("%d of %d transfers failed or were canceled", len(failures), transfers),
	}
}
