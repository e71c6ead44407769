// Package probe checks whether a state store or backend provides the guarantees that godwit relies on.
package probe

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"strings"
	"sync"
	"time"

	"godwit/storage"
)

// Prefix is the state store folder for temporary probe records, which are not part of the state.
const Prefix = "probe"

// ClockSkewer is a store that can read its server's clock.
type ClockSkewer interface {
	// ClockSkew returns the server's time minus the local time.
	ClockSkew(ctx context.Context) (time.Duration, error)
}

// Outcome is the result of a single check.
type Outcome string

// Check outcomes. A store is safe only if no check results in Fail or Unknown.
const (
	Pass Outcome = "pass"
	// Warn means that the store has a limitation that godwit can work around.
	Warn Outcome = "warn"
	// Fail means that the store violates a guarantee.
	Fail Outcome = "fail"
	// Unknown means that a request to the store failed, so the result is unknown.
	Unknown Outcome = "unknown"
)

// Check is a named check and its result.
type Check struct {
	Name    string
	Outcome Outcome
	// Detail is a user-facing description of the result.
	Detail string
	// Err is the store's error if the outcome is Unknown.
	Err error
}

// Report is the result of a probe.
type Report struct {
	Checks []Check
	// Safe reports whether all tested guarantees hold. An unsafe store must not be used for records.
	Safe bool
}

// Iteration counts for the full probe, and the number of concurrent writers in a race.
const (
	fullRounds, fullReads = 20, 200
	racers                = 32
)

// cleanupTimeout is the timeout for cleaning up after a probe.
const cleanupTimeout = 30 * time.Second

// Clock skew thresholds. S3 signatures fail at 15 minutes.
const (
	skewWarn = 5 * time.Minute
	skewFail = 15 * time.Minute
)

// Records tests whether a store provides the guarantees of [storage.RecordStore] that ownership depends on,
// because many stores accept a condition and ignore it. It writes under "<prefix>/probe-…" and
// removes those records afterwards. It takes a few thousand requests; [RecordsQuick] takes about 170,
// in six round trips.
func Records(ctx context.Context, rs storage.RecordStore, prefix string) Report {
	return probeRecords(ctx, rs, prefix, fullRounds, fullReads)
}

// RecordsQuick is like [Records] with one round of each check, for use at startup.
func RecordsQuick(ctx context.Context, rs storage.RecordStore, prefix string) Report {
	return probeRecords(ctx, rs, prefix, 1, 1)
}

func probeRecords(ctx context.Context, rs storage.RecordStore, prefix string, rounds, reads int) Report {
	p := &recordProbe{store: rs, folder: strings.Trim(prefix, "/") + "/probe-" + rand.Text()}
	p.folder = strings.TrimPrefix(p.folder, "/")
	defer p.cleanup(ctx)
	checks := []struct {
		name   string
		rounds int
		run    func(context.Context) finding
	}{
		{"create twice", rounds, p.createTwice},
		{"create race", rounds, p.createRace},
		{"swap race", rounds, p.swapRace},
		{"stale swap", rounds, p.staleSwap},
		{"swap of a missing key", rounds, p.missingSwap},
		{"read after write", reads, p.readAfterWrite},
		{"conditional delete", 1, p.staleDelete},
		{"clock", 1, p.clock},
	}
	findings := make([]finding, len(checks))
	var all sync.WaitGroup
	for i, check := range checks {
		all.Go(func() { findings[i] = repeat(ctx, check.rounds, check.run) })
	}
	all.Wait()
	report := Report{Safe: true}
	for i, check := range checks {
		report.add(check.name, findings[i])
	}
	return report
}

// finding is the outcome of one check.
type finding struct {
	outcome Outcome
	detail  string
	err     error
}

func passed(format string, args ...any) finding {
	return finding{outcome: Pass, detail: fmt.Sprintf(format, args...)}
}

func failed(format string, args ...any) finding {
	return finding{outcome: Fail, detail: fmt.Sprintf(format, args...)}
}

func warned(format string, args ...any) finding {
	return finding{outcome: Warn, detail: fmt.Sprintf(format, args...)}
}

// unknown returns the result for a check whose request failed. The outcome is Unknown, except that errFalseRejection
// counts as a failure, because retrying later would not help.
func unknown(err error) finding {
	if errors.Is(err, errFalseRejection) {
		return failed("%v", errFalseRejection)
	}
	detail := err.Error()
	if cause, ok := errors.AsType[*storage.Error](err); ok {
		detail = cause.Error()
	}
	return finding{Unknown, detail, err}
}

// repeat runs a check up to rounds times, stopping at the first result that does not pass.
func repeat(ctx context.Context, rounds int, run func(context.Context) finding) finding {
	var f finding
	for range rounds {
		if f = run(ctx); f.outcome != Pass {
			return f
		}
	}
	if rounds > 1 {
		f.detail += fmt.Sprintf(", %d times", rounds)
	}
	return f
}

func (r *Report) add(name string, f finding) {
	r.Checks = append(r.Checks, Check{Name: name, Outcome: f.outcome, Detail: f.detail, Err: f.err})
	if f.outcome == Fail || f.outcome == Unknown {
		r.Safe = false
	}
}
