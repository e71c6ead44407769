package watch

import (
	"context"
	"slices"
	"sync"
)

// feed delivers the latest value for each key to any number of readers. A slow reader skips intermediate values but
// never gets stale ones, and does not block the publisher or other readers. The zero value is ready to use.
type feed[T any] struct {
	mu sync.Mutex
	// readers maps each key to its subscribers.
	readers map[string][]*reader[T]
}

// allKeys is the key for readers that subscribe to all keys. No transfer has this ID.
const allKeys = ""

// publish sets the latest value of key. It does not block.
func (f *feed[T]) publish(key string, v T) {
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, r := range f.readers[key] {
		r.offer(key, v)
	}
	for _, r := range f.readers[allKeys] {
		r.offer(key, v)
	}
}

// subscribe returns a reader for the given keys, or for all keys if there are none. It gets values
// that are published from now on, and must be closed.
func (f *feed[T]) subscribe(keys ...string) *reader[T] {
	if len(keys) == 0 {
		keys = []string{allKeys}
	}
	r := &reader[T]{feed: f, keys: slices.Clone(keys), latest: map[string]T{}, ready: make(chan struct{}, 1)}
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.readers == nil {
		f.readers = map[string][]*reader[T]{}
	}
	for _, key := range keys {
		f.readers[key] = append(f.readers[key], r)
	}
	return r
}

// onlyBatched reports whether every subscriber to key receives its values in batches, so that none needs an update
// immediately. It is also true if there are no subscribers.
func (f *feed[T]) onlyBatched(key string) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	return len(f.readers[allKeys]) == 0 && !slices.ContainsFunc(f.readers[key], func(r *reader[T]) bool { return !r.batched() })
}

// hasReaders reports whether anyone subscribes to key.
func (f *feed[T]) hasReaders(key string) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	return len(f.readers[allKeys])+len(f.readers[key]) > 0
}

// Len returns the number of keys that have readers.
func (f *feed[T]) Len() int {
	f.mu.Lock()
	defer f.mu.Unlock()
	return len(f.readers)
}

// reader receives the values of a subscription. It is not safe for concurrent use.
type reader[T any] struct {
	feed *feed[T]
	keys []string

	mu     sync.Mutex
	latest map[string]T // guarded by mu
	order  []string     // keys of latest, oldest first; guarded by mu
	ready  chan struct{}
}

func (r *reader[T]) offer(key string, v T) {
	r.mu.Lock()
	if _, ok := r.latest[key]; !ok {
		r.order = append(r.order, key)
	}
	r.latest[key] = v
	r.mu.Unlock()
	select {
	case r.ready <- struct{}{}:
	default:
	}
}

// batched reports whether the reader subscribes to enough keys that it receives values in batches.
func (r *reader[T]) batched() bool { return len(r.keys) >= batchMinimum }

// Ready returns a channel that is signaled when poll may have a value.
func (r *reader[T]) Ready() <-chan struct{} { return r.ready }

// Next waits for a new value and returns it. If ctx is done first, it returns ctx's error.
func (r *reader[T]) Next(ctx context.Context) (T, error) {
	for {
		if v, ok := r.poll(); ok {
			return v, nil
		}
		select {
		case <-r.ready:
		case <-ctx.Done():
			var zero T
			return zero, context.Cause(ctx)
		}
	}
}

// peek returns the pending value for key without consuming it, or false if there is none.
func (r *reader[T]) peek(key string) (T, bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	v, ok := r.latest[key]
	return v, ok
}

// poll returns a new value without blocking, or false if there is none.
func (r *reader[T]) poll() (T, bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if len(r.order) == 0 {
		var zero T
		return zero, false
	}
	key := r.order[0]
	r.order = r.order[1:]
	v := r.latest[key]
	delete(r.latest, key)
	return v, true
}

// Close ends the subscription.
func (r *reader[T]) Close() {
	r.feed.mu.Lock()
	defer r.feed.mu.Unlock()
	readers := r.feed.readers
	for _, key := range r.keys {
		readers[key] = slices.DeleteFunc(readers[key], func(other *reader[T]) bool { return other == r })
		if len(readers[key]) == 0 {
			delete(readers, key)
		}
	}
}
