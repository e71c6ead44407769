package admission

import (
	"context"
	"log/slog"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"godwit/transfer/link"
	"godwit/transfer/request"
)

// testRecord is the shared state of one link.
type testRecord struct {
	mu     sync.Mutex
	shared link.Shared
}

func (r *testRecord) ChangeLink(_ context.Context, _ string, change func(link.Shared) (link.Shared, bool)) (link.Shared, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	next, changed := change(r.shared)
	if changed {
		r.shared = next
	}
	return r.shared, nil
}

// TestBudgetIsEnforced runs ten transfers with a budget of 1 GiB per day and crashes their node twice, so that it
// loses its unused reservation. Each transfer may have one read in flight.
func TestBudgetIsEnforced(t *testing.T) {
	synctest.Test(t, func(t *testing.T) { // the fake clock starts at midnight
		const budget, transfers = 1 << 30, 10
		store := &testRecord{}
		var moved []*atomic.Int64
		total := func() (sum int64) {
			for _, n := range moved {
				sum += n.Load()
			}
			return sum
		}
		life := func(lasts time.Duration) {
			ctx, kill := context.WithCancel(t.Context())
			lte := newLink(t, "lte", "20M")
			lte.Budget = link.Budget{Bytes: budget, Period: link.Day}
			l := NewLinks()
			l.Set(LinksConfig{Links: []*link.Link{lte}})
			go l.SyncAccounts(ctx, store, slog.New(slog.DiscardHandler))
			for range transfers {
				moved = append(moved, move(ctx, l, "a.example", request.Download))
			}
			time.Sleep(lasts)
			kill()
			time.Sleep(time.Second) // wait for all goroutines to exit
		}
		life(15 * time.Second)
		life(15 * time.Second)
		life(time.Minute)
		if n := total(); n > budget+transfers*mib || n < budget*90/100 {
			t.Errorf("%d bytes were moved with a budget of %d", n, budget)
		}
	})
}
