// Command chaos runs godwit nodes under a load of transfers, injects faults, and checks the outcome
// against the promises to users:
//
//	go run ./chaos/cmd/chaos -duration 1h -seed 7
//	go run ./chaos/cmd/chaos -scenario kill -nodes 3 -store dir
//
// It exits with 0 when every promise held, 1 when one was broken, and 2 when it could not run.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"path/filepath"
	"syscall"
	"time"

	"godwit/chaos"
	"godwit/chaos/nodes"
)

func main() {
	code, err := run(os.Args[1:])
	if err != nil {
		fmt.Fprintln(os.Stderr, "chaos:", err)
	}
	os.Exit(code)
}

func run(args []string) (int, error) {
	var o chaos.MixOptions
	flags := flag.NewFlagSet("chaos", flag.ContinueOnError)
	name := flags.String("scenario", "mix", "which faults and what load, one of the list below")
	loopback := flags.Bool("loopback", false, "run all nodes on loopback, as without root, where nothing can cut them off from each other")
	flags.DurationVar(&o.Duration, "duration", 2*time.Minute, "how long faults are made; then everything must end well")
	flags.IntVar(&o.Faults, "faults", 0, "stop after this many faults, if that is before -duration; 0 is no limit")
	flags.DurationVar(&o.Pause, "pause", 4*time.Second, "mean time between two faults")
	flags.Uint64Var(&o.Seed, "seed", 1, "seed of all decisions of the harness")
	flags.IntVar(&o.Nodes, "nodes", 0, "how many nodes; 0 is as many as the scenario needs")
	flags.StringVar(&o.Store, "store", "s3", "where state and results are: s3 (versitygw, or in memory without it), memory (S3 in the harness), mixed (state in a folder, results in S3) or dir")
	flags.BoolVar(&o.NearStore, "near-store", false, "let a state store in S3 respond at once instead of after 30 to 100 ms")
	flags.IntVar(&o.Transfers, "transfers", 24, "how many transfers are kept unfinished")
	flags.Int64Var(&o.Size, "size", 16<<20, "bytes of the greatest content")
	flags.Int64Var(&o.Rate, "rate", 2<<20, "bytes a second that an origin sends on one connection")
	flags.StringVar(&o.Folder, "folder", "", "where nodes work and log; kept if it is given, or if a promise is broken")
	flags.Usage = func() {
		flags.PrintDefaults()
		for _, s := range chaos.Scenarios {
			fmt.Fprintf(flags.Output(), "%12s  %s\n", s.Name, s.About)
		}
	}
	if err := flags.Parse(args); err != nil {
		return 2, nil // it was told already
	}
	var err error
	if o.Scenario, err = chaos.FindScenario(*name); err != nil {
		return 2, err
	}
	if *loopback {
		o.Driver = nodes.Loopback{}
	}
	kept := o.Folder != ""
	if !kept {
		o.Folder, err = os.MkdirTemp("", "godwit-chaos-")
	} else if o.Folder, err = filepath.Abs(o.Folder); err == nil {
		err = os.MkdirAll(o.Folder, 0o700)
	}
	if err != nil {
		return 2, err
	}
	code, err := mix(o)
	if code == 0 && !kept {
		return 0, os.RemoveAll(o.Folder)
	}
	fmt.Fprintln(os.Stderr, "logs and the history are in", o.Folder)
	return code, err
}

// mix builds godwit and runs it.
func mix(o chaos.MixOptions) (int, error) {
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGINT, syscall.SIGTERM)
	defer stop()
	var err error
	if o.Binary, err = nodes.Build(ctx, o.Folder); err != nil {
		return 2, err
	}
	if o.Scenario.Upgrades() {
		if o.OldBinary, err = nodes.BuildCommit(ctx, o.Folder, nodes.LastRelease); err != nil {
			return 2, err
		}
	}
	began := time.Now()
	o.Logf = func(format string, args ...any) {
		fmt.Fprintf(os.Stderr, "%7.1f s  %s\n", time.Since(began).Seconds(), fmt.Sprintf(format, args...))
	}
	r, err := chaos.RunMix(ctx, o)
	if err != nil {
		return 2, err
	}
	fmt.Print(r.String())
	if len(r.Violations()) > 0 {
		return 1, errors.New("promises were broken")
	}
	return 0, nil
}
