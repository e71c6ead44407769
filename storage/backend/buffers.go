package backend

import (
	"context"
	"fmt"
	"sync"

	"golang.org/x/sync/semaphore"

	"godwit/storage"
)

// BufferPool lends buffers from one budget of bytes. It provides the back-pressure of a node:
// callers wait, in the order of their calls, until the budget has capacity.
//
// Returned buffers are kept for reuse and count against the budget, so that used and idle buffers
// together never exceed it. A pool is safe for concurrent use.
type BufferPool struct {
	budget, largest int64
	sem             *semaphore.Weighted

	mu sync.Mutex
	// inUse and idle are the bytes in use and those kept for reuse, guarded
	// by mu; inUse+idle <= budget.
	inUse, idle int64
	// free holds the idle buffers by their capacity, guarded by mu.
	free map[int][][]byte
	// overhead is nil or the argument of SetOverhead, and withheld the part of sem that it has; guarded by mu.
	overhead func() int64
	withheld int64
	// reserve is the argument of SetReserve, guarded by mu.
	reserve int64
}

// NewBufferPool returns a pool that lends at most budgetBytes at a time.
func NewBufferPool(budgetBytes int64) *BufferPool {
	return &BufferPool{
		budget:  budgetBytes,
		largest: budgetBytes,
		sem:     semaphore.NewWeighted(budgetBytes),
		free:    make(map[int][][]byte),
	}
}

// Budget is the number of bytes the pool lends at most.
func (p *BufferPool) Budget() int64 { return p.budget }

// SetLargest allows a buffer of up to size bytes, which is lent alone if it exceeds the budget. It must be called
// before the pool is used.
func (p *BufferPool) SetLargest(size int64) { p.largest = size }

// SetOverhead makes memory outside the pool count against the budget. The function returns its current size in
// bytes, and must not block. Buffers are never taken back, and a single buffer may have the whole budget.
func (p *BufferPool) SetOverhead(size func() int64) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.overhead = size
}

// SetReserve leaves size bytes of the budget unused, in the same way as an overhead, and drops idle buffers for that.
func (p *BufferPool) SetReserve(size int64) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.reserve = size
	p.dropIdle()
}

// release returns bytes to the budget, except those that the overhead and the reserve need.
func (p *BufferPool) release(freed int64) {
	p.mu.Lock()
	defer p.mu.Unlock()
	var needed int64
	if p.inUse > 0 { // otherwise no Put would end a wait
		needed = p.reserve
		if p.overhead != nil {
			needed += p.overhead()
		}
	}
	p.withheld += freed
	if p.withheld >= needed {
		p.sem.Release(p.withheld - needed)
		p.withheld = needed
		return
	}
	if more := min(needed, p.budget-p.inUse) - p.withheld; more > 0 && p.sem.TryAcquire(more) {
		p.withheld += more
	}
}

// InUse returns the number of bytes in use.
func (p *BufferPool) InUse() int64 {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.inUse
}

// Get waits until the budget has capacity and returns a buffer of length n, whose content is
// arbitrary. It returns [storage.ErrInvalid] if n is negative or exceeds the largest size, and
// [storage.ErrUnavailable] if ctx ends first.
func (p *BufferPool) Get(ctx context.Context, n int) ([]byte, error) {
	if n < 0 || int64(n) > p.largest {
		return nil, &storage.Error{
			Op:   "get buffer",
			Name: fmt.Sprintf("part of %d bytes", n),
			Kind: storage.ErrInvalid,
			Err:  fmt.Errorf("memory budget is %d bytes; the file is too large to upload with this part size", p.largest),
		}
	}
	if n == 0 {
		return nil, nil
	}
	size := max(n, min(BufferSize(n), int(p.budget)))
	p.release(0) // the overhead may have changed
	if err := p.sem.Acquire(ctx, min(int64(size), p.budget)); err != nil {
		return nil, &storage.Error{Op: "get buffer", Name: fmt.Sprint(n), Kind: storage.ErrUnavailable, Err: err}
	}
	if buf := p.take(size); buf != nil {
		return buf[:n], nil
	}
	return make([]byte, n, size), nil
}

// Put returns a buffer from Get to the pool; the caller must not use it any more. The slice may be
// shortened at its end, never at its start.
func (p *BufferPool) Put(buf []byte) {
	size := cap(buf)
	if size == 0 {
		return
	}
	p.mu.Lock()
	p.inUse -= int64(size)
	p.idle += int64(size)
	p.free[size] = append(p.free[size], buf[:0])
	p.mu.Unlock()
	p.release(min(int64(size), p.budget))
}

// minOutgrown is the size in bytes from which idle buffers are dropped when one of twice their size is allocated.
const minOutgrown = 16 << 20

// take adds size to the bytes in use and returns an idle buffer of that size. If there is none, it
// drops other idle buffers until the pool is within its budget, and returns nil.
func (p *BufferPool) take(size int) []byte {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.inUse += int64(size)
	if list := p.free[size]; len(list) > 0 {
		p.idle -= int64(size)
		return p.pop(size)
	}
	// The parts of a stream double in size, and their earlier buffers would stay idle until it ends.
	for size >= minOutgrown*2 && len(p.free[size/2]) > 0 {
		p.pop(size / 2)
		p.idle -= int64(size / 2)
	}
	p.dropIdle()
	return nil
}

// dropIdle drops idle buffers until the pool is within its budget; mu is held.
func (p *BufferPool) dropIdle() {
	for class := range p.free {
		for len(p.free[class]) > 0 && p.inUse+p.idle+max(p.withheld, p.reserve) > p.budget {
			p.pop(class)
			p.idle -= int64(class)
		}
	}
}

// pop removes one idle buffer; mu is held.
func (p *BufferPool) pop(class int) []byte {
	list := p.free[class]
	last := len(list) - 1
	buf := list[last]
	list[last] = nil
	if last == 0 {
		delete(p.free, class)
	} else {
		p.free[class] = list[:last]
	}
	return buf
}

// BufferSize returns the capacity of a buffer for n bytes. Similar sizes share buffers: the capacities
// are powers of two up to 64 KiB, multiples of 64 KiB up to 1 MiB, multiples of 1 MiB up to 16 MiB, and
// multiples of 8 MiB above that. A budget holds few of the largest buffers, so with finer steps most of
// them would be dropped after one use.
func BufferSize(n int) int {
	const small, large, huge = 64 << 10, 1 << 20, 8 << 20
	switch {
	case n <= small:
		size := 4 << 10
		for size < n {
			size *= 2
		}
		return size
	case n <= large:
		return (n + small - 1) / small * small
	case n <= 2*huge:
		return (n + large - 1) / large * large
	default:
		return (n + huge - 1) / huge * huge
	}
}
