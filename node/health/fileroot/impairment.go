package fileroot

import (
	"context"
	"path/filepath"
	"slices"

	"godwit/cluster/placement"
	"godwit/internal/panics"
	"godwit/node/health/diagnosis"
	clusterpb "godwit/protos/godwit/cluster/v1"
)

// Diagnosis is the impairment that follows from the roots of a node, if any, and its cause.
type Diagnosis struct {
	Impairment placement.Impairment
	Cause      string
}

// Severity returns how serious the faults are of the roots that another node has too; 0 if there is none. Other
// roots do not count, or a rolling restart that adds or removes a read-only root would impair the nodes that have it
// (TestRootThatOthersLackMovesNoShard).
func (w *Watcher) Severity(theirs []string) (sum uint32) {
	for _, r := range w.roots {
		isSame := func(path string) bool { return filepath.Clean(path) == r.path }
		if slices.ContainsFunc(theirs, isSame) {
			sum += r.state.Load().severity()
		}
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
func (w *Watcher) judge(ctx context.Context) Diagnosis {
	worst := w.worst()
	if worst.condition == usable {
		return Diagnosis{}
	}
	hello := &clusterpb.Hello{}
	for _, r := range w.roots {
		hello.Roots = append(hello.Roots, r.path)
	}
	isBetterOff := func(res *clusterpb.HelloResult) bool {
		return len(res.GetRoots()) > 0 && res.GetRootSeverity() < w.Severity(res.GetRoots())
	}
	others := w.AskEach(ctx, w.Members(), hello)
	others = slices.DeleteFunc(others, func(res *clusterpb.HelloResult) bool { return res == nil })
	switch {
	case slices.ContainsFunc(others, isBetterOff):
		return Diagnosis{placement.NoRoot, worst.text}
	case worst.condition == readOnly:
		return Diagnosis{}
	case len(others) == 0:
		return Diagnosis{placement.NoRoot, worst.text}
	}
	return Diagnosis{placement.NoRootAnywhere, worst.text}
}

// Report calls report with the first verdict before it returns, and then with each change until ctx ends.
func (w *Watcher) Report(ctx context.Context, report func(Diagnosis)) {
	if len(w.roots) == 0 {
		return
	}
	adopt := func(v Diagnosis) {
		w.sidelined.Store(v.Impairment == placement.NoRoot)
		report(v)
	}
	first := w.judge(ctx)
	adopt(first)
	panics.Go(ctx, func() { diagnosis.Follow(ctx, first, w.judgeSoon, w.judge, adopt) })
}
