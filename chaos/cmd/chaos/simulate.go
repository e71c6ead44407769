package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"slices"
	"strings"

	"godwit/chaos"
	"godwit/chaos/nodes"
)

// shownViolations is the maximum number of violations printed for a failed run.
const shownViolations = 3

// simulate runs chaos tests in virtual time.
func simulate(ctx context.Context, opts chaos.SimulationOptions, clocks bool, flags *flag.FlagSet) (int, error) {
	if clocks {
		var err error
		if opts.Program, err = nodes.BuildWithClocks(ctx, opts.Folder, "godwit/chaos/cmd/chaos"); err != nil {
			return 2, err
		}
	}
	var given strings.Builder
	flags.Visit(func(f *flag.Flag) {
		if !slices.Contains([]string{"simulate", "seed", "seeds", "repeat", "folder"}, f.Name) {
			fmt.Fprintf(&given, " -%s=%s", f.Name, f.Value)
		}
	})
	failed := false
	opts.Ended = func(run chaos.SimulatedRun) {
		all := run.Violations()
		if len(all) == 0 {
			return
		}
		failed = true
		fmt.Fprintf(os.Stderr, "seed %d FAILED; its history and logs are in %s\n", run.Seed, run.Folder)
		for _, v := range all[:min(len(all), shownViolations)] {
			fmt.Fprintf(os.Stderr, "  %.600s\n", v)
		}
		fmt.Fprintf(os.Stderr, "  to repeat it: go run ./chaos/cmd/chaos -simulate -seed %d -repeat 10%s\n", run.Seed, &given)
	}
	r, err := chaos.Simulate(ctx, opts)
	fmt.Print(r.String())
	switch {
	case err != nil:
		return 2, err
	case failed:
		return 1, errors.New("promises were broken")
	case len(r.Missed()) > 0:
		return 1, errors.New(strings.Join(r.Missed(), "\n"))
	}
	return 0, nil
}
