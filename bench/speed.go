package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"syscall"
)

// compareSpeed runs the selected benchmarks and writes each one's table as soon as it finishes.
func compareSpeed(ctx context.Context, o options, s *stage, selected []row, w io.Writer) error {
	var failures error
	for _, r := range selected {
		var entrants []*entrant
		for _, t := range r.tools {
			if wants(o.tools, t.name, false) {
				entrants = append(entrants, &entrant{tool: t, programs: s.programs, mustPass: t.isGodwit()})
			}
		}
		source, err := r.run(ctx, o, s, entrants)
		if err != nil {
			return fmt.Errorf("row %s: %w", r.name, err)
		}
		if r.figures != nil {
			r.reportFigures(w, o.scale, entrants)
		} else {
			r.report(w, source, entrants)
		}
		failures = errors.Join(failures, r.checkTarget(o.scale, entrants))
	}
	var own syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &own); err != nil {
		return fmt.Errorf("ask for our own memory: %w", err)
	}
	fmt.Fprintf(w, "\nPeaks of %d MiB and less cannot be told apart.\n", own.Maxrss>>10)
	return failures
}

// entrant is a tool taking part in a benchmark, with its measurements.
type entrant struct {
	tool
	programs programs
	// mustPass makes the benchmark fail if this tool fails.
	mustPass bool
	samples  []sample
	// err is set if the tool could not start, failed or produced a wrong result. Its remaining rounds are then skipped.
	err error
}

// checkTarget returns the errors of all entrants with mustPass set. Missing programs and skipped benchmarks are not
// errors.
func (r row) checkTarget(scale float64, entrants []*entrant) error {
	var failures error
	for _, e := range entrants {
		err := cmp.Or(e.err, checkFigures(medianFigures(e.samples), scale))
		if e.mustPass && err != nil && !errors.Is(err, errNotInstalled) && !errors.Is(err, errSkipped) {
			failures = errors.Join(failures, fmt.Errorf("row %s: %s: %w", r.name, e.name, err))
		}
	}
	return failures
}

// run measures each tool once per round and returns the source tree. The order is rotated each round, so that no tool
// always runs after the same one.
func (r row) run(ctx context.Context, o options, parent *stage, entrants []*entrant) (tree, error) {
	if len(entrants) == 0 {
		return tree{}, nil
	}
	s := parent.sub(r.name)
	defer s.close()
	work, err := r.prepare(ctx, s, o.scale)
	if err != nil && !errors.Is(err, errNotInstalled) && !errors.Is(err, errSkipped) {
		return tree{}, err
	}
	work.shared = parent.files
	for _, e := range entrants {
		e.err = errors.Join(err, e.programs.require(e.needs...))
	}
	for round := range o.rounds {
		for i := range entrants {
			e := entrants[(i+round)%len(entrants)]
			if e.err != nil {
				continue
			}
			took, err := r.once(ctx, o, e, work)
			if o.warmup && err == nil {
				took, err = r.once(ctx, o, e, work)
			}
			if ctx.Err() != nil {
				return tree{}, context.Cause(ctx)
			}
			s.progress(r.name, round, e.name, took, err)
			e.err = err
			if err == nil {
				e.samples = append(e.samples, took)
			}
		}
	}
	return work.source, nil
}

// prepare creates the benchmark's source files and starts its servers.
func (r row) prepare(ctx context.Context, s *stage, scale float64) (work workload, err error) {
	source := filepath.Join(s.files, "source")
	result := filepath.Join(s.files, "result")
	work.state = filepath.Join(s.files, "state")
	work.cert = s.cert.certFile
	if work.self, err = os.Executable(); err != nil {
		return work, err
	}
	if err := errors.Join(makeEmpty(source), makeEmpty(result), r.files(ctx, source, scale)); err != nil {
		return work, fmt.Errorf("make test files: %w", err)
	}
	if work.source, err = readTree(source); err != nil {
		return work, err
	}
	if work.from, err = r.from(ctx, s, source); err != nil {
		return work, err
	}
	if work.to, err = r.to(ctx, s, result); err != nil {
		return work, err
	}
	work.lists, err = makeLists(s.files, work)
	return work, err
}

// once measures a single run of a tool, starting from an empty destination and state folder.
func (r row) once(ctx context.Context, o options, e *entrant, work workload) (sample, error) {
	if err := work.reset(); err != nil {
		return sample{}, err
	}
	if r.figures != nil {
		ctx, cancel := context.WithTimeout(ctx, longRows*o.timeout)
		defer cancel()
		figures, err := r.figures(ctx, e.programs, work, o.scale)
		return sample{figures: figures}, err
	}
	if r.direct != nil {
		ctx, cancel := context.WithTimeout(ctx, o.timeout)
		defer cancel()
		return r.direct(ctx, e.programs, work, o.scale)
	}
	c := command{argv: e.command(e.programs, work), env: environment(work), dir: work.state}
	took, err := r.measure(ctx, o, c, work)
	if r.unchanged && err == nil {
		return r.measure(ctx, o, c, work)
	}
	return took, err
}

// measure runs a command and checks its result. Dirty pages of earlier runs are flushed first.
func (r row) measure(ctx context.Context, o options, c command, work workload) (sample, error) {
	o.flush()
	ctx, cancel := context.WithTimeout(ctx, o.timeout)
	defer cancel()
	start, err := r.gauge.count(work)
	if err != nil {
		return sample{}, err
	}
	took, err := work.measure(ctx, c)
	if err != nil {
		return sample{}, err
	}
	end, err := r.gauge.count(work)
	if err != nil {
		return sample{}, err
	}
	took.counted = end - start
	if err := work.to.check(ctx, work.source); err != nil {
		return sample{}, fmt.Errorf("wrong result: %w", err)
	}
	return took, nil
}

// measure runs a command until it exits or the destination reports that the result is complete.
func (work workload) measure(ctx context.Context, c command) (sample, error) {
	if work.to.await == nil {
		return measure(ctx, c)
	}
	return measureUntil(ctx, c, func(ctx context.Context) error { return work.to.await(ctx, work.source) })
}
