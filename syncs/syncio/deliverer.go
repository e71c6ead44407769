package syncio

import (
	"context"
	"errors"

	"godwit/storage/backend"
	"godwit/storage/filemove"
	"godwit/syncs/filetree"
	"godwit/syncs/plan"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
)

// deliverer is the part of a [policy] that a [feed] and a [move] share. It takes more care than a [mirror], because
// no later run repairs a copy. It only ever reads the source.
type deliverer struct{}

func (deliverer) isEmptied(_ *Lister, err *errcode.Error) bool {
	return errors.Is(err, backend.ErrNoKeys)
}

// relist lists the paths again. A mirror takes an empty source for a sign of an unmounted disk. A move or a
// feed does not, because its source is often empty between deliveries.
func (deliverer) relist(ctx context.Context, source *side, paths []string) (*plan.Relisting, error) {
	listing, err := source.relist(ctx, paths)
	switch {
	case errors.Is(err, backend.ErrNoKeys):
		return &plan.Relisting{}, nil
	case err != nil:
		return nil, err
	}
	listing.Empty = false
	return listing, nil
}

// hasLostCopies always reports true. A move forgets the files that it has moved, and the copies of a feed are
// collected, so there are no earlier copies whose presence could show that the disk is still there.
func (deliverer) hasLostCopies(*side, string, func(string) []plan.Entry) bool { return true }

// watch watches nothing, because a move looks at each copy before it removes the source, and the copies of a feed
// may be gone at any time.
func (deliverer) watch(*side) FolderWatch { return FolderWatch{} }

func (deliverer) suggestDelete(string) string { return "" }

// findPublished compares the content. A mirror trusts the token of the run, but the token does not tell which
// version of the source was copied, and a move must know that before it removes the source.
func (deliverer) findPublished(ctx context.Context, r *recovery, e *plan.Entry) error {
	return r.findOwnCopy(ctx, e)
}

// postpone first looks for a copy of the planned version, which an interrupted attempt may have made. If the
// entry were simply postponed, that copy would stay at the destination without any event that announces it.
func (deliverer) postpone(ctx context.Context, r *recovery, e *plan.Entry, now content.Version) error {
	if err := r.findOwnCopy(ctx, e); err != nil || e.Action == plan.NoAction {
		return err
	}
	r.rules.Postpone(e, now)
	return nil
}

func (deliverer) awaitsWriter(ctx context.Context, source filemove.File) bool {
	return filemove.IsOpen(ctx, source)
}

// changedSince looks at the source again after it has been read, and before its copy is published.
//
// The sender may have rewritten the file while it was read. The copy could then mix two versions. Once
// published, it would also occupy the name, and the move of the new version would fail with dest.exists. So
// the copy is dropped, and a later run moves the file. TestMovePublishesNoFileThatChangesWhileItIsRead shows
// this.
func (deliverer) changedSince(ctx context.Context, p *pair, e *plan.Entry, opened content.Version) *content.Version {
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

func (deliverer) verify(ctx context.Context, a *applier, e *plan.Entry) error {
	return a.arrivals.verify(ctx, e)
}

// correctMode leaves the mode of the copy alone, because the recipient may have taken over the file by now.
func (deliverer) correctMode(_ context.Context, _ *attributeKeeper, _ *plan.Entry, synced *plan.Synced) (*plan.Synced, error) {
	return synced, nil
}

func (deliverer) endUncertain(ctx context.Context, v *verifier, e *plan.Entry, read filetree.Digest, _ backend.Info) error {
	return v.existing(ctx, e, read)
}

// adoptFile makes the file durable, because it may soon be the only copy.
func (deliverer) adoptFile(ctx context.Context, found filemove.File) error {
	return filemove.Flush(ctx, found)
}
