package syncio

import (
	"context"
	"time"

	"godwit/storage/backend"
	"godwit/storage/filemove"
	"godwit/syncs/filetree"
	"godwit/syncs/plan"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
)

// mirror is the [policy] for a sync that keeps its source. A later run repairs any bad copies.
type mirror struct{}

func (mirror) listOptions(x *filetree.Tree) backend.ListOptions { return x.ListOptions() }

func (mirror) markSources(_ *filetree.Tree, yield func(plan.File) bool) func(plan.File) bool {
	return yield
}

func (mirror) isEmptied(*Lister, *errcode.Error) bool { return false }

func (mirror) relist(ctx context.Context, source *side, paths []string) (*plan.Relisting, error) {
	return source.relist(ctx, paths)
}

func (mirror) checkDoneFiles(context.Context, *Lister, map[string]plan.File) error { return nil }

func (mirror) hasLostCopies(destination *side, folder string, sample func(string) []plan.Entry) bool {
	return destination.hasLost(folder, sample)
}

func (mirror) watch(destination *side) FolderWatch {
	w := FolderWatch{destination: destination}
	w.Observe()
	return w
}

func (mirror) suggestDelete(advice string) string { return advice }

func (mirror) apply(ctx context.Context, a *applier, e *plan.Entry) error {
	return a.deliver(ctx, e, a.copy)
}

func (mirror) findPublished(ctx context.Context, r *recovery, e *plan.Entry) error {
	return r.findByToken(ctx, e)
}

func (mirror) postpone(_ context.Context, r *recovery, e *plan.Entry, now content.Version) error {
	r.rules.Postpone(e, now)
	return nil
}

func (mirror) awaitsWriter(context.Context, filemove.File) bool { return false }

func (mirror) changedSince(context.Context, *pair, *plan.Entry, content.Version) *content.Version {
	return nil
}

func (mirror) verify(ctx context.Context, a *applier, e *plan.Entry) error {
	switch {
	case a.rules.StoredAgain(e):
		return a.verifier.refresh(ctx, e)
	case a.verifier.needsRecheck(e):
		return a.verifier.recheck(ctx, e)
	}
	return a.verifier.verify(ctx, e)
}

func (mirror) mayExtend(*plan.Entry) bool { return false }

func (mirror) correctMode(ctx context.Context, a *attributeKeeper, e *plan.Entry, synced *plan.Synced) (*plan.Synced, error) {
	now, err := a.keep(ctx, e, *e.Destination, time.Time{})
	if err != nil {
		return nil, err
	}
	corrected := *synced
	corrected.Source.Mode = e.Source.Mode
	if corrected.Destination.Same(e.Destination) {
		corrected.Destination = now
	}
	return &corrected, nil
}

func (mirror) explainUnreadable(err error) error { return err }

// endUncertain finishes an entry when the stored object may come from an earlier attempt. It records the source version
// from the listing, so that the next run copies the file again if it has changed since then.
func (mirror) endUncertain(_ context.Context, v *verifier, e *plan.Entry, _ filetree.Digest, info backend.Info) error {
	v.succeedUnread(e, v.attempt.listed, info)
	return nil
}

func (mirror) adoptFile(context.Context, filemove.File) error { return nil }
