package groups

import (
	"context"
	"fmt"
	"io"
	"time"

	"github.com/spf13/cobra"

	"godwit/client"
	"godwit/cmd/godwit/internal/cli"
	"godwit/cmd/godwit/internal/progress"
	"godwit/cmd/godwit/internal/session"
	"godwit/cmd/godwit/internal/submit"
	pb "godwit/protos/godwit/v1"
	"godwit/transfer/request"
)

// completionWaitCommand holds the options of "completion wait".
type completionWaitCommand struct {
	a       *cli.App
	target  session.Target
	quiet   progress.Verbosity
	timeout time.Duration
}

func newCompletionWait(a *cli.App) *cobra.Command {
	c := &completionWaitCommand{a: a}
	cmd := &cobra.Command{
		Use:   "wait ID",
		Short: "Wait for a completion group and its task to finish",
		Long: `Wait until a completion group is done or has failed, then print its state.

The exit code is 0 if all members completed, 7 if a member failed or was canceled or the group failed,
and 10 if --timeout expired. Without --timeout or a service, the command exits with code 1 when the
remaining members run out of retries, unless they were created with --retry-for.`,
		Example: `  godwit completion wait release --timeout 2h
  godwit completion wait release -o json`,
		Args: cli.Arguments(1, 1),
		RunE: func(cmd *cobra.Command, args []string) error {
			ctx, cancel := cli.WithTimeout(cmd.Context(), c.timeout)
			defer cancel()
			return c.target.With(ctx, a, func(s *session.Session) error { return c.run(ctx, s, args[0]) })
		},
	}
	cmd.Flags().Var(cli.TimeoutValue(&c.timeout), "timeout", "stop waiting and exit with code 10 after this long, such as 10m; the group continues")
	c.target.Add(cmd)
	c.quiet.Add(cmd.Flags())
	a.AddOutput(cmd)
	return cmd
}

func (c *completionWaitCommand) run(ctx context.Context, s *session.Session, id string) error {
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	show := c.progress(ctx, s)
	var waiting error
	last, err := s.WaitCompletionGroup(ctx, id, func(g *pb.CompletionGroup) {
		show(g)
		// Do not give up early with --timeout or --server, because the user has then already chosen how long to wait.
		if c.timeout > 0 || !s.Embedded() {
			return
		}
		if waiting = onlyWaitingMembers(ctx, s, g); waiting != nil {
			stop()
		}
	})
	if waiting != nil {
		return waiting
	}
	if err != nil {
		if cli.StoppedWaiting(err) && c.quiet.NoProgress && !c.quiet.Quiet { // the progress output already shows this hint
			adviseEnabling(c.a, last)
		}
		c.printNextSteps(s, id, err)
		if last != nil {
			err = cli.StillRunning(err, "completion group", cli.SameCommand(c.a.Args))
		}
		return err
	}
	if err := printCompletion(c.a, last); err != nil {
		return err
	}
	if warning := last.GetAttention(); warning.GetField() == "members" && !c.a.Structured() {
		c.a.Warn(progress.ErrorText(warning))
	}
	failure := groupError(last)
	if failure == nil || c.a.Structured() {
		return failure
	}
	if next := retryOf(ctx, s, last); next != nil {
		fmt.Fprintf(c.a.Stderr, "The group was retried. To wait for the retry: %s\n", c.a.CommandLine("completion", "wait", next.GetId()))
	}
	return failure
}

// onlyWaitingMembers returns an error if there is no point in waiting for a group: every unfinished member would
// already have failed, were it not for the long default retry period of background jobs. A script that merely passed
// --detach would otherwise wait for two weeks.
func onlyWaitingMembers(ctx context.Context, s *session.Session, g *pb.CompletionGroup) error {
	m := g.GetMembers()
	open := m.GetTotal() - m.GetCompleted() - m.GetFailed() - m.GetCanceled()
	waiting := &pb.ListTransfersRequest{CompletionGroup: g.GetId(), NeedsAttention: true, Statuses: []pb.Transfer_Status{pb.Transfer_QUEUED}}
	for t, err := range s.List(ctx, waiting) {
		if err != nil {
			break // try again on the next poll
		}
		byDefault := t.GetRetryFor().AsDuration() == request.BackgroundRetryFor
		if byDefault && session.WouldHaveFailed(t) && g.GetStatus() != pb.CompletionGroup_OPEN {
			open--
			if open == 0 {
				return submit.TransferResult(t).Err
			}
		}
	}
	return nil
}

// progress returns a callback that prints a line to standard error whenever the group's status changes.
func (c *completionWaitCommand) progress(ctx context.Context, s *session.Session) func(*pb.CompletionGroup) {
	if c.quiet.Quiet || c.quiet.NoProgress {
		return func(*pb.CompletionGroup) {}
	}
	lastLine := ""
	return func(g *pb.CompletionGroup) {
		if lastLine == "" {
			adviseEnabling(c.a, g)
		}
		if client.CompletionEnded(g.GetStatus()) && cli.IsTerminal(c.a.Stdout) && cli.IsTerminal(c.a.Stderr) {
			return // the final result is printed next
		}
		if line := cli.JoinParts(progress.CompletionStatusLine(g), deliveryFailure(ctx, s, g.GetTask())); line != lastLine {
			lastLine = line
			fmt.Fprintf(c.a.Stderr, "%s: %s\n", cli.Printable(g.GetId()), line)
		}
	}
}

// adviseEnabling prints a hint that an open group must be enabled, unless that happens automatically.
func adviseEnabling(a *cli.App, g *pb.CompletionGroup) {
	if g.GetStatus() == pb.CompletionGroup_OPEN && g.GetParent() == "" && autoEnableText(g) == "" && !a.Structured() {
		fmt.Fprintln(a.Stderr, "The group accepts members until it is enabled: "+a.CommandLine("completion", "enable", g.GetId()))
	}
}

// deliveryFailure returns the error that caused a task to wait for a retry, or "".
func deliveryFailure(ctx context.Context, s *session.Session, summary *pb.TaskSummary) string {
	if summary.GetStatus() != pb.Task_PENDING || summary.GetAttempts() == 0 {
		return ""
	}
	t, _ := s.Task(ctx, summary.GetId()) // best effort; the reason is only informational
	return progress.ErrorText(t.GetError())
}

// groupError returns an error if the group or any of its members failed.
func groupError(g *pb.CompletionGroup) error {
	m := g.GetMembers()
	if bad := m.GetFailed() + m.GetCanceled(); bad > 0 {
		message := fmt.Sprintf("%d of %s failed or were canceled", bad, cli.Counted(int(m.GetTotal()), "member", "members"))
		if first := g.GetMemberError(); first != nil {
			message += ": " + first.GetMessage()
		}
		return &cli.Error{Code: cli.CodeSomeFailed, Message: message}
	}
	if g.GetStatus() != pb.CompletionGroup_FAILED {
		return nil
	}
	message := "completion group failed"
	if why := progress.ErrorText(g.GetError()); why != "" {
		return cli.WithoutCode(&cli.Error{Code: cli.CodeSomeFailed, Message: message + ": " + why})
	}
	return &cli.Error{Code: cli.CodeSomeFailed, Message: message}
}

// printNextSteps tells the user how to resume waiting after the command was interrupted.
func (c *completionWaitCommand) printNextSteps(s *session.Session, id string, err error) {
	if s.Embedded() || !cli.StoppedWaiting(err) || !c.quiet.ShowsHints(c.a) {
		return
	}
	again := c.a.CommandLine("completion", "wait", id)
	fmt.Fprintf(c.a.Stderr, "The group is still in progress. To wait for it: %s\n", again)
}

func printCompletion(a *cli.App, g *pb.CompletionGroup) error {
	return a.Print(g, func(w io.Writer) {
		fmt.Fprintf(w, "%s %s\n", cli.Printable(g.GetId()), progress.CompletionStatusLine(g))
	})
}
