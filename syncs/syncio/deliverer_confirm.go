package syncio

import (
	"context"

	"godwit/syncs/internal/filework"
	"godwit/syncs/plan"
)

// LookAtCopies reports the state of the copy of each entry that selects accepts, and may add its checksum
// to the entry. After an error that concerns all files, the remaining states are [plan.CopyUnknown].
func (s *Syncer) LookAtCopies(ctx context.Context, entries []plan.Entry, selects func(*plan.Entry) bool) ([]plan.CopyState, error) {
	states := make([]plan.CopyState, len(entries))
	// The work is done on copies of the entries, so that a failed lookup does not mark the entry itself as
	// failed.
	scratch := append([]plan.Entry{}, entries...)
	proofs := prover{&page{pair: s.pair}}
	look := func(ctx context.Context, i int, e *plan.Entry, item *filework.Item) error {
		ctx = item.Share(ctx, e)
		if err := item.Connect(ctx); err != nil {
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
	err := s.execute(ctx, scratch, Hooks{}, selects, func(i int, e *plan.Entry, at *attempt) action {
		return func(ctx context.Context) error { return look(ctx, i, e, at.item) }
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
