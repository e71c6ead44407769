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

// Diagnosis describes whether and why a node is degraded by problems with its file roots.
type Diagnosis struct {
	Impairment placement.Impairment
	Cause      string
}

// Severity returns a score for the faults of this node's file roots, for comparison with another node whose roots are
// listed in theirs. Only roots that both nodes have are counted; otherwise a rolling restart that adds or removes a
// read-only root would mark the nodes that have it as degraded (TestRootThatOthersLackMovesNoShard).
func (w *Watcher) Severity(theirs []string) (sum uint32) {
	for _, r := range w.roots {
		isSame := func(path string) bool { return filepath.Clean(path) == r.path }
		if slices.ContainsFunc(theirs, isSame) {
			sum += r.state.Load().severity()
		}
	}
	return sum
}

// HoldsWork reports whether any file root has a fault that makes file operations wait until it recovers.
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

// judge decides whether this node is degraded by a faulty file root. If there is a fault, it asks the other nodes
// whether their roots are healthier.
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

// Report calls report with the initial diagnosis before it returns, and then with each change until ctx is done.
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
