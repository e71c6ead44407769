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

// move is the [policy] of a sync that removes its source files. It takes more care than a [mirror], because
// no later run can repair a copy whose source is gone. The design is in docs/adr/moves.md.
type move struct{}

func (move) listOptions(x *filetree.Tree) backend.ListOptions {
	opts := x.ListOptions()
	// Listing ranges of keys in parallel takes more requests, which cost money, and an inbox is listed all
	// day.
	if x.Scheme.HasBuckets() {
		opts.Concurrency = 1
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

// relist lists the paths again. A mirror takes an empty source for a sign of an unmounted disk. A move does
// not, because an inbox is often empty.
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

// hasLostCopies always reports true. The index of a move drops the files that have been moved, so there are
// no earlier copies whose presence could show that the disk is still there.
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

// findPublished compares the content. A mirror trusts the token of the run, but the token does not tell which
// version of the source was copied, and a move must know that before it removes the source.
func (move) findPublished(ctx context.Context, r *recovery, e *syncs.Entry) error {
	return r.findOwnCopy(ctx, e)
}

// postpone first looks for a copy of the planned version, which an interrupted attempt may have made. If the
// entry were simply postponed, that copy would stay at the destination without any event that announces it.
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

// changedSince looks at the source again after it has been read, and before its copy is published.
//
// The sender may have rewritten the file while it was read. The copy could then mix two versions. Once
// published, it would also occupy the name, and the move of the new version would fail with dest.exists. So
// the copy is dropped, and a later run moves the file. TestMovePublishesNoFileThatChangesWhileItIsRead shows
// this.
func (move) changedSince(ctx context.Context, p *pair, e *syncs.Entry, opened content.Version) *content.Version {
	scheme := p.source.Scheme
	justChecked := scheme.ReadsUnchecked() && opened.Size <= backend.SmallFile
	// A bucket sends one whole version. For a small file on an SFTP or FTP server, the backend has just made
	// this check.
	if scheme.HasBuckets() || justChecked {
		return nil
	}
	// The error is ignored. Some servers remove a file once it has been read, and the content in memory is
	// then the only copy.
	now, _ := p.source.Stat(ctx, e.Path)
	if now == nil || !p.isUnplanned(e, *now) {
		return nil
	}
	return now
}

func (move) verify(ctx context.Context, a *applier, e *syncs.Entry) error {
	return a.mover.verifyMove(ctx, e)
}

func (move) mayExtend(e *syncs.Entry) bool { return e.MayHaveGrown() }

// correctMode leaves the mode of the copy alone, because the recipient may have taken over the file by now.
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
