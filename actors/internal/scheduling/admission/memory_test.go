package admission

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"testing/synctest"

	"godwit/storage"
	"godwit/storage/backend"
)

// The tests use a unit that keeps buffers small but still larger than tinyBuffer.
const (
	testBudget = 16 << 20
	testFile   = 1 << 20
)

// ask requests a buffer in the background and sends it on the returned channel once it is granted.
func ask(ctx context.Context, s *MemoryShare, n int) chan []byte {
	granted := make(chan []byte, 1)
	go func() {
		if buffer, err := s.Get(ctx, n); err == nil {
			granted <- buffer
		}
	}()
	synctest.Wait()
	return granted
}

// fill requests more than the budget for each job, and returns the buffers that are granted.
func fill(ctx context.Context, m *Memory, n int, jobs ...string) (held [][]byte) {
	for range testBudget / n {
		for _, job := range jobs {
			if granted := ask(ctx, m.Share(job), n); len(granted) > 0 {
				held = append(held, <-granted)
			}
		}
	}
	return held
}

func TestSlowJobCannotExhaustMemory(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := NewMemory(backend.NewBufferPool(testBudget))
		if held := fill(t.Context(), m, testFile, "slow"); len(held) != 6 {
			t.Errorf("one job holds %d MiB, want half of 12", len(held))
		}
		if len(ask(t.Context(), m.Share("other"), testFile)) == 0 {
			t.Error("another job waits")
		}
	})
}

func TestNamespaceCannotExhaustMemory(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := NewMemory(backend.NewBufferPool(testBudget))
		var jobs []string
		for i := range 20 {
			jobs = append(jobs, fmt.Sprint("_ml.", i))
		}
		if held := fill(t.Context(), m, testFile, jobs...); len(held) != 9 {
			t.Errorf("one namespace holds %d MiB, want three quarters of 12", len(held))
		}
		if len(ask(t.Context(), m.Share("_web.x"), testFile)) == 0 {
			t.Error("another namespace waits")
		}
		if len(ask(t.Context(), m.Share("_ml.tiny"), 3)) == 0 {
			t.Error("a tiny file of the same namespace waits")
		}
	})
}

func TestJobWithoutMemoryHasPriority(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := NewMemory(backend.NewBufferPool(testBudget))
		held := fill(t.Context(), m, testFile, "a", "b")
		late := ask(t.Context(), m.Share("late"), 3*testFile)
		if len(late) > 0 {
			t.Fatal("the request did not have to wait")
		}
		m.Share("a").Put(held[0])
		m.Share("b").Put(held[1])
		synctest.Wait()
		if len(late) == 0 {
			t.Error("the jobs that hold memory have taken what they returned")
		}
	})
}

func TestCanceledRequestsReleaseMemory(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		pool := backend.NewBufferPool(testBudget)
		m := NewMemory(pool)
		ctx, cancel := context.WithCancel(t.Context())
		held := fill(ctx, m, testFile, "a")
		rest, _ := pool.Get(ctx, testBudget-len(held)*testFile)
		ask(ctx, m.Share("admitted, but the pool is empty"), testFile)
		cancel()
		synctest.Wait()
		pool.Put(rest)
		for _, buffer := range held {
			m.Share("a").Put(buffer)
		}
		if m.used != 0 || len(m.jobs)+len(m.namespaces)+len(m.waiting) > 0 || pool.InUse() != 0 {
			t.Errorf("%d bytes used, jobs %v, %d waiting", m.used, m.jobs, len(m.waiting))
		}
	})
}

func TestOversizedBufferIsRejected(t *testing.T) {
	share := NewMemory(backend.NewBufferPool(testBudget)).Share("a")
	if _, err := share.Get(t.Context(), 6<<20+1); !errors.Is(err, storage.ErrInvalid) {
		t.Errorf("got %v", err)
	}
	if _, err := share.Get(t.Context(), 6<<20); err != nil {
		t.Error(err)
	}
}
