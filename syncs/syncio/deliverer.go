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

// deliverer implements the parts of [policy] that are common to [feed] and [move]. It is more careful than [mirror],
// because no later run repairs a copy. It never modifies the source.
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

// hasLostCopies always returns true. A move forgets the files that it moved, and a feed's copies are collected by the
// recipient, so there are no earlier copies that could show that the disk is still mounted.
func (deliverer) hasLostCopies(*side, string, func(string) []plan.Entry) bool { return true }

// watch returns an empty watch, because a move checks each copy before removing the source, and a feed's copies may
// disappear at any time.
func (deliverer) watch(*side) FolderWatch { return FolderWatch{} }

func (deliverer) suggestDelete(string) string { return "" }

// findPublished compares the content. A mirror trusts the run's token, but the token does not identify which source
// version was copied, and a move must know that before it removes the source.
func (deliverer) findPublished(ctx context.Context, r *recovery, e *plan.Entry) error {
	return r.findOwnCopy(ctx, e)
}

// postpone first looks for a copy of the planned version, which an interrupted attempt may have made. Otherwise that
// copy would stay at the destination without an event to announce it.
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
	// A bucket always sends a single consistent version. For a small file on an SFTP or FTP server, the backend already
	// made this check.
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

// adoptFile makes the file durable, because it may soon be the only copy.
func (deliverer) adoptFile(ctx context.Context, found filemove.File) error {
	return filemove.Flush(ctx, found)
}
