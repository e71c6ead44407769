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

// prover finds out whether a file at the destination of a move or a feed is a copy of its source.
type prover struct{ *page }

// proofAttempts is how often the proof of a new copy is tried in a row after temporary errors. It is better
// to succeed now, because a later attempt at the entry cannot tell a damaged copy from the copy of an earlier
// version.
const proofAttempts = 3

// proveArrival proves the copy that has just been made for an entry, so that no event announces a damaged
// file. If the copy is damaged, or after a temporary error, proveArrival resets the entry to pending and
// returns the error, so that it is attempted again. A copy that is missing or cannot be read causes no error
// here; the removal of the source checks it again.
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
	// The write to an outbox was confirmed, and its proof has failed with a temporary error. The recipient
	// may collect the file before the next attempt, which would find no copy and send the file a second time.
	// So the entry succeeds. A copy that is still there is proven before its source is removed.
	case p.rules.Outbox:
		return nil
	}
	*e = pending
	e.Unrecorded = true
	return err
}

// prove proves the copy that e.Synced describes, and marks it as proven; see [filemove.Prove]. The argument
// verified means that the store has confirmed a checksum during the write.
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

// checkCopy reports whether the source may be removed as far as its copy is concerned: the copy is there and
// proven, or the recipient was allowed to take it (see [plan.Rules.CopyMayBeGone]).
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
	// The recipient may have taken the copy during the proof. That is fine if the name is free now. If a file
	// is still there, it has other content, and the source is kept.
	case errors.Is(err, filemove.ErrCopyLost) && mayBeGone:
		now, err := p.destination.Stat(ctx, path)
		return now == nil, err
	case errors.Is(err, filemove.ErrCopyLost), errors.Is(err, filemove.ErrDamaged):
		return false, nil
	default:
		return err == nil, err
	}
}

// flushCopy makes a copy durable that this attempt has not written.
func (p *pair) flushCopy(ctx context.Context, path string) error {
	return filemove.Flush(ctx, p.destination.movable(path))
}

func (deliverer) explainUnreadable(err error) error {
	aboutContent := errcode.Has(err, errcode.Mismatch) || errcode.Has(err, errcode.SourceChanged) || errors.Is(err, backend.ErrUnfinished)
	if backend.IsMissing(err) || !filetree.IsRefused(err) || aboutContent {
		return err
	}
	return filemove.Unreadable(err)
}

// LookAtCopies reports the state of the copy of each entry that selects accepts, and may add its checksum
// to the entry. After an error that concerns all files, the remaining states are [plan.CopyUnknown].
func (s *Syncer) LookAtCopies(ctx context.Context, entries []plan.Entry, selects func(*plan.Entry) bool) ([]plan.CopyState, error) {
	states := make([]plan.CopyState, len(entries))
	// The work is done on copies of the entries, so that a failed lookup does not mark the entry itself as
	// failed.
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

// hasCopy reports whether an event may name the entry. If the source has been removed, there is nothing to
// compare with or to copy again, so any file at the destination counts.
func (p *prover) hasCopy(ctx context.Context, e *plan.Entry) (bool, error) {
	if !e.Removed {
		return p.checkCopy(ctx, e, e.Path)
	}
	now, err := p.destination.Stat(ctx, e.Path)
	return now != nil, err
}
