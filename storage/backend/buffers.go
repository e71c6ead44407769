package backend

import (
	"context"
	"fmt"
	"sync"

	"golang.org/x/sync/semaphore"

	"godwit/storage"
)

// BufferPool hands out buffers from a shared memory budget. It provides back-pressure for a node: callers wait in FIFO
// order until enough of the budget is free.
//
// Returned buffers are kept for reuse and count against the budget, so that used and idle buffers together never exceed
// it. A pool is safe for concurrent use.
type BufferPool struct {
	budget, largest int64
	sem             *semaphore.Weighted

	mu sync.Mutex
	// inUse and idle are the number of bytes in use and kept for reuse, respectively. Both are guarded by mu, and
	// inUse+idle <= budget.
	inUse, idle int64
	// free holds the idle buffers by their capacity, guarded by mu.
	free map[int][][]byte
	// overhead is the function passed to SetOverhead, or nil. withheld is the number of bytes of sem held back for the
	// overhead and the reserve. Both are guarded by mu.
	overhead func() int64
	withheld int64
	// reserve is the size passed to SetReserve. It is guarded by mu.
	reserve int64
}

// NewBufferPool returns a pool that hands out at most budgetBytes at a time.
func NewBufferPool(budgetBytes int64) *BufferPool {
	return &BufferPool{
		budget:  budgetBytes,
		largest: budgetBytes,
		sem:     semaphore.NewWeighted(budgetBytes),
		free:    make(map[int][][]byte),
	}
}

// Budget returns the pool's memory budget in bytes.
func (p *BufferPool) Budget() int64 { return p.budget }

// SetLargest sets the maximum buffer size in bytes. A buffer larger than the budget is handed out only while no other
// buffer is in use. SetLargest must be called before the pool is used.
func (p *BufferPool) SetLargest(size int64) { p.largest = size }

// SetOverhead counts memory outside the pool against the budget. The size function returns the current amount in bytes
// and must not block. Buffers in use are never reclaimed, and a single buffer may still use the whole budget.
func (p *BufferPool) SetOverhead(size func() int64) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.overhead = size
}

// SetReserve sets aside size bytes of the budget for memory that is used outside the pool, and drops idle buffers if
// necessary. It is like SetOverhead with a fixed amount.
func (p *BufferPool) SetReserve(size int64) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.reserve = size
	p.dropIdle()
}

// release returns freed bytes to the budget, holding back enough to cover the overhead and the reserve.
func (p *BufferPool) release(freed int64) {
	p.mu.Lock()
	defer p.mu.Unlock()
	var needed int64
	if p.inUse > 0 { // with no buffer in use, no Put would wake a waiter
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

// Get waits until enough of the budget is free and returns a buffer of length n with arbitrary contents. It returns
// [storage.ErrInvalid] if n is negative or exceeds the maximum buffer size, and [storage.ErrUnavailable] if ctx is done
// first.
func (p *BufferPool) Get(ctx context.Context, n int) ([]byte, error) {
	if n < 0 || int64(n) > p.largest {
		return nil, &storage.Error{
			Op:   "get buffer",
			Name: fmt.Sprintf("part of %d bytes", n),
			Kind: storage.ErrInvalid,
			Err:  fmt.Errorf("too large for this machine's memory, which allows parts of %d bytes; use a smaller --part-size or more memory", p.largest),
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

// Put returns a buffer obtained from Get to the pool. The caller must not use it afterwards. The slice may have been
// truncated, but must start at the same address.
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

// minOutgrown is the size in bytes from which idle buffers are freed early. When a stream's part size doubles, it no
// longer needs its previous buffers, so those of at least this size are dropped.
const minOutgrown = 16 << 20

// take adds size to the bytes in use and returns an idle buffer of that size. If there is none, it
// drops other idle buffers until the pool is within its budget, and returns nil.
func (p *BufferPool) take(size int) []byte {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.inUse += int64(size)
	if len(p.free[size]) > 0 {
		return p.pop(size)
	}
	// Drop idle buffers of half this size. A stream's part size keeps doubling, so they would otherwise go unused until
	// the stream finishes.
	for size >= minOutgrown*2 && len(p.free[size/2]) > 0 {
		p.pop(size / 2)
	}
	p.dropIdle()
	return nil
}

// dropIdle drops idle buffers until the pool is within its budget. p.mu must be held.
func (p *BufferPool) dropIdle() {
	for class := range p.free {
		for len(p.free[class]) > 0 && p.inUse+p.idle+max(p.withheld, p.reserve) > p.budget {
			p.pop(class)
		}
	}
}

// pop removes and returns an idle buffer. p.mu must be held.
func (p *BufferPool) pop(class int) []byte {
	p.idle -= int64(class)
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

// BufferSize returns the capacity of a buffer for n bytes. Sizes are rounded up so that buffers can be reused: to a
// power of two up to 64 KiB, a multiple of 64 KiB up to 1 MiB, a multiple of 1 MiB up to 16 MiB, and a multiple of 8
// MiB above that. Only a few large buffers fit in the memory budget, so with finer size classes most of them would be
// dropped after a single use.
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
