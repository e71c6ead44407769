package syncio

import (
	"context"

	"godwit/transfer/syncs"
)

// LookAtCopies reports the state of the copy of each entry that selects accepts, and may add its checksum
// to the entry. After an error that concerns all files, the remaining states are [syncs.CopyUnknown].
func (s *Syncer) LookAtCopies(ctx context.Context, entries []syncs.Entry, selects func(*syncs.Entry) bool) ([]syncs.CopyState, error) {
	states := make([]syncs.CopyState, len(entries))
	scratch := append([]syncs.Entry{}, entries...) // a failure must not become the outcome of an entry
	look := func(ctx context.Context, i int, r *sourceRemover) error {
		ctx = r.item.Share(ctx, &r.Entry)
		if err := r.item.Connect(ctx); err != nil {
			return err
		}
		present, err := r.hasCopy(ctx)
		if err != nil {
			return err
		}
		entries[i].Synced = r.Synced
		states[i] = syncs.CopyLost
		if present {
			states[i] = syncs.CopyPresent
		}
		return nil
	}
	err := s.execute(ctx, scratch, Hooks{}, selects, func(i int, e *entry) attempt {
		return func(ctx context.Context) error { return look(ctx, i, &sourceRemover{entry: e}) }
	})
	return states, err
}

// hasCopy reports whether an event may name the entry. Once the source is gone, any file has to do.
func (r *sourceRemover) hasCopy(ctx context.Context) (bool, error) {
	if !r.Removed {
		return r.checkCopy(ctx, r.Path)
	}
	now, err := r.destination.Stat(ctx, r.Path)
	return now != nil, err
}
