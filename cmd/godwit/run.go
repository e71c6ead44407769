package main

import (
	"context"
	"io"
	"os"
	"os/signal"
	"syscall"

	"godwit/client"
	"godwit/cmd/godwit/cli"
	"godwit/cmd/godwit/create"
)

// run is the whole program: it returns the exit code.
func run(ctx context.Context, args []string, stdin io.Reader, stdout, stderr io.Writer) int {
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
	ctx, stop := untilSignal(ctx)
	defer stop()
	root := newRoot(a)
	root.SetArgs(create.JoinDigest(args))
	if traceparent, ok := a.Lookup("TRACEPARENT"); ok {
		ctx = client.WithTraceparent(ctx, traceparent)
	}
	cmd, err := root.ExecuteContextC(ctx)
	if err != nil && a.Command == nil { // the flags are valid, but one may have taken an argument for its value
		if misread := a.CheckLookalikes(cmd, true); misread != nil {
			err = cli.WithAdvice(misread, "Usage: "+cmd.UseLine())
		}
	}
	return a.ReportError(err)
}

// untilSignal ends the context at the first SIGINT or SIGTERM, and the process
// at the second.
func untilSignal(parent context.Context) (context.Context, func()) {
	ctx, cancel := context.WithCancelCause(parent)
	signals := make(chan os.Signal, 2)
	done := make(chan struct{})
	signal.Notify(signals, os.Interrupt, syscall.SIGTERM)
	go func() {
		for first := true; ; first = false {
			select {
			case <-signals:
				if !first {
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
