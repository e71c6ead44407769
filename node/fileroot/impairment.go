package fileroot

import (
	"context"
	"slices"
	"time"

	"godwit/cluster/placement"
	"godwit/internal/panics"
	"godwit/internal/retry"
	clusterpb "godwit/protos/godwit/cluster/v1"
)

const (
	// confirmAfter is how long a new verdict must hold. By then all nodes have noticed the beginning or the end
	// of a fault that they share. Otherwise shards would move to the last node that notices its beginning.
	confirmAfter = 2*interval + time.Second
	// askAgainAfter is how often a node with a lasting fault compares itself with the others.
	askAgainAfter = 10 * time.Second
)

// Verdict is the impairment that follows from the roots of a node, if any, and its cause.
type Verdict struct {
	Impairment placement.Impairment
	Cause      string
}

// Severity returns how serious the faults of the roots are together; 0 if there is none.
func (w *Watcher) Severity() (sum uint32) {
	for _, r := range w.roots {
		sum += r.state.Load().severity()
	}
	return sum
}

// HoldsWork reports whether calls may hang in a root, or wait for one.
func (w *Watcher) HoldsWork() bool {
	return slices.ContainsFunc(w.roots, func(r *root) bool { return w.blocks(r.state.Load(), true) })
}

func (w *Watcher) worst() (worst fault) {
	for _, r := range w.roots {
		if f := r.state.Load().fault; f.condition > worst.condition {
			worst = f
		}
	}
	return worst
}

// judge compares the roots of this node with those of the others. It asks nobody if there is no fault.
func (w *Watcher) judge(ctx context.Context) Verdict {
	worst := w.worst()
	if worst.condition == usable {
		return Verdict{}
	}
	own := w.Severity()
	others := w.Ask(ctx, &clusterpb.Hello{})
	switch {
	case slices.ContainsFunc(others, func(res *clusterpb.HelloResult) bool { return res.GetRootSeverity() < own }):
		return Verdict{placement.NoRoot, worst.text}
	case worst.condition == readOnly:
		return Verdict{}
	case len(others) == 0:
		return Verdict{placement.NoRoot, worst.text}
	}
	return Verdict{placement.NoRootAnywhere, worst.text}
}

// Report calls report with the first verdict before it returns, and then with each change until ctx ends.
func (w *Watcher) Report(ctx context.Context, report func(Verdict)) {
	if len(w.roots) == 0 {
		return
	}
	var current Verdict
	adopt := func(v Verdict) {
		current = v
		w.sidelined.Store(v.Impairment == placement.NoRoot)
		report(v)
	}
	adopt(w.judge(ctx))
	panics.Go(ctx, func() {
		for w.pause(ctx) == nil {
			next := w.judge(ctx)
			for next != current && retry.Sleep(ctx, confirmAfter) == nil {
				again := w.judge(ctx)
				if again == next {
					adopt(next)
				}
				next = again
			}
		}
	})
}

// pause waits until the next verdict is due.
func (w *Watcher) pause(ctx context.Context) error {
	select {
	case <-w.judgeSoon:
	case <-time.After(askAgainAfter):
	case <-ctx.Done():
	}
	return ctx.Err()
}
