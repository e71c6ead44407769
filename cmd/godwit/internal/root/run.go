package root

import (
	"context"
	"io"
	"os"
	"os/signal"
	"slices"
	"syscall"

	"github.com/spf13/cobra"

	"godwit/client"
	"godwit/cmd/godwit/internal/cli"
	"godwit/cmd/godwit/internal/create"
)

// Run runs the program with the given arguments and streams, and returns the exit code.
func Run(ctx context.Context, args []string, stdin io.Reader, stdout, stderr io.Writer) int {
	cli.SilenceLibraries()
	a := &cli.App{
		Stdin:   stdin,
		Stdout:  stdout,
		Stderr:  stderr,
		Lookup:  os.LookupEnv,
		Args:    args,
		Version: thisBuild().Version,
	}
	if err := cli.RefuseSignatures(args); err != nil {
		return a.ReportError(err)
	}
	root := New(a)
	ctx, stop := untilSignal(ctx, !runsService(root, args))
	defer stop()
	root.SetArgs(create.JoinDigest(args))
	if traceparent, ok := a.Lookup("TRACEPARENT"); ok {
		ctx = client.WithTraceparent(ctx, traceparent)
	}
	cmd, err := root.ExecuteContextC(ctx)
	if err != nil && a.Command == nil { // the flags parsed, but one may have consumed an argument as its value
		if misread := a.CheckLookalikes(cmd, true); misread != nil {
			err = cli.WithAdvice(misread, "Usage: "+cmd.UseLine())
		}
	}
	return a.ReportError(err)
}

// runsService reports whether a command line starts a service, for which SIGHUP is a request to reload.
func runsService(root *cobra.Command, args []string) bool {
	cmd, _, err := root.Find(args)
	return err == nil && slices.Contains([]string{"serve", "demo"}, cmd.Name())
}

// untilSignal returns a context that is canceled on the first SIGINT or SIGTERM. A second signal exits the process. If
// hangup is set, SIGHUP also cancels the context unless it is ignored, as under nohup. SIGHUP never forces an exit,
// because a closing terminal may send it twice.
func untilSignal(parent context.Context, hangup bool) (context.Context, func()) {
	ctx, cancel := context.WithCancelCause(parent)
	signals := make(chan os.Signal, 2)
	done := make(chan struct{})
	signal.Notify(signals, os.Interrupt, syscall.SIGTERM)
	if hangup && !signal.Ignored(syscall.SIGHUP) {
		signal.Notify(signals, syscall.SIGHUP)
	}
	go func() {
		for first := true; ; first = false {
			select {
			case received := <-signals:
				if !first && received != syscall.SIGHUP {
					os.Exit(cli.ExitOf(cli.CodeInterrupted))
				}
				cancel(cli.ErrInterrupted)
			case <-done:
				return
			}
		}
	}()
	return ctx, func() {
		signal.Stop(signals)
		close(done)
		cancel(nil)
	}
}
