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
	err := s.newPage(scratch, Hooks{}).run(ctx, scratch, selects, func(t *task, ctx context.Context) error {
		if err := t.connect(ctx); err != nil {
			return err
		}
		present, err := t.hasCopy(ctx)
		if err != nil {
			return err
		}
		entries[t.index].Synced = t.Synced
		states[t.index] = syncs.CopyLost
		if present {
			states[t.index] = syncs.CopyPresent
		}
		return nil
	})
	return states, err
}

// hasCopy reports whether an event may name the entry. Once the source is gone, any file has to do.
func (t *task) hasCopy(ctx context.Context) (bool, error) {
	if !t.Removed {
		return t.checkCopy(ctx, t.Path)
	}
	now, err := t.destination.stat(ctx, t.Path)
	return now != nil, err
}
