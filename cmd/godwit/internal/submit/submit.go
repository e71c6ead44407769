// Package submit sends transfers to a node and waits for them to finish. Running a command again resumes its unfinished
// transfer, or does nothing if the destination is current.
package submit

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"sync/atomic"
	"time"

	"github.com/spf13/cobra"
	"google.golang.org/protobuf/proto"

	"godwit/client"
	"godwit/cmd/godwit/internal/cli"
	"godwit/cmd/godwit/internal/progress"
	"godwit/cmd/godwit/internal/session"
	pb "godwit/protos/godwit/v1"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
)

// Runner holds the flags and logic shared by all commands that create transfers and wait for them.
type Runner struct {
	App    *cli.App
	Target session.Target
	Quiet  progress.Verbosity
	// Verbose prints each file, even if Quiet is set.
	Verbose bool
	// CustomID is true if the user specified the ID. FromStdin is true if the source is standard input.
	CustomID, FromStdin bool
	// Streaming is true if the transfer reads its input from this command and cannot continue without it.
	Streaming bool
	// PipedList is true if the list of transfers was read from standard input or another pipe.
	PipedList bool
	// OnlyNewer keeps an existing file if it is up to date, even if there is no record of downloading it.
	OnlyNewer bool
	// ContinueFile resumes a download from a partial file left by another program.
	ContinueFile bool
	// NoStart creates transfers without starting them.
	NoStart bool
	// InOrder runs the transfers in a list sequentially.
	InOrder bool
	// ReportFile and FailedFile are the paths given by --report and --save-failed, if any.
	ReportFile, FailedFile string
	// Revise, if non-nil, is called after all transfers in a list have finished, for each one that failed with
	// status 400, 401 or 403. If it modifies the request and returns true, the transfer is retried once.
	Revise func(want *pb.Transfer) bool
	// Hint, if non-nil, returns a hint for a completed transfer, or "". Only the first hint is printed. It must be
	// safe for concurrent use.
	Hint func(*pb.Transfer) string

	timeout time.Duration
	hints   atomic.Int64
}

// Detached reports whether the command exits without waiting for its transfers.
func (r *Runner) Detached() bool { return r.Target.Detach.On }

// outlivesCommand reports whether the transfers will run after the command exits.
func (r *Runner) outlivesCommand() bool { return r.Detached() || r.NoStart }

// AddFlags registers the flags that control where transfers run and how the command waits for them.
func (r *Runner) AddFlags(cmd *cobra.Command) {
	fs := cmd.Flags()
	r.Target.AddWork(cmd)
	fs.Var(cli.TimeoutValue(&r.timeout), "timeout", "stop waiting after this time, such as 10m, with exit code 10; run the command again to resume")
	r.Target.Add(cmd)
	r.Quiet.Add(fs)
	r.App.AddOutput(cmd)
}

// RunWithTimeout calls work with a context that expires after --timeout.
func (r *Runner) RunWithTimeout(ctx context.Context, work func(context.Context) error) error {
	if err := r.Target.CheckDetach(); err != nil {
		return err
	}
	r.Target.Quiet = r.Quiet.Quiet
	ctx, cancel := cli.WithTimeout(ctx, r.timeout)
	defer cancel()
	return work(ctx)
}

// RunOne runs a single transfer to completion.
func (r *Runner) RunOne(ctx context.Context, s *session.Session, want *pb.Transfer) error {
	q := r.newEnsurer(s, r.note)
	started := time.Now()
	found, err := q.ensure(ctx, want)
	if err != nil {
		// Delete the spooled input of a rejected upload. It belongs to no transfer, so the user would have no way to
		// delete it.
		spooled, isLocal := place.FilePath(want.GetSource().GetUrl())
		ownsSpool := s.Embedded() && want.GetUpload().GetSpooled() && isLocal
		if ownsSpool && client.CodeOf(err) == string(errcode.DestExists) {
			_ = os.Remove(spooled) // the rejection is the error to report
		}
		r.printNextSteps(s, want, err)
		return r.explain(want, err)
	}
	t := found.GetTransfer()
	if secret := t.GetResolver().GetSecret(); secret != "" {
		fmt.Fprintf(r.App.Stderr, "Resolver secret (shown only once): %s\n", secret)
	}
	r.describeWebhook(want, found)
	s.Keep(t.GetId(), t.GetStatus(), want)
	if isCurrent(found) {
		r.acknowledgeMoves(ctx, s, t)
		return r.alreadyDone(found, want)
	}
	if r.outlivesCommand() {
		return r.printID(t)
	}
	d := progress.NewDisplay(r.App, r.Quiet, 1)
	last, err := followOne(ctx, s, t, d, want.GetRetryFor().AsDuration() > 0, q.newWaitLimit(want, t))
	d.Close()
	if err != nil && r.Streaming {
		s.Abandon(ctx, last.GetId())
		return err
	}
	if errors.Is(err, errGaveUp) {
		return r.giveUp(s, last, err)
	}
	r.AwaitWebhook(ctx, s, last)
	if err != nil {
		if cli.StoppedWaiting(err) {
			s.PauseAll(last.GetId())
		}
		r.printNextSteps(s, last, err)
		return err
	}
	r.acknowledgeMoves(ctx, s, last)
	DismissWarnings(ctx, s, []*pb.Transfer{last}, func(destination string) bool { return destination == last.GetDestination().GetUrl() })
	MarkSeen(ctx, r.App, s, last)
	return r.finish(t, last, time.Since(started))
}

// DisableDetachIf turns off --detach for a command that starts no local jobs, such as a dry run.
func (r *Runner) DisableDetachIf(startsNothing bool) {
	if startsNothing && len(r.Target.Servers) == 0 {
		if r.Target.Detach.HasThen() {
			r.App.Warn(session.ThenDoesNotRun)
		}
		r.Target.Detach = session.Detach{}
		r.Target.Role = session.Looks
	}
}

// note prints a status message to standard error unless --quiet is set.
func (r *Runner) note(line string) {
	if !r.Quiet.Quiet {
		fmt.Fprintln(r.App.Stderr, line)
	}
}

func (r *Runner) alreadyDone(found *pb.EnsureTransferResponse, want *pb.Transfer) error {
	t := found.GetTransfer()
	why := "already complete"
	if found.GetSourceUnchanged() && !want.GetKeepIdentical() { // cp and put may have no server as their source
		why = progress.Unchanged
	}
	printed := asSkipped(t)
	if r.outlivesCommand() {
		return r.printID(printed)
	}
	r.printWarnings(progress.Name(t), t)
	return r.App.Print(printed, func(w io.Writer) {
		if !r.Quiet.Quiet {
			fmt.Fprintf(w, "%s  %s\n", progress.ShortSummary(t), why)
			r.printAnswerHint(w, t)
		}
	})
}

// asSkipped returns a copy of t marked as skipped, so that scripts can tell that it was already complete.
func asSkipped(t *pb.Transfer) *pb.Transfer {
	// Do not mark a move as skipped, because that would imply that the source was left in place.
	if t.GetRemoveSource() {
		return t
	}
	t = proto.CloneOf(t)
	t.Skipped = true
	return t
}

func (r *Runner) printHint(t *pb.Transfer) {
	if r.Hint == nil || t.GetStatus() != pb.Transfer_COMPLETED {
		return
	}
	if hint := r.Hint(t); hint != "" {
		r.Hint = nil
		r.note("godwit: hint: " + hint)
	}
}

// printWarnings prints the warnings of a completed transfer, even with --quiet.
func (r *Runner) printWarnings(name string, t *pb.Transfer) {
	r.printHint(t)
	// This warning occurs every time for URLs that contain a timestamp. Suppress it with --quiet to avoid repeated cron emails.
	recurs := slices.ContainsFunc(t.GetWarnings(), func(w *pb.Error) bool { return w.GetCode() == string(errcode.NameCollision) })
	if recurs && r.Quiet.Quiet && !cli.IsTerminal(r.App.Stderr) {
		return
	}
	if t.GetStatus() == pb.Transfer_COMPLETED && len(t.GetWarnings()) > 0 {
		r.App.Warn(name + ": " + progress.WarningText(t.GetWarnings()))
	}
}

// printAnswerHint prints the command for viewing the server's response to an upload.
func (r *Runner) printAnswerHint(w io.Writer, t *pb.Transfer) {
	if n := t.GetResponse().GetBodyBytes(); n > 0 && t.GetDirection() == pb.Transfer_UPLOAD {
		fmt.Fprintf(w, "To view the response (%s): %s\n", cli.HumanBytes(n), r.command("cat", t.GetId()))
	}
}

// command formats a "godwit transfer" command. id is "" for all transfers.
func (r *Runner) command(verb, id string) string {
	if id == "" {
		return r.App.CommandLine("transfer", verb)
	}
	return r.App.CommandLine("transfer", verb, id)
}

// printID prints the ID of a transfer that the command does not wait for.
func (r *Runner) printID(t *pb.Transfer) error {
	return r.App.Print(t, func(w io.Writer) { fmt.Fprintln(w, cli.Printable(t.GetId())) })
}

func (r *Runner) finish(first, t *pb.Transfer, elapsed time.Duration) error {
	if err := TransferResult(t).Err; err != nil {
		if r.Quiet.ShowsText(r.App) {
			r.printAnswerHint(r.App.Stderr, t)
		}
		return r.explain(t, err)
	}
	r.printWarnings(progress.Name(t), t)
	return r.App.Print(t, func(w io.Writer) {
		if !r.Quiet.Quiet || r.Verbose {
			fmt.Fprintln(w, progress.Summary(first, t, elapsed))
			r.printAnswerHint(w, t)
		}
	})
}

// printNextSteps prints instructions for resuming after an interrupt.
func (r *Runner) printNextSteps(s *session.Session, t *pb.Transfer, err error, list ...*pb.Transfer) {
	if !cli.StoppedWaiting(err) || !r.Quiet.ShowsHints(r.App) {
		return
	}
	next := "The transfer is paused. To resume"
	if startsOver(t) {
		next = "The transfer is paused, but the server does not support resuming. To start over"
	} else if slices.ContainsFunc(list, startsOver) {
		next = "The transfers are paused; those that cannot resume will start over. To continue"
	}
	kept := s.InBackground().Transfers
	switch {
	case kept[t.GetId()]:
		fmt.Fprintf(r.App.Stderr, "The transfer continues in the background. To stop it: %s\n", r.command("pause", t.GetId()))
	case len(list) == 0 && t.GetStatus() == pb.Transfer_RUNNING && s.RunsElsewhere(t):
		fmt.Fprintln(r.App.Stderr, "The transfer continues in another command.")
	case s.Embedded() && unsafeToInterrupt(t):
		fmt.Fprintln(r.App.Stderr, "The request was interrupted and will not be retried. Check whether the server processed it.")
	case !s.Embedded() && t != nil && t.GetStatus() == pb.Transfer_STATUS_UNSPECIFIED: // t is still the request
		fmt.Fprintf(r.App.Stderr, "The server may not have received the transfer. To continue: %s\n", cli.SameCommand(r.App.Args))
	case !s.Embedded():
		fmt.Fprintf(r.App.Stderr, "The transfer is still running. To watch it: %s\n", r.command("watch", t.GetId()))
	case r.FromStdin && t.GetId() == "":
	case r.FromStdin:
		fmt.Fprintf(r.App.Stderr, "%s: %s\n", next, r.command("resume", t.GetId()))
	case r.PipedList:
		fmt.Fprintf(r.App.Stderr, "%s, pipe the same list to: %s\n", next, cli.SameCommand(r.App.Args))
	default:
		fmt.Fprintf(r.App.Stderr, "%s: %s\n", next, cli.SameCommand(r.App.Args))
	}
	if s.Embedded() && t.GetId() != "" && !kept[t.GetId()] {
		fmt.Fprintf(r.App.Stderr, "To cancel and delete the partial data: %s\n", r.command("cancel", t.GetId()))
	}
}
