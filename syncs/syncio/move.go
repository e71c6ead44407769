package syncio

import (
	"context"

	"godwit/storage/backend"
	"godwit/storage/filemove"
	"godwit/syncs/filetree"
	"godwit/syncs/plan"
)

// move is the [policy] for a sync that removes its source files. It extends [deliverer] with the steps that remove a
// source file: [sourceRemover] and [renamer]. TestOnlyAMoveTakesSources checks that no other code uses them.
type move struct{ deliverer }

func (move) listOptions(x *filetree.Tree) backend.ListOptions {
	opts := x.ListOptions()
	// List sequentially. Listing key ranges in parallel takes more billable requests, and the source of a move is often
	// polled all day.
	if x.Scheme.HasBuckets() {
		opts.Concurrency = 1
	}
	return opts
}

// markSources wraps yield to set the original path of each source file that an interrupted removal left under a
// temporary name.
func (move) markSources(source *filetree.Tree, yield func(plan.File) bool) func(plan.File) bool {
	if _, renames := source.Backend.(backend.Renamer); !renames {
		return yield
	}
	return func(f plan.File) bool {
		if !f.Absent {
			f.Original, _ = filemove.Original(f.Path)
		}
		return yield(f)
	}
}

func (move) apply(ctx context.Context, a *applier, e *plan.Entry) error {
	remover := sourceRemover{prover: &a.prover, archive: a.archive}
	switch {
	case e.IsRemoving():
		if err := a.checkPreviewed(ctx, e, a.shown); err != nil {
			return err
		}
		return remover.removeSource(ctx, e)
	case e.Action == plan.Restore:
		return remover.restore(ctx, e)
	}
	if _, err := remover.finishRemoval(ctx, e, e.Path); err != nil {
		return err
	}
	if e.Action == plan.RecoverCopy {
		return a.recovery.recoverCopy(ctx, e)
	}
	return a.deliver(ctx, e, renamer{a}.renameOrCopy)
}

func (move) mayExtend(e *plan.Entry) bool { return e.MayHaveGrown() }
