// Command chaos runs godwit nodes under load, injects faults and verifies that godwit's guarantees
// hold:
//
//	go run ./chaos/cmd/chaos -duration 1h -seed 7
//	go run ./chaos/cmd/chaos -scenario kill -nodes 3 -store dir
//	go run ./chaos/cmd/chaos -simulate -seeds 30
//
// The exit code is 0 if all guarantees held, 1 if one was violated and 2 if the test could not run.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"godwit/chaos"
	"godwit/chaos/nodes"
)

func main() {
	chaos.ServeSimulation()
	code, err := run(os.Args[1:])
	if err != nil {
		fmt.Fprintln(os.Stderr, "chaos:", err)
	}
	os.Exit(code)
}

func run(args []string) (int, error) {
	var o chaos.MixOptions
	var batch chaos.SimulationOptions
	flags := flag.NewFlagSet("chaos", flag.ContinueOnError)
	name := flags.String("scenario", "mix", "which faults and what load, one of the list below")
	simulated := flags.Bool("simulate", false, "run the nodes in virtual time, where the seed chooses all settings that are not given")
	flags.IntVar(&batch.Seeds, "seeds", 1, "how many seeds are simulated, beginning with -seed")
	flags.IntVar(&batch.Repeat, "repeat", 1, "how often each seed is simulated")
	flags.StringVar(&o.Permanent, "permanent", "", "end with a fault that never heals: "+strings.Join(permanentKinds(), ", "))
	flags.StringVar(&o.Everywhere, "everywhere", "", "then give all nodes one of the faults broken.* for ten minutes")
	flags.BoolVar(&o.Secured, "secured", false, "give each node a certificate and an HTTP proxy")
	clocks := flags.Bool("clocks", false, "compile the simulation again so that nodes can have wrong clocks, which takes minutes the first time")
	loopback := flags.Bool("loopback", false, "run all nodes on loopback, as without root, where nothing can cut them off from each other")
	flags.DurationVar(&o.Duration, "duration", 0, "how long faults are made; then everything must end well (default 2m)")
	flags.IntVar(&o.Faults, "faults", 0, "stop after this many faults, if that is before -duration (default: no limit, or 100 for each simulated seed)")
	flags.DurationVar(&o.Pause, "pause", 0, "mean time between two faults (default 4s)")
	flags.Uint64Var(&o.Seed, "seed", 1, "seed of all decisions of the harness")
	flags.IntVar(&o.Nodes, "nodes", 0, "how many nodes; 0 is as many as the scenario needs")
	flags.StringVar(&o.Store, "store", "", "where state and results are: s3 (the default: versitygw, or in memory without it), memory (S3 in the harness), mixed (state in a folder, results in S3), postgres (state in PostgreSQL, results in S3) or dir")
	flags.BoolVar(&o.NearStore, "near-store", false, "let a state store in S3 respond at once instead of after 30 to 100 ms")
	flags.IntVar(&o.Transfers, "transfers", 0, "how many transfers are kept unfinished (default 24)")
	flags.Int64Var(&o.Size, "size", 0, "bytes of the greatest content (default 16 MiB)")
	flags.Int64Var(&o.Rate, "rate", 0, "bytes a second that an origin sends on one connection (default 2 MiB)")
	flags.StringVar(&o.Folder, "folder", "", "where nodes work and log; kept if it is given, or if a promise is broken")
	flags.Usage = func() {
		flags.PrintDefaults()
		for _, s := range chaos.Scenarios {
			fmt.Fprintf(flags.Output(), "%12s  %s\n", s.Name, s.About)
		}
	}
	if err := flags.Parse(args); err != nil {
		return 2, nil // the flag package already printed the error
	}
	var err error
	if o.Scenario, err = chaos.FindScenario(*name); err != nil {
		return 2, err
	}
	if err := checkFlags(flags, *simulated, o.Scenario); err != nil {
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
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGINT, syscall.SIGTERM)
	defer stop()
	var code int
	if *simulated {
		batch.Folder = o.Folder
		batch.Keep = kept
		batch.Seed = o.Seed
		batch.Mix = o
		code, err = simulate(ctx, batch, *clocks, flags)
	} else {
		code, err = mix(ctx, o)
	}
	if code == 0 && !kept {
		return 0, os.RemoveAll(o.Folder)
	}
	fmt.Fprintln(os.Stderr, "logs and the history are in", o.Folder)
	return code, err
}

// checkFlags rejects flag combinations that would have no effect.
func checkFlags(flags *flag.FlagSet, simulated bool, scenario chaos.Scenario) (err error) {
	if simulated && scenario.Upgrades() {
		return errors.New("upgrades need whole processes: leave out -simulate")
	}
	if simulated && scenario.Store == "postgres" {
		return errors.New("a database needs whole processes: leave out -simulate")
	}
	flags.Visit(func(f *flag.Flag) {
		switch {
		case f.Name == "store" && scenario.Store != "":
			err = errors.New("this scenario has its own store: leave out -store")
		case simulated && (f.Name == "store" || f.Name == "loopback"):
			err = fmt.Errorf("-%s needs whole processes: leave out -simulate", f.Name)
		case f.Name == "permanent" && !slices.Contains(permanentKinds(), f.Value.String()):
			err = fmt.Errorf("-permanent must be one of %s", strings.Join(permanentKinds(), ", "))
		case !simulated && (f.Name == "seeds" || f.Name == "repeat" || f.Name == "clocks"):
			err = fmt.Errorf("-%s needs -simulate", f.Name)
		}
	})
	return err
}

// permanentKinds lists the values of -permanent.
func permanentKinds() []string {
	kinds := []string{chaos.AnyPermanent}
	for _, n := range chaos.Nemeses {
		if n.Permanent {
			kinds = append(kinds, n.Kind)
		}
	}
	return kinds
}

// mix builds godwit and runs a chaos test with real processes.
func mix(ctx context.Context, o chaos.MixOptions) (int, error) {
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
