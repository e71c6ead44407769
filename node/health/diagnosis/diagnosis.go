// Package diagnosis debounces health checks that compare a node's file roots or connectivity with those of other
// nodes. A new result is reported only after it has been stable for several checks.
package diagnosis

import (
	"context"
	"time"

	"godwit/internal/retry"
)

const (
	// A new diagnosis is reported only after it has been stable for minRounds checks and at least minTime. This gives
	// all nodes time to notice the start or end of a shared fault, and filters out most server restarts and
	// intermittent failures.
	minRounds  = 3
	minTime    = 5 * time.Second
	roundPause = 500 * time.Millisecond
	// followInterval is how often Follow checks if it gets no signal.
	followInterval = 10 * time.Second
)

// Error marks a failure as caused by this node, so that another node may succeed. It is wrapped in the failure's error
// chain.
type Error string

func (e Error) Error() string { return string(e) }

// Confirm calls judge repeatedly to find out whether the diagnosis has changed from current. It returns a new diagnosis
// only once that has been stable for long enough. It returns current as soon as judge reports it again, or if ctx is
// done.
func Confirm[V comparable](ctx context.Context, current V, judge func(context.Context) V) V {
	since := time.Now()
	next := judge(ctx)
	for rounds := 1; next != current && (rounds < minRounds || time.Since(since) < minTime); rounds++ {
		if retry.Sleep(ctx, roundPause) != nil {
			return current
		}
		if again := judge(ctx); again != next {
			next = again
			since = time.Now()
			rounds = 0
		}
	}
	return next
}

// Follow calls report with each confirmed change of diagnosis until ctx is done. It calls judge periodically, and after
// each signal on soon.
func Follow[V comparable](ctx context.Context, current V, soon <-chan struct{}, judge func(context.Context) V, report func(V)) {
	for {
		select {
		case <-soon:
		case <-time.After(followInterval):
		case <-ctx.Done():
			return
		}
		if next := Confirm(ctx, current, judge); next != current {
			current = next
			report(next)
		}
	}
}
