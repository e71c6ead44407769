package actors

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"

	"godwit/actors/internal/base/message"
	"godwit/actors/record"
	"godwit/internal/panics"
)

// parallelRefreshes is how many shards read changed records at a time.
const parallelRefreshes = 32

// freshRegistry sends requests to the registry of a node that has siblings. It first applies what they have written, so
// that a response reflects every write that preceded the request.
type freshRegistry struct {
	registry message.Asker
	siblings Siblings
	// loaded is set once the shards are loaded. Until then the changes accumulate.
	loaded atomic.Bool
	// began and ended count the refreshes. turn is a semaphore that is held during one.
	began, ended atomic.Int64
	turn         chan struct{}

	mu sync.Mutex // guards postponed
	// postponed holds the keys that the next refresh applies in addition to the new changes.
	postponed []string
}

// Ask implements [message.Asker].
func (f *freshRegistry) Ask(ctx context.Context, request any) (any, error) {
	f.refresh(ctx)
	return f.registry.Ask(ctx, request)
}

// refresh applies the changes that siblings made, unless ctx is done first. Concurrent calls are coalesced.
func (f *freshRegistry) refresh(ctx context.Context) {
	if !f.loaded.Load() {
		return
	}
	before := f.began.Load()
	select {
	case f.turn <- struct{}{}:
		defer func() { <-f.turn }()
	case <-ctx.Done():
		return
	}
	if f.ended.Load() > before {
		return
	}
	number := f.began.Add(1)
	if changes := f.takeChanges(); len(changes) > 0 {
		panics.ForEach(ctx, parallelRefreshes, changes, func(_ int, msg *message.RecordsChanged) {
			left, err := message.Ask[*message.RecordsChanged](ctx, f.registry, msg)
			if err != nil {
				left = msg
			}
			f.postpone(left.Keys...)
		})
	}
	if ctx.Err() == nil {
		f.ended.Store(number)
	}
}

// takeChanges returns a message for each shard with changed records.
func (f *freshRegistry) takeChanges() (changes []*message.RecordsChanged) {
	f.mu.Lock()
	keys := append(f.siblings.Changes(), f.postponed...)
	f.postponed = nil
	f.mu.Unlock()
	slices.Sort(keys) // the keys of a shard share a prefix
	for _, key := range slices.Compact(keys) {
		at := record.AddressOf(key)
		if at.Key() != key || at.Kind == record.KindWarm { // only a service runs warm sets
			continue
		}
		if len(changes) == 0 || record.ShardOf(changes[len(changes)-1].TransferID()) != record.ShardOf(at.ID) {
			changes = append(changes, &message.RecordsChanged{})
		}
		last := changes[len(changes)-1]
		last.Keys = append(last.Keys, key)
	}
	return changes
}

func (f *freshRegistry) postpone(keys ...string) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.postponed = append(f.postponed, keys...)
}
