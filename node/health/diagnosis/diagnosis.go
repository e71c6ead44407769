// Package diagnosis debounces health checks that compare a node's file roots or connectivity with those of other
// nodes. A new result is reported only after it has been stable for several checks.
package diagnosis

import (
	"context"
	"time"

	"godwit/internal/retry"
)

const (
	// A new diagnosis must hold for minRounds comparisons and for minTime. By then all nodes have noticed the beginning
	// or the end of a fault that they share. A server that restarts or fails at random hardly ever passes.
	minRounds  = 3
	minTime    = 5 * time.Second
	roundPause = 500 * time.Millisecond
	// followInterval is how often Follow compares without a signal.
	followInterval = 10 * time.Second
)

// Error is among the causes of a failure that is the fault of this node, so that another node may succeed.
type Error string

func (e Error) Error() string { return string(e) }

// Confirm calls judge until it returns current, or has returned another diagnosis for long enough, and returns
// that diagnosis. If ctx ends, it returns current.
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

// Follow calls report with each confirmed change of a diagnosis until ctx ends. It judges regularly, and after each
// signal on soon.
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
