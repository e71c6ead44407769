package backend_test

import (
	"context"
	"errors"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"godwit/internal/speedtest"
	"godwit/storage"
	"godwit/storage/backend"
)

func TestBufferPoolWaitsForRoom(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		pool := backend.NewBufferPool(2 << 20)
		held, err := pool.Get(t.Context(), 2<<20)
		if err != nil {
			t.Fatal(err)
		}
		got := make(chan []byte, 1)
		go func() {
			buf, err := pool.Get(t.Context(), 1<<20)
			if err != nil {
				t.Error(err)
			}
			got <- buf
		}()
		synctest.Wait()
		select {
		case <-got:
			t.Fatal("a buffer was lent beyond the budget")
		default:
		}
		pool.Put(held)
		if buf := <-got; len(buf) != 1<<20 {
			t.Fatalf("length %d", len(buf))
		}
	})
}

func TestBufferPoolGivesUpWithItsContext(t *testing.T) {
	pool := backend.NewBufferPool(1 << 20)
	if _, err := pool.Get(t.Context(), 1<<20); err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	_, err := pool.Get(ctx, 1)
	if !errors.Is(err, storage.ErrUnavailable) || !errors.Is(err, context.Canceled) {
		t.Fatalf("got %v", err)
	}
	if got := pool.InUse(); got != 1<<20 {
		t.Fatalf("in use %d", got)
	}
}

func TestBufferPoolRefusesTheImpossible(t *testing.T) {
	pool := backend.NewBufferPool(1000)
	for _, n := range []int{-1, 1001} {
		if _, err := pool.Get(t.Context(), n); !errors.Is(err, storage.ErrInvalid) {
			t.Errorf("Get(%d): %v", n, err)
		}
	}
	buf, err := pool.Get(t.Context(), 1000)
	if err != nil || len(buf) != 1000 {
		t.Fatalf("the whole budget: %d bytes, %v", len(buf), err)
	}
	if empty, err := pool.Get(t.Context(), 0); err != nil || len(empty) != 0 {
		t.Fatalf("nothing: %v, %v", empty, err)
	}
}

func TestBufferPoolReusesBySize(t *testing.T) {
	pool := backend.NewBufferPool(64 << 20)
	first, err := pool.Get(t.Context(), 5<<20)
	if err != nil {
		t.Fatal(err)
	}
	pool.Put(first[:17])
	second, err := pool.Get(t.Context(), 5<<20-3)
	if err != nil {
		t.Fatal(err)
	}
	if &first[0] != &second[0] {
		t.Fatal("a buffer that would fit was not reused")
	}
}

// Many goroutines get buffers of different sizes: the budget is kept, and all buffers are
// returned.
func TestBufferPoolUnderLoad(t *testing.T) {
	speedtest.Slow(t)
	const budget = 8 << 20
	pool := backend.NewBufferPool(budget)
	var wg sync.WaitGroup
	for worker := range 16 {
		wg.Go(func() {
			for i := range 200 {
				buf, err := pool.Get(t.Context(), 1+(worker*7919+i*104729)%(3<<20))
				if err != nil {
					t.Error(err)
					return
				}
				if used := pool.InUse(); used > budget {
					t.Errorf("%d bytes lent out of %d", used, budget)
				}
				buf[0] = byte(worker)
				pool.Put(buf)
			}
		})
	}
	wg.Wait()
	if used := pool.InUse(); used != 0 {
		t.Fatalf("%d bytes never came back", used)
	}
}

func TestLargeBuffersShareFewSizes(t *testing.T) {
	sizes := map[int]bool{}
	for n := 16<<20 + 1; n <= 32<<20; n += 100_000 {
		size := backend.BufferSize(n)
		if size < n || size > n+n/2 {
			t.Fatalf("a buffer of %d bytes for %d", size, n)
		}
		sizes[size] = true
	}
	if len(sizes) > 2 {
		t.Errorf("%d sizes of buffers between 16 and 32 MiB, want at most 2", len(sizes))
	}
}

func TestBufferBeyondTheBudgetIsLentAlone(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const budget, largest = 1 << 20, 3 << 20
		pool := backend.NewBufferPool(budget)
		pool.SetLargest(largest)
		if _, err := pool.Get(t.Context(), largest+1); !errors.Is(err, storage.ErrInvalid) {
			t.Errorf("a buffer beyond the largest size: %v", err)
		}
		for _, size := range []int{largest, budget + 1, budget} {
			buf, err := pool.Get(t.Context(), size)
			if err != nil || len(buf) != size {
				t.Fatalf("got %d bytes, %v; want %d", len(buf), err, size)
			}
			ctx, cancel := context.WithTimeout(t.Context(), time.Second)
			if _, err := pool.Get(ctx, 1); err == nil {
				t.Errorf("a second buffer was lent beside one of %d bytes", size)
			}
			cancel()
			pool.Put(buf)
		}
	})
}

func TestReserveDropsIdleBuffers(t *testing.T) {
	const size = 4 << 10
	for reserve, wantReuse := range map[int64]bool{size: true, size + 1: false} {
		p := backend.NewBufferPool(2 * size)
		first, _ := p.Get(t.Context(), size)
		p.Put(first)
		p.SetReserve(reserve)
		second, _ := p.Get(t.Context(), size)
		if reused := &first[0] == &second[0]; reused != wantReuse {
			t.Errorf("with a reserve of %d bytes, reuse is %v, want %v", reserve, reused, wantReuse)
		}
	}
}

func TestBufferPoolDropsOutgrownBuffers(t *testing.T) {
	for size, wantReuse := range map[int]bool{8 << 20: true, 16 << 20: false} {
		pool := backend.NewBufferPool(256 << 20)
		first, _ := pool.Get(t.Context(), size)
		pool.Put(first)
		if _, err := pool.Get(t.Context(), 2*size); err != nil {
			t.Fatal(err)
		}
		if again, _ := pool.Get(t.Context(), size); (&again[0] == &first[0]) != wantReuse {
			t.Errorf("a buffer of %d bytes was reused: %t, want %t", size, !wantReuse, wantReuse)
		}
	}
}
