package recordlog

import (
	"context"
	"errors"
	"slices"
	"sync"

	"godwit/storage"
	"godwit/storage/disk"
)

// opKind is the kind of an operation.
type opKind int

const (
	opCreate opKind = iota
	opSwap
	opDelete
	// opBarrier waits until a sequence number is durable, without writing.
	opBarrier
	// opRun runs a function while writes from all processes are blocked.
	opRun
)

// op is an operation and its outcome.
type op struct {
	// name and key appear in errors.
	name, key string
	kind      opKind
	body      []byte
	old       storage.Version
	// run is the function for opRun. ran is set once it is called.
	run func() error
	ran bool

	// seq is the sequence number that must be durable before the outcome is reported.
	seq uint64
	// wrote is set if an entry was appended for the operation.
	wrote bool
	// version and err are the outcome. They are set before done is closed.
	version storage.Version
	err     error
	done    chan struct{}
}

// queue holds this process's operations that are waiting for the lock.
type queue struct {
	mu sync.Mutex
	// waiting is guarded by mu, as are the flags.
	waiting []*op
	// running is set while the worker goroutine is active. It exits when the queue is empty.
	running bool
	// busy is held while the worker goroutine executes a batch.
	busy   sync.Mutex
	closed bool
}

var errClosed = errors.New("store is closed")

// submit queues o, waits for it to be executed, and returns its result. One goroutine executes all queued operations as
// a batch with a single sync. If ctx is done first, o has no effect and submit returns ErrUnavailable.
func (l *Log) submit(ctx context.Context, o *op) error {
	o.done = make(chan struct{})
	start, err := l.queue.add(o)
	if err != nil {
		return &storage.Error{Op: o.name, Name: o.key, Kind: storage.ErrUnavailable, Err: err}
	}
	if start {
		go l.drain()
	}
	select {
	case <-o.done:
		return o.err
	case <-ctx.Done():
	}
	if l.queue.remove(o) {
		return &storage.Error{Op: o.name, Name: o.key, Kind: storage.ErrUnavailable, Err: ctx.Err()}
	}
	<-o.done
	return o.err
}

// add queues o and reports whether the caller must start the worker goroutine.
func (q *queue) add(o *op) (start bool, err error) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.closed {
		return false, errClosed
	}
	q.waiting = append(q.waiting, o)
	start = !q.running
	q.running = true
	return start, nil
}

// remove removes o unless it is being executed.
func (q *queue) remove(o *op) bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	i := slices.Index(q.waiting, o)
	if i < 0 {
		return false
	}
	q.waiting = slices.Delete(q.waiting, i, i+1)
	return true
}

// batchBytes is the total record body size at which a batch is full.
const batchBytes = 4 << 20

// nextBatch removes and returns the operations to execute next.
func (q *queue) nextBatch() []*op {
	q.mu.Lock()
	defer q.mu.Unlock()
	n := 0
	size := 0
	for n < len(q.waiting) && size < batchBytes {
		size += len(q.waiting[n].body)
		n++
	}
	if n == len(q.waiting) {
		batch := q.waiting
		q.waiting = nil
		return batch
	}
	batch := slices.Clone(q.waiting[:n])
	q.waiting = slices.Delete(q.waiting, 0, n)
	return batch
}

// stopIfEmpty reports whether the queue is empty. If so, the worker goroutine must exit, and the next call to add
// starts a new one.
func (q *queue) stopIfEmpty() bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	if len(q.waiting) > 0 {
		return false
	}
	q.running = false
	return true
}

// close fails all queued and future operations, and waits for the running batch to finish. It returns false if the
// queue was already closed.
func (q *queue) close() bool {
	q.mu.Lock()
	if q.closed {
		q.mu.Unlock()
		return false
	}
	q.closed = true
	waiting := q.waiting
	q.waiting = nil
	q.mu.Unlock()
	for _, o := range waiting {
		o.finish(storage.ErrUnavailable, errClosed)
	}
	q.busy.Lock()
	defer q.busy.Unlock()
	return true
}

// finish completes an operation with an error.
func (o *op) finish(kind storage.Kind, err error) {
	o.err = disk.Error(o.name, o.key, kind, err)
	close(o.done)
}

func (q *queue) isClosed() bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	return q.closed
}
