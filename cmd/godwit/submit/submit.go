// Package submit creates transfers and waits for them. A repeated command resumes the transfer that
// it created before, or finds that nothing is left to do.
package submit

import (
	"context"
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"godwit/client"
	"godwit/cmd/godwit/cli"
	"godwit/cmd/godwit/progress"
	"godwit/cmd/godwit/session"
	pb "godwit/protos/godwit/v1"
)

// Job has the flags and the logic of all commands that create transfers and wait for them.
type Job struct {
	App    *cli.App
	Target session.Target
	Quiet  progress.Verbosity
	// CustomID reports that the user chose the id. FromStdin reports that the source is standard
	// input, so a repeated command cannot resume the transfer.
	CustomID, FromStdin bool
	// OnlyNewer means that an existing file is kept if it is current, even without a record of its
	// download.
	OnlyNewer bool
	// AsksServers means that a completed download is compared with its source, even if that is on a server.
	AsksServers bool
	// ContinueFile makes a download resume from a file that another program has left at the
	// destination.
	ContinueFile bool
	// NoStart means that transfers are created and not started.
	NoStart bool
	// InOrder means that each transfer of a batch starts only when the previous one has ended.
	InOrder bool
	// Revise, if not nil, is called for each failed transfer of a batch after all transfers have
	// ended. If Revise changes the request and returns true, the transfer runs once more.
	Revise func(want *pb.Transfer, failed *pb.Error) bool
	// Hint, if not nil, returns a hint about a completed transfer, or "". Only the first is printed.
	Hint func(*pb.Transfer) string

	detach  bool
	timeout time.Duration
}

// Detached reports whether the command does not wait.
func (j *Job) Detached() bool { return j.detach }

// AddFlags adds the flags that say where the work runs, and how the command waits for it.
func (j *Job) AddFlags(cmd *cobra.Command) {
	fs := cmd.Flags()
	fs.BoolVar(&j.detach, "detach", false, "submit the work to --server and exit without waiting")
	fs.Var(cli.TimeoutValue(&j.timeout), "timeout", "stop waiting after this time, such as 10m, with exit code 10; run the command again to resume")
	j.Target.Add(cmd)
	j.Quiet.Add(fs)
	j.App.AddOutput(cmd)
}

// RunWithTimeout runs work for as long as the flags allow.
func (j *Job) RunWithTimeout(ctx context.Context, work func(context.Context) error) error {
	if j.detach && len(j.Target.Servers) == 0 {
		return cli.Usagef("--detach needs --server: without a server this process does the work")
	}
	ctx, cancel := cli.WithTimeout(ctx, j.timeout)
	defer cancel()
	return work(ctx)
}

// One runs a single transfer to its end.
func (j *Job) One(ctx context.Context, s *session.Session, want *pb.Transfer) error {
	q := acquirer{
		s:            s,
		note:         j.note,
		start:        !j.NoStart,
		detached:     j.detach,
		derivedID:    !j.CustomID,
		onlyNewer:    j.OnlyNewer,
		asksServers:  j.AsksServers,
		continueFile: j.ContinueFile,
	}
	started := time.Now()
	found, err := q.acquire(ctx, want)
	if err != nil {
		j.printNextSteps(s, want, err)
		return j.explain(want, err)
	}
	if secret := found.t.GetResolver().GetSecret(); secret != "" {
		fmt.Fprintf(j.App.Stderr, "The resolver's secret, shown here only: %s\n", secret)
	}
	if found.done {
		j.acknowledgeMoves(ctx, s, found.t)
		return j.alreadyDone(found)
	}
	if j.detach || j.NoStart {
		return j.printID(found.t)
	}
	d := progress.NewDisplay(j.App, j.Quiet, 1)
	last, err := followOne(ctx, s, found, d)
	d.Close()
	if err != nil {
		if cli.StoppedWaiting(err) {
			s.PauseAll(last)
		}
		j.printNextSteps(s, last, err)
		return err
	}
	if err := verifyKept(ctx, s, last, want); err != nil {
		return err
	}
	j.acknowledgeMoves(ctx, s, last)
	return j.finish(found.t, last, time.Since(started))
}

// note prints a line about a transfer that is not shown yet.
func (j *Job) note(line string) {
	if !j.Quiet.Quiet {
		fmt.Fprintln(j.App.Stderr, line)
	}
}

func (j *Job) alreadyDone(found acquired) error {
	t := found.t
	why := "already complete"
	if found.unchanged {
		why = "unchanged on the server"
	}
	if j.detach || j.NoStart {
		return j.printID(t)
	}
	j.printWarnings(progress.Name(t), t)
	return j.App.Print(t, func(w io.Writer) {
		if !j.Quiet.Quiet {
			fmt.Fprintf(w, "%s  %s\n", progress.ShortSummary(t), why)
			j.printAnswerHint(w, t)
		}
	})
}

func (j *Job) printHint(t *pb.Transfer) {
	if j.Hint == nil || t.GetStatus() != pb.Transfer_COMPLETED {
		return
	}
	if hint := j.Hint(t); hint != "" {
		j.Hint = nil
		j.note("godwit: hint: " + hint)
	}
}

// printWarnings prints the warnings of a completed transfer, even with --quiet.
func (j *Job) printWarnings(name string, t *pb.Transfer) {
	j.printHint(t)
	if t.GetStatus() == pb.Transfer_COMPLETED && len(t.GetWarnings()) > 0 {
		j.App.Warn(name + ": " + progress.WarningText(t.GetWarnings()))
	}
}

// printAnswerHint prints how to read the response to an upload.
func (j *Job) printAnswerHint(w io.Writer, t *pb.Transfer) {
	if n := t.GetResponse().GetBodyBytes(); n > 0 && t.GetDirection() == pb.Transfer_UPLOAD {
		fmt.Fprintf(w, "The response has %s: %s\n", cli.HumanBytes(n), cli.QuoteAll(j.command("cat", t.GetId())))
	}
}

// command returns a godwit transfer command with the server or data folder of this command.
func (j *Job) command(verb, id string) []string {
	words := append([]string{"godwit", "transfer", verb, id}, j.Target.Flags()...)
	return slices.DeleteFunc(words, func(word string) bool { return word == "" })
}

// printID prints the id of a transfer that the command does not wait for.
func (j *Job) printID(t *pb.Transfer) error {
	return j.App.Print(t, func(w io.Writer) { fmt.Fprintln(w, cli.Printable(t.GetId())) })
}

func (j *Job) finish(first, t *pb.Transfer, elapsed time.Duration) error {
	if err := client.ErrorOf(t); err != nil {
		if !j.Quiet.Quiet && j.App.Format == cli.Table {
			j.printAnswerHint(j.App.Stderr, t)
		}
		return j.explain(t, err)
	}
	j.printWarnings(progress.Name(t), t)
	return j.App.Print(t, func(w io.Writer) {
		if !j.Quiet.Quiet {
			fmt.Fprintln(w, progress.Summary(first, t, elapsed))
			j.printAnswerHint(w, t)
		}
	})
}

// printNextSteps prints how to continue after the command was interrupted. The transfer is nil for
// a batch.
func (j *Job) printNextSteps(s *session.Session, t *pb.Transfer, err error, batch ...*pb.Transfer) {
	if !cli.StoppedWaiting(err) || j.Quiet.Quiet || j.App.Format == cli.JSON {
		return
	}
	next := "The transfer is paused. To resume"
	if startsOver(t) {
		next = "The transfer is paused, and cannot resume with this server. To start over"
	} else if slices.ContainsFunc(batch, startsOver) {
		next = "The transfers are paused; those that cannot resume will start over. To continue"
	}
	switch {
	case s.Embedded() && interruptsUnrepeatable(t):
		fmt.Fprintln(j.App.Stderr, "The request was cut off, and the server may have processed it: check on the server. This command does not repeat it.")
	case !s.Embedded():
		fmt.Fprintf(j.App.Stderr, "The transfer continues. To watch it: %s\n", cli.QuoteAll(j.command("watch", t.GetId())))
	case j.FromStdin && t.GetId() == "":
	case j.FromStdin:
		fmt.Fprintf(j.App.Stderr, "%s: %s\n", next, cli.QuoteAll(j.command("resume", t.GetId())))
	default:
		fmt.Fprintf(j.App.Stderr, "%s: %s\n", next, cli.SameCommand(j.App.Args))
	}
	if s.Embedded() && t.GetId() != "" {
		fmt.Fprintf(j.App.Stderr, "To cancel and delete the partial data: %s\n", cli.QuoteAll(j.command("cancel", t.GetId())))
	}
}
