package admin

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"godwit/cmd/godwit/internal/cli"
	"godwit/cmd/godwit/internal/progress"
	"godwit/cmd/godwit/internal/session"
	pb "godwit/protos/godwit/v1"
)

const (
	// maxNamed is the maximum number of non-resumable jobs listed in the drain progress.
	maxNamed = 10
	// remainingTimeout limits each request for a node's remaining jobs. The last request is sent after --timeout
	// expires.
	remainingTimeout = 2 * time.Second
)

// drainCommand holds the state of the "node drain" command.
type drainCommand struct {
	a       *cli.App
	target  session.Target
	quiet   progress.Verbosity
	timeout time.Duration
}

func newNodeDrain(a *cli.App) *cobra.Command {
	d := &drainCommand{a: a}
	cmd := &cobra.Command{
		Use:   "drain NAME",
		Short: "Move all jobs off a node and wait until it is idle",
		Long: `Move all shards and transfers from a node to other nodes, and wait until none remain. You can
then stop the node without delaying any transfer. The node accepts no jobs and reports itself as not
ready until you run 'godwit node uncordon NAME'.

Anything that cannot be resumed, such as a POST upload, a download without range support or a
script, is allowed to finish first. This command lists them so that you can cancel them if needed.

If you interrupt this command, the drain continues.`,
		Example: `  godwit node drain n1 --server http://10.0.0.2:7480,http://10.0.0.3:7480
  godwit node drain n1 --timeout 5m -o json`,
		Args: cli.Arguments(1, 1),
		RunE: func(cmd *cobra.Command, args []string) error {
			ctx, cancel := cli.WithTimeout(cmd.Context(), d.timeout)
			defer cancel()
			return d.target.WithCluster(ctx, a, func(s *session.Session) error { return d.run(ctx, s, args[0]) })
		},
	}
	cmd.Flags().Var(cli.TimeoutValue(&d.timeout), "timeout", "stop waiting and exit with code 10 after this long, such as 10m; the drain continues")
	d.target.AddServers(cmd)
	d.quiet.Add(cmd.Flags())
	a.AddOutput(cmd)
	return cmd
}

func (d *drainCommand) run(ctx context.Context, s *session.Session, name string) error {
	progress := d.a.Stderr
	if d.quiet.Quiet || d.quiet.NoProgress {
		progress = io.Discard
	}
	drained, begun, err := followDrain(ctx, s, name, progress)
	if err != nil {
		if begun {
			d.printNextSteps(name, err)
		}
		return err
	}
	return printNode(d.a, drained)
}

// drainer is the subset of the client needed to drain a node.
type drainer interface {
	Node(ctx context.Context, name string) (*pb.Node, error)
	Drain(ctx context.Context, name string) (*pb.Node, error)
}

// followDrain drains a node and periodically prints how many shards and jobs it has left. begun reports whether the
// drain request was sent, in which case the drain may be in progress even if there is an error.
func followDrain(ctx context.Context, c drainer, name string, out io.Writer) (drained *pb.Node, begun bool, err error) {
	before, err := c.Node(ctx, name)
	if err != nil {
		return nil, false, err
	}
	fmt.Fprintf(out, "%s: draining (%s)\n", cli.Printable(name), nodeLoad(before))
	done := make(chan struct{})
	go func() {
		defer close(done)
		drained, err = c.Drain(ctx, name)
	}()
	ticker := time.NewTicker(progress.LineInterval)
	defer ticker.Stop()
	for {
		select {
		case <-done:
			if errors.Is(context.Cause(ctx), cli.ErrTimedOut) {
				printRemaining(context.WithoutCancel(ctx), c, name, out)
			}
			return drained, true, err
		case <-ticker.C:
			printRemaining(ctx, c, name, out)
		}
	}
}

// printRemaining prints a node's remaining shards and jobs. Errors are ignored because the drain itself reports them.
func printRemaining(ctx context.Context, c drainer, name string, out io.Writer) {
	ctx, cancel := context.WithTimeout(ctx, remainingTimeout)
	defer cancel()
	now, err := c.Node(ctx, name)
	if err != nil {
		return
	}
	fmt.Fprintf(out, "%s: %s, %s left\n", cli.Printable(name), nodeStateText(now), nodeLoad(now))
	if work := now.GetFinishing(); len(work) > 0 {
		named := strings.Join(work[:min(len(work), maxNamed)], ", ")
		if len(work) > maxNamed {
			named += fmt.Sprintf(" and %d more", len(work)-maxNamed)
		}
		fmt.Fprintf(out, "  waiting for non-resumable jobs: %s\n", cli.Printable(named))
	}
}

// printNextSteps tells the user how to wait for or cancel the drain after the command was interrupted.
func (d *drainCommand) printNextSteps(name string, err error) {
	if !cli.StoppedWaiting(err) || !d.quiet.ShowsHints(d.a) {
		return
	}
	fmt.Fprintf(d.a.Stderr, "The drain is still in progress. To wait for it: %s\n  To cancel it: %s\n",
		d.a.CommandLine("node", "drain", name), d.a.CommandLine("node", "uncordon", name))
}
