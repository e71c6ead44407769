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

// prover verifies that a destination file of a move or feed is a copy of its source.
type prover struct{ *page }

// proofAttempts is the number of times to try verifying a new copy when errors are temporary. It is better to retry
// immediately, because a later retry of the whole entry cannot tell a corrupt copy from a copy of an earlier source
// version.
const proofAttempts = 3

// proveArrival verifies the copy that was just made for an entry, so that a corrupt file is never reported as
// delivered. If the copy is corrupt or verification fails temporarily, it resets the entry to pending and returns the
// error so that the entry is retried. A missing or unreadable copy is not an error here; it is checked again before the
// source is removed.
func (p *prover) proveArrival(ctx context.Context, e *plan.Entry, pending plan.Entry, verified bool) (err error) {
	if e.Synced == pending.Synced || !e.Synced.AllowsRemoval() || e.Synced.Proven {
		return nil
	}
	for range proofAttempts {
		err = p.prove(ctx, e, e.Path, verified)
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
	// The write to the outbox was acknowledged, but verification failed with a temporary error. The recipient may
	// collect the file before the next attempt, which would find no copy and send the file again, so let the entry
	// succeed. If the copy is still there, it is verified before its source is removed.
	case p.rules.Outbox:
		return nil
	}
	*e = pending
	e.Unrecorded = true
	return err
}

// prove verifies the copy described by e.Synced and marks it as proven; see [filemove.Prove]. verified is true if the
// store confirmed a checksum during the write.
func (p *prover) prove(ctx context.Context, e *plan.Entry, path string, verified bool) error {
	was := *e.Synced
	source := filemove.Copied{File: p.source.movable(path), Version: was.Source, CRC64: was.CRC64, HasCRC64: was.HasCRC64}
	source.Copy = p.destination.movable(path)
	source.CopyMayBeGone = p.rules.Outbox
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

// checkCopy reports whether it is safe to remove the source: either its copy exists and is verified, or the recipient
// is allowed to have removed the copy (see [plan.Rules.CopyMayBeGone]).
func (p *prover) checkCopy(ctx context.Context, e *plan.Entry, path string) (intact bool, err error) {
	if !p.rules.MustLookAtCopy(e) {
		return true, nil
	}
	mayBeGone := p.rules.CopyMayBeGone(e)
	now, err := p.destination.Stat(ctx, path)
	if err != nil || now == nil {
		return mayBeGone, err
	}
	if e.Outcome == plan.Adopted && now.Kind == content.Regular {
		if err := p.flushCopy(ctx, e.Path); err != nil {
			return false, err
		}
	}
	if now.Kind != content.Regular || e.Synced.Source.Kind != content.Regular {
		return e.Synced.Destination.Compare(now) != content.Unequal, nil
	}
	if !p.rules.MustProveCopy(e, now) {
		return true, nil
	}
	switch err := p.prove(ctx, e, path, false); {
	// The recipient may have removed the copy while it was being verified, which is fine. But if a file still exists at
	// that path, its content differs from the source, so the source must be kept.
	case errors.Is(err, filemove.ErrCopyLost) && mayBeGone:
		now, err := p.destination.Stat(ctx, path)
		return now == nil, err
	case errors.Is(err, filemove.ErrCopyLost), errors.Is(err, filemove.ErrDamaged):
		return false, nil
	default:
		return err == nil, err
	}
}

// flushCopy makes an existing copy durable when this attempt did not write it.
func (p *pair) flushCopy(ctx context.Context, path string) error {
	return filemove.Flush(ctx, p.destination.movable(path))
}

func (deliverer) explainUnreadable(err error) error {
	aboutContent := errcode.Has(err, errcode.Mismatch) || errcode.Has(err, errcode.SourceChanged) || errors.Is(err, backend.ErrUnfinished)
	if !filetree.IsDenied(err) || aboutContent {
		return err
	}
	return filemove.Unreadable(err)
}

// LookAtCopies returns the state of the copy for each entry accepted by selects, and may add the copy's checksum to the
// entry. After an error that affects all files, the remaining states are [plan.CopyUnknown].
func (s *Syncer) LookAtCopies(ctx context.Context, entries []plan.Entry, selects func(*plan.Entry) bool) ([]plan.CopyState, error) {
	states := make([]plan.CopyState, len(entries))
	// Work on a copy of entries, so that a failed lookup does not mark the real entry as failed.
	scratch := append([]plan.Entry{}, entries...)
	proofs := prover{&page{pair: s.pair}}
	err := s.execute(ctx, scratch, Hooks{}, selects, func(i int, e *plan.Entry, at *attempt) action {
		return func(ctx context.Context) error {
			ctx = at.item.Share(ctx, e)
			if err := at.item.Connect(ctx); err != nil {
				return err
			}
			present, err := proofs.hasCopy(ctx, e)
			if err != nil {
				return err
			}
			entries[i].Synced = e.Synced
			states[i] = plan.CopyLost
			if present {
				states[i] = plan.CopyPresent
			}
			return nil
		}
	})
	return states, err
}

// hasCopy reports whether the entry's copy exists and can therefore be listed in an event. If the source was already
// removed, the copy can be neither compared nor redone, so any file at the destination path is accepted.
func (p *prover) hasCopy(ctx context.Context, e *plan.Entry) (bool, error) {
	if !e.Removed {
		return p.checkCopy(ctx, e, e.Path)
	}
	now, err := p.destination.Stat(ctx, e.Path)
	return now != nil, err
}
