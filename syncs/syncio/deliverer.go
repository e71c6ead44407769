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

// deliverer implements the parts of [policy] that are common to [feed] and [move]. It checks more than [mirror] does,
// because a bad copy is never repaired by a later run. It never modifies the source.
type deliverer struct{}

func (deliverer) isEmptied(_ *Lister, err *errcode.Error) bool {
	return errors.Is(err, backend.ErrNoKeys)
}

// relist lists the paths again. Unlike a mirror, a move or feed does not treat an empty source as a sign of an
// unmounted disk, because its source is often empty between deliveries.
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

// hasLostCopies always returns true, so a destination that is no longer a mount point is treated as unmounted. There
// are no earlier copies to show otherwise: a move keeps no record of the files it moved, and a feed's copies are
// removed by their recipient.
func (deliverer) hasLostCopies(*side, string, func(string) []plan.Entry) bool { return true }

// watch returns a FolderWatch that does nothing. A move already checks each copy before removing its source, and a
// feed's recipient may remove copies at any time.
func (deliverer) watch(*side) FolderWatch { return FolderWatch{} }

func (deliverer) suggestDelete(string) string { return "" }

// findPublished detects an interrupted attempt's copy by comparing content. A mirror relies on the token stored with
// the copy instead, but the token does not identify which source version was copied, and a move must know that before
// it removes the source.
func (deliverer) findPublished(ctx context.Context, r *recovery, e *plan.Entry) error {
	return r.findOwnCopy(ctx, e)
}

// postpone defers the entry to a later run, but first checks whether an interrupted attempt already copied the planned
// version. Such a copy would otherwise stay at the destination without ever being reported in an event.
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

// changedSince checks the source again after it is read and before its copy is published.
//
// The sender may have rewritten the file during the read, so the copy could mix two versions. Once published, it would
// also occupy the name, and moving the new version would fail with dest.exists. The copy is therefore dropped, and a
// later run moves the file. See TestMovePublishesNoFileThatChangesWhileItIsRead.
func (deliverer) changedSince(ctx context.Context, p *pair, e *plan.Entry, opened content.Version) *content.Version {
	scheme := p.source.Scheme
	justChecked := scheme.ReadsUnchecked() && opened.Size <= backend.SmallFile
	// There is no need to check whether the source changed during the read if it is in a bucket, which always sends a
	// single consistent version, or is a small file on an SFTP or FTP server, which the backend has already checked.
	if scheme.HasBuckets() || justChecked {
		return nil
	}
	// Ignore the error. Some servers delete a file once it is read, and the content in memory is then the only copy.
	now, _ := p.source.Stat(ctx, e.Path)
	if now == nil || !p.isUnplanned(e, *now) {
		return nil
	}
	return now
}

func (deliverer) verify(ctx context.Context, a *applier, e *plan.Entry) error {
	return a.arrivals.verify(ctx, e)
}

// correctMode does not change the copy's mode, because the recipient may already be using the file.
func (deliverer) correctMode(_ context.Context, _ *attributeKeeper, _ *plan.Entry, synced *plan.Synced) (*plan.Synced, error) {
	return synced, nil
}

func (deliverer) endUncertain(ctx context.Context, v *verifier, e *plan.Entry, read filetree.Digest, _ backend.Info) error {
	return v.existing(ctx, e, read)
}

// adoptFile flushes an existing destination file to stable storage, because it may soon be the only copy.
func (deliverer) adoptFile(ctx context.Context, found filemove.File) error {
	return filemove.Flush(ctx, found)
}
