package upload

import (
	"sync"
	"time"
)

// maxRecent limits the number of entries in a [Recent].
const maxRecent = 1024

// Recent remembers what uploads have learned about servers or folders. The zero value is ready to use, and it is safe
// for concurrent use.
type Recent[V any] struct {
	mu      sync.Mutex
	entries map[string]recentEntry[V]
}

type recentEntry[V any] struct {
	value V
	until time.Time
}

// Get returns the value for key, and reports whether it is still valid.
func (r *Recent[V]) Get(key string) (V, bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	e := r.entries[key]
	return e.value, time.Now().Before(e.until)
}

// Put stores a value that is valid for the given lifetime.
func (r *Recent[V]) Put(key string, value V, lifetime time.Duration) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.entries == nil || len(r.entries) >= maxRecent {
		r.entries = map[string]recentEntry[V]{}
	}
	r.entries[key] = recentEntry[V]{value, time.Now().Add(lifetime)}
}
