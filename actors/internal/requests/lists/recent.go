package lists

import (
	"sync"

	"godwit/actors/internal/sharding/index"
	"godwit/actors/record"
)

// maxRecent is how many transfers a [Recent] keeps.
const maxRecent = 2000

// Recent keeps the transfers that lists have read, so that repeating a list reads no records. A transfer
// is forgotten when this node writes its record, and is not used once its entry has changed, as it does
// when its shard has been on another node. The zero value is ready to use and safe for concurrent use.
type Recent struct {
	mu    sync.Mutex
	byKey map[string]*recentTransfer
}

// recentTransfer has no snapshot while its record is being read.
type recentTransfer struct {
	entry *index.Entry
	view  *record.View
}

// Forget must be called after each attempt to write a record.
func (r *Recent) Forget(key string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	delete(r.byKey, key)
}

// find returns the kept snapshot of an entry. If there is none, it returns a function that keeps one. That
// function has no effect if the record was written in the meantime, so an outdated snapshot is never kept.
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
