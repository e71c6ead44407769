package admission

import (
	"context"
	"fmt"
	"slices"
	"sync"

	"godwit/storage"
	"godwit/storage/backend"
	"godwit/transfer/namespace"
)

// tinyBuffer is the size up to which the first buffer of a job needs no admission. The slots bound
// the sum of those buffers.
const tinyBuffer = 256 << 10

// Memory shares the node's buffers among the jobs that keep small files in memory.
//
// A buffer is held for as long as its source takes, and cannot be taken back. So nobody gets all that
// is free: a job never holds more than it leaves to the others, and a namespace never more than
// three times what it leaves. A slow job then waits only for itself. Memory is safe for concurrent use.
type Memory struct {
	pool *backend.BufferPool
	// limit is the part of the pool for small files. The rest stays free for the parts of larger files.
	limit int

	mu sync.Mutex // guards what follows
	// used is the number of bytes that are lent; jobs and namespaces have it by name.
	used             int
	jobs, namespaces map[string]int
	// waiting has the requests in the order of their arrival.
	waiting []*memoryRequest
}

// memoryRequest is a call of [MemoryShare.Get] that waits.
type memoryRequest struct {
	*MemoryShare
	size    int
	granted chan struct{}
}

// NewMemory returns a Memory that lends the buffers of a pool.
func NewMemory(pool *backend.BufferPool) *Memory {
	return &Memory{
		pool:       pool,
		limit:      int(pool.Budget() / 4 * 3),
		jobs:       map[string]int{},
		namespaces: map[string]int{},
	}
}

// Largest returns the size in bytes of the largest buffer that a job can get.
func (m *Memory) Largest() int { return m.limit / 2 }

// MemoryShare lends buffers to one job.
type MemoryShare struct {
	memory         *Memory
	job, namespace string
}

// Share returns the share of the transfer or sync with a qualified id.
func (m *Memory) Share(id string) *MemoryShare {
	return &MemoryShare{memory: m, job: id, namespace: namespace.Of(id)}
}

// Get waits until the job may hold n more bytes, and returns a buffer of that length. Its errors are
// those of [backend.BufferPool.Get]; [storage.ErrInvalid] means that no job may ever hold so much.
func (s *MemoryShare) Get(ctx context.Context, n int) ([]byte, error) {
	m := s.memory
	if n == 0 {
		return nil, nil
	}
	r := &memoryRequest{MemoryShare: s, size: backend.BufferSize(n), granted: make(chan struct{})}
	if r.size > m.Largest() {
		cause := fmt.Errorf("the memory budget allows small files of %d bytes", m.Largest())
		return nil, &storage.Error{Op: "get buffer", Name: fmt.Sprint(n), Kind: storage.ErrInvalid, Err: cause}
	}
	m.mu.Lock()
	m.waiting = append(m.waiting, r)
	m.grant()
	m.mu.Unlock()

	select {
	case <-r.granted:
	case <-ctx.Done():
		m.withdraw(r)
		return nil, &storage.Error{Op: "get buffer", Name: fmt.Sprint(n), Kind: storage.ErrUnavailable, Err: ctx.Err()}
	}
	buffer, err := m.pool.Get(ctx, n)
	if err != nil {
		m.withdraw(r)
	}
	return buffer, err
}

// Put returns a buffer from Get, as [backend.BufferPool.Put] does.
func (s *MemoryShare) Put(buffer []byte) {
	m := s.memory
	m.pool.Put(buffer)
	m.mu.Lock()
	defer m.mu.Unlock()
	m.count(s, -cap(buffer))
	m.grant()
}

// withdraw takes back a request, whether it has been granted or not.
func (m *Memory) withdraw(r *memoryRequest) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if i := slices.Index(m.waiting, r); i >= 0 {
		m.waiting = slices.Delete(m.waiting, i, i+1)
	} else {
		m.count(r.MemoryShare, -r.size)
	}
	m.grant()
}

// grant grants the waiting requests that fit. Within a namespace, the jobs that hold nothing come
// first. Apart from that no request overtakes an earlier one of its job, so that a large file is
// not starved by smaller ones.
func (m *Memory) grant() {
	blockedNamespaces := map[string]bool{}
	m.waiting = slices.DeleteFunc(m.waiting, func(r *memoryRequest) bool {
		if m.jobs[r.job] > 0 {
			return false
		}
		if r.size > tinyBuffer && (blockedNamespaces[r.namespace] || !m.fits(r)) {
			blockedNamespaces[r.namespace] = true
			return false
		}
		m.lend(r)
		return true
	})
	blockedJobs := map[string]bool{}
	m.waiting = slices.DeleteFunc(m.waiting, func(r *memoryRequest) bool {
		if blockedNamespaces[r.namespace] || blockedJobs[r.job] || !m.fits(r) {
			blockedJobs[r.job] = true
			return false
		}
		m.lend(r)
		return true
	})
}

// fits reports whether a request would leave enough to other jobs and namespaces.
func (m *Memory) fits(r *memoryRequest) bool {
	left := m.limit - m.used - r.size
	return m.jobs[r.job]+r.size <= left && m.namespaces[r.namespace]+r.size <= 3*left
}

func (m *Memory) lend(r *memoryRequest) {
	m.count(r.MemoryShare, r.size)
	close(r.granted)
}

// count adds n bytes to what a job holds.
func (m *Memory) count(s *MemoryShare, n int) {
	m.used += n
	m.jobs[s.job] += n
	m.namespaces[s.namespace] += n
	if m.jobs[s.job] == 0 {
		delete(m.jobs, s.job)
	}
	if m.namespaces[s.namespace] == 0 {
		delete(m.namespaces, s.namespace)
	}
}

// Waits reports whether the job waits for a buffer.
func (s *MemoryShare) Waits() bool {
	m := s.memory
	m.mu.Lock()
	defer m.mu.Unlock()
	return slices.ContainsFunc(m.waiting, func(r *memoryRequest) bool { return r.job == s.job })
}
