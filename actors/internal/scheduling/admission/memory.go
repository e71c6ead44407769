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

// tinyBuffer is the maximum size of a job's first buffer that is granted without waiting. The limit on running jobs
// bounds the total size of such buffers.
const tinyBuffer = 256 << 10

// Memory limits the buffer memory of jobs that hold small files in memory. It is safe for concurrent use.
//
// Buffers cannot be taken back, so one slow job could block all others. To prevent that, a job may hold no more memory than
// remains free, and a namespace no more than three times that amount.
type Memory struct {
	pool *backend.BufferPool
	// limit is the number of pool bytes available for small files. The rest is reserved for parts of larger files.
	limit int

	mu               sync.Mutex     // guards the fields below
	used             int            // total allocated bytes
	jobs, namespaces map[string]int // allocated bytes by job and by namespace
	// waiting holds the pending requests in arrival order.
	waiting []*memoryRequest
}

// memoryRequest is a pending call to [MemoryShare.Get].
type memoryRequest struct {
	*MemoryShare
	size    int
	granted chan struct{}
}

// NewMemory returns a Memory that allocates buffers from pool.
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

// MemoryShare allocates buffers for one job.
type MemoryShare struct {
	memory         *Memory
	job, namespace string
}

// Share returns the buffer allocator for the transfer or sync with the given namespace-qualified ID.
func (m *Memory) Share(id string) *MemoryShare {
	return &MemoryShare{memory: m, job: id, namespace: namespace.Of(id)}
}

// Get blocks until the job may use n more bytes and returns a buffer of that length. It returns the same errors as
// [backend.BufferPool.Get], with [storage.ErrInvalid] if n exceeds the per-job maximum.
func (s *MemoryShare) Get(ctx context.Context, n int) ([]byte, error) {
	m := s.memory
	if n == 0 {
		return nil, nil
	}
	r := &memoryRequest{MemoryShare: s, size: backend.BufferSize(n), granted: make(chan struct{})}
	if r.size > m.Largest() {
		cause := fmt.Errorf("memory budget limits buffered files to %d bytes", m.Largest())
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

// Put releases a buffer obtained from Get, like [backend.BufferPool.Put].
func (s *MemoryShare) Put(buffer []byte) {
	m := s.memory
	m.pool.Put(buffer)
	m.mu.Lock()
	defer m.mu.Unlock()
	m.count(s, -cap(buffer))
	m.grant()
}

// withdraw cancels a request, whether or not it was granted.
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

// grant allocates memory to the waiting requests that fit.
func (m *Memory) grant() {
	// Serve jobs that hold no memory first.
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
	// Serve each job's requests in order, so that small files do not starve a large one.
	blockedJobs := map[string]bool{}
	m.waiting = slices.DeleteFunc(m.waiting, func(r *memoryRequest) bool {
		behindOther := blockedNamespaces[r.namespace] || blockedJobs[r.job]
		if behindOther || !m.fits(r) {
			blockedJobs[r.job] = true
			return false
		}
		m.lend(r)
		return true
	})
}

// fits reports whether r can be granted without starving others. Afterward, the job may hold at most as much memory as
// remains free, and its namespace at most three times as much.
func (m *Memory) fits(r *memoryRequest) bool {
	left := m.limit - m.used - r.size
	return m.jobs[r.job]+r.size <= left && m.namespaces[r.namespace]+r.size <= 3*left
}

func (m *Memory) lend(r *memoryRequest) {
	m.count(r.MemoryShare, r.size)
	close(r.granted)
}

// count adds n bytes to a job's memory usage.
func (m *Memory) count(s *MemoryShare, n int) {
	m.used += n
	addCount(m.jobs, s.job, n)
	addCount(m.namespaces, s.namespace, n)
}

// Waits reports whether the job is waiting for a buffer.
func (s *MemoryShare) Waits() bool {
	m := s.memory
	m.mu.Lock()
	defer m.mu.Unlock()
	return slices.ContainsFunc(m.waiting, func(r *memoryRequest) bool { return r.job == s.job })
}
