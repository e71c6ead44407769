package syncio

import (
	"context"
	"errors"

	"godwit/storage/backend"
	"godwit/storage/filemove"
	"godwit/storage/filetree"
	"godwit/transfer/content"
	"godwit/transfer/syncs"
)

// move is the [policy] of a sync that removes its source files. No later run can repair a copy whose source is gone.
type move struct{}

func (move) listOptions(x *filetree.Tree) backend.ListOptions {
	opts := x.ListOptions()
	if x.Scheme.HasBuckets() {
		opts.Concurrency = 1 // ranges cost requests, and an inbox is listed all day
	}
	return opts
}

// markSources marks the files that an interrupted removal has renamed.
func (move) markSources(source *filetree.Tree, yield func(syncs.File) bool) func(syncs.File) bool {
	if _, renames := source.Backend.(backend.Renamer); !renames {
		return yield
	}
	return func(f syncs.File) bool {
		if !f.Absent {
			f.Original, _ = filemove.Original(f.Path)
		}
		return yield(f)
	}
}

// relist does not take an empty source for a missing disk, because an inbox is often empty.
func (move) relist(ctx context.Context, source *side, paths []string) (*syncs.Relisting, error) {
	listing, err := source.relist(ctx, paths)
	switch {
	case errors.Is(err, backend.ErrNoKeys):
		return &syncs.Relisting{}, nil
	case err != nil:
		return nil, err
	}
	listing.Empty = false
	return listing, nil
}

// hasLostCopies assumes the worst, because the index has no earlier files to look for.
func (move) hasLostCopies(*side, string, func(string) []syncs.Entry) bool { return true }

// watch watches nothing, because a move looks at each copy before it removes the source.
func (move) watch(*side) FolderWatch { return FolderWatch{} }

func (move) suggestDelete(string) string { return "" }

func (move) apply(ctx context.Context, a *applier, e *syncs.Entry) error {
	switch {
	case e.IsRemoving():
		if err := a.checkShown(ctx, e, a.shown); err != nil {
			return err
		}
		return a.remover.removeSource(ctx, e)
	case e.Action == syncs.Restore:
		return a.remover.restore(ctx, e)
	}
	if _, err := a.remover.finishRemoval(ctx, e, e.Path); err != nil {
		return err
	}
	if e.Action == syncs.RecoverCopy {
		return a.recovery.recoverCopy(ctx, e)
	}
	return a.deliver(ctx, e)
}

// findPublished compares the content, because a token does not tell which version the file has.
func (move) findPublished(ctx context.Context, r *recovery, e *syncs.Entry) error {
	return r.findOwnCopy(ctx, e)
}

// postpone first looks for a copy of the planned version, which an earlier step may have made. No event would name it.
func (move) postpone(ctx context.Context, r *recovery, e *syncs.Entry, now content.Version) error {
	if err := r.findOwnCopy(ctx, e); err != nil || e.Action == syncs.NoAction {
		return err
	}
	r.rules.Postpone(e, now)
	return nil
}

func (move) awaitsWriter(ctx context.Context, source filemove.File) bool {
	return filemove.IsOpen(ctx, source)
}

// changedSince looks at the source again. The copy of a file that has changed while it was read could mix two
// versions, and would take the name that the new version needs.
func (move) changedSince(ctx context.Context, p *pair, e *syncs.Entry, opened content.Version) *content.Version {
	scheme := p.source.Scheme
	justChecked := scheme.ReadsUnchecked() && opened.Size <= backend.SmallFile
	if scheme.HasBuckets() || justChecked {
		return nil
	}
	now, _ := p.source.Stat(ctx, e.Path) // some servers deliver a file only once, so a failure must not discard it
	if now == nil || !p.isUnplanned(e, *now) {
		return nil
	}
	return now
}

func (move) verify(ctx context.Context, a *applier, e *syncs.Entry) error {
	return a.mover.verifyMove(ctx, e)
}

func (move) mayExtend(e *syncs.Entry) bool { return e.MayHaveGrown() }

// correctMode leaves the copy alone, because it may be its recipient's by now.
func (move) correctMode(_ context.Context, _ *attributeKeeper, _ *syncs.Entry, synced *syncs.Synced) (*syncs.Synced, error) {
	return synced, nil
}

func (move) endDoubtful(ctx context.Context, v *verifier, e *syncs.Entry, read filetree.Digest, _ backend.Info) error {
	return v.existing(ctx, e, read)
}

// adoptFile makes the file durable, because it is about to be the only copy.
func (move) adoptFile(ctx context.Context, found filemove.File) error {
	return filemove.Flush(ctx, found)
}
