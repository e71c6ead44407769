package fetch

import "sync"

// hashQueue hashes the parts of a download in order from memory, because its store cannot read them back. Parts are
// identified by their offsets. It is safe for concurrent use.
//
// With several connections, each fetches one part and keeps it until the earlier ones are hashed. Waiting parts must not
// take the memory that an earlier one needs, so parts get their buffers in order, and a part is dropped if the one that it
// waits for has none.
type hashQueue struct {
	// hasher is used only by the worker that has the next part.
	hasher *Hasher

	mu      sync.Mutex
	changed *sync.Cond
	// next is the first part that is not hashed, and dropped is the last part that must be fetched again, or -1.
	next, dropped int64
	// buffered holds the parts that have a buffer.
	buffered map[int64]bool
}

func newHashQueue(h *Hasher) *hashQueue {
	q := &hashQueue{hasher: h, next: h.Size, dropped: -1, buffered: map[int64]bool{}}
	q.changed = sync.NewCond(&q.mu)
	return q
}

// enter records that a part has a buffer.
func (q *hashQueue) enter(offset int64) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.buffered[offset] = true
}

// leave records that a part was hashed or dropped.
func (q *hashQueue) leave(offset int64) {
	q.mu.Lock()
	defer q.mu.Unlock()
	delete(q.buffered, offset)
	if offset >= q.next {
		q.dropped = max(q.dropped, offset)
	}
	q.changed.Broadcast()
}

// allowsAfter reports whether another connection may start after the given part. Dropped parts are fetched again
// without one, so that a part that always fails ends the attempt.
func (q *hashQueue) allowsAfter(offset int64) bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	available := offset < q.next || q.buffered[offset]
	return q.dropped < q.next && available
}

// await waits until all earlier parts are hashed. It returns false if one of them was dropped.
func (q *hashQueue) await(offset int64) bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	for q.next < offset && q.buffered[q.next] {
		q.changed.Wait()
	}
	return q.next >= offset
}

// add hashes a part if it is the next one, and returns the state after the first size bytes. Otherwise it returns nil.
func (q *hashQueue) add(offset int64, data []byte) (state []byte, size int64) {
	q.mu.Lock()
	isNext := offset == q.next
	q.mu.Unlock()
	if !isNext {
		return nil, 0
	}
	_, _ = q.hasher.Write(data) // never fails
	state = q.hasher.State()
	q.mu.Lock()
	defer q.mu.Unlock()
	q.next += int64(len(data))
	q.changed.Broadcast()
	return state, q.next
}

// mayHashInParallel reports whether a download with a hashQueue may use several connections. That takes a request for each
// part, and a hash that covers all stored parts.
func (f *fetcher) mayHashInParallel() bool {
	stored := f.Gen.Ledger.Intervals()
	covered := len(stored) == 0 || f.Gen.Plan.End(stored[len(stored)-1][1]) <= f.hash.next
	return covered && f.ManyRequests && f.Readers == nil
}

func (f *fetcher) hashesInParallel() bool { return f.hash != nil && f.connectionLimit > 1 }

// hashAllowsWorker reports whether the hashQueue allows another connection.
func (f *fetcher) hashAllowsWorker() bool {
	for id := range f.workers {
		part, _ := f.dispatcher.Run(id)
		if offset, _ := f.Gen.Plan.Part(part); !f.hash.allowsAfter(offset) {
			return false
		}
	}
	return true
}

// awaitHash waits until the worker's complete part can be hashed. It returns false if the part must be dropped.
func (w *worker) awaitHash(offset int64) bool {
	if w.left == 0 {
		w.closeAnswer() // the earlier part may need the connection
	}
	w.run.AwaitSource(1)
	defer w.run.AwaitSource(-1)
	return w.hash.await(offset)
}
