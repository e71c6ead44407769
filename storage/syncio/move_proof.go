package syncio

import (
	"context"
	"errors"

	"godwit/storage/backend"
	"godwit/storage/filemove"
	"godwit/storage/filetree"
	"godwit/transfer/errcode"
	"godwit/transfer/syncs"
)

// This file finds out whether a file at the destination of a move is a copy of its source.

// proofAttempts is how often a new copy is examined at once. A later attempt cannot tell a damaged copy from
// that of an earlier version.
const proofAttempts = 3

// proveArrival proves the copy with which an entry has just ended, so that no event names a damaged file. If
// the copy is damaged, or after a temporary error, it restores the pending entry and returns the error. A copy
// that is missing or cannot be read is left to the removal of the source.
func (r *sourceRemover) proveArrival(ctx context.Context, e *syncs.Entry, pending syncs.Entry, verified bool) (err error) {
	if e.Synced == pending.Synced || !e.Synced.AllowsRemoval() || e.Synced.Proven {
		return nil
	}
	for range proofAttempts {
		err = r.prove(ctx, e, e.Path, verified)
		if err == nil || backend.AsError(err).Code.Class() != errcode.Transient {
			break
		}
	}
	switch {
	case errors.Is(err, filemove.ErrDamaged):
		pending.Synced = nil
		pending.Destination = nil
	case err == nil, filetree.IsRefused(err):
		return nil
	case r.rules.Outbox: // the next attempt would not find a copy that is collected meanwhile, and send it again
		return nil
	}
	*e = pending
	e.Unrecorded = true
	return err
}

// prove proves the copy in the field Synced; see [filemove.Prove]. With verified, the store has confirmed its checksum.
func (r *sourceRemover) prove(ctx context.Context, e *syncs.Entry, path string, verified bool) error {
	was := *e.Synced
	source := filemove.Copied{File: r.source.movable(path), Version: was.Source, CRC64: was.CRC64, HasCRC64: was.HasCRC64}
	source.Copy = r.destination.movable(path)
	source.CopyMayBeGone = r.rules.Outbox
	if !was.Proven {
		source.Written = &was.Destination
		source.Verified = verified
	}
	if err := filemove.Prove(ctx, source); err != nil {
		return err
	}
	was.MarkProven()
	e.Synced = &was
	return nil
}

func (move) explainUnreadable(err error) error {
	aboutContent := errcode.Has(err, errcode.Mismatch) || errcode.Has(err, errcode.SourceChanged) || errors.Is(err, backend.ErrUnfinished)
	if filetree.IsMissing(err) || !filetree.IsRefused(err) || aboutContent {
		return err
	}
	return filemove.Unreadable(err)
}
