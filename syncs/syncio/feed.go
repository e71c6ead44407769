package syncio

import (
	"context"

	"godwit/storage/backend"
	"godwit/syncs/filetree"
	"godwit/syncs/plan"
)

// feed is the [policy] for a sync that delivers files to an outbox folder without removing them from the source.
type feed struct{ deliverer }

// listOptions returns the tree's default options, which allow listing key ranges in parallel. That is worthwhile for a
// feed because, unlike a move, it never empties its source.
func (feed) listOptions(x *filetree.Tree) backend.ListOptions { return x.ListOptions() }

// markSources returns yield unchanged. Unlike a move, a feed does not mark the files that an interrupted removal left
// under a temporary name, because they would then be renamed back, and a feed must not modify its source.
func (feed) markSources(_ *filetree.Tree, yield func(plan.File) bool) func(plan.File) bool {
	return yield
}

func (feed) apply(ctx context.Context, a *applier, e *plan.Entry) error {
	if e.Action != plan.RecoverCopy {
		return a.deliver(ctx, e, a.copy)
	}
	delivered := e.Synced
	err := a.recovery.recoverCopy(ctx, e)
	if e.Synced == nil { // the source is missing and may reappear with the delivered version
		e.Synced = delivered
	}
	return err
}

func (f feed) verify(ctx context.Context, a *applier, e *plan.Entry) error {
	err := f.deliverer.verify(ctx, a, e)
	if e.Outcome == plan.New && e.Synced != nil {
		e.Outcome = plan.Changed
	}
	return err
}

// mayExtend returns false, so a source that has grown does not replace its copy. The recipient may have read the
// shorter copy and be about to remove it by name, which would remove the longer version unread.
func (feed) mayExtend(*plan.Entry) bool { return false }
