package lists

import (
	"sync"

	"godwit/actors/internal/sharding/index"
	"godwit/actors/record"
)

// maxRecent is the maximum number of transfers in a [Recent] cache.
const maxRecent = 2000

// Recent caches the transfers read by list requests, so that a repeated request does not have to read any records. A
// cached transfer is evicted when this node writes its record. It is also ignored once its index entry changes, for
// example because its shard moved to another node and back. The zero value is ready to use and safe for concurrent use.
type Recent struct {
	mu    sync.Mutex
	byKey map[string]*recentTransfer
}

// recentTransfer is a cache entry. Its view is nil while the record is being read.
type recentTransfer struct {
	entry *index.Entry
	view  *record.View
}

// Forget evicts a record from the cache. It must be called after every attempt to write the record.
func (r *Recent) Forget(key string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	delete(r.byKey, key)
}

// find returns the cached view for an entry. On a miss, it returns a function that caches one. That function has no
// effect if the record was written in the meantime, so a stale view is never cached.
func (r *Recent) find(e *index.Entry) (_ *record.View, keep func(*record.View)) {
	key := record.TransferKey(e.ID)
	r.mu.Lock()
	defer r.mu.Unlock()
	if known := r.byKey[key]; known != nil && known.entry == e && known.view != nil {
		return known.view, nil
	}
	if r.byKey == nil || len(r.byKey) == maxRecent {
		r.byKey = map[string]*recentTransfer{}
	}
	reading := &recentTransfer{entry: e}
	r.byKey[key] = reading
	return nil, func(view *record.View) {
		r.mu.Lock()
		defer r.mu.Unlock()
		reading.view = view
	}
}
