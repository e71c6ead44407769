package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"os/signal"
	"syscall"
)

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	err := run(ctx, os.Args[1:], os.Stdout, os.Stderr)
	stop()
	if errors.Is(err, flag.ErrHelp) {
		return
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "bench:", err)
		os.Exit(1)
	}
}

// run executes the program. It writes the report to stdout and progress to stderr.
func run(ctx context.Context, args []string, stdout, stderr io.Writer) error {
	o, err := parseOptions(args, stderr)
	if err != nil {
		return err
	}
	if o.serveDiscard {
		return serveDiscard(ctx)
	}
	if o.callAPI > 0 {
		return callAPI(ctx, os.Getenv("GODWIT_SERVER"), o.callAPI, os.Stdin)
	}
	s, err := newStage(ctx, o, stderr)
	defer s.close()
	if err != nil {
		return err
	}
	fmt.Fprintf(stdout, "Machine: %s.\n\nTools: %s.\n", describeMachine(), s.programs.versions(ctx))
	switch o.scenario {
	case "kill":
		return compareKills(ctx, o, s, stdout)
	case "read":
		return compareReads(ctx, o, s, stdout)
	case "scale-out":
		return measureScaleOut(ctx, o, s, stdout)
	case "week":
		return measureWeek(ctx, o, s, stdout)
	case "many":
		return measureMany(ctx, o, s, stdout)
	}
	if o.against != "" {
		return compareRelease(ctx, o, s, selectedRows(o.rows), stdout)
	}
	return compareSpeed(ctx, o, s, selectedRows(o.rows), stdout)
}
