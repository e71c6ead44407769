package shardactor

import (
	"context"
	"fmt"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"godwit/actors/internal/sharding/index"
	"godwit/actors/record"
	"godwit/storage"
	"godwit/transfer"
	"godwit/transfer/request"
)

func TestCrowdedNodeDeletesWhatIsOverdue(t *testing.T) {
	inRegistry(t, func(w *testFixture) {
		w.retention.Overdue = record.OverdueGrace
		for _, id := range []string{"older", "old", "recent"} {
			w.store(request.Spec{ID: id}, transfer.PhaseCompleted)
			<-time.After(13 * time.Hour)
		}
		w.begin()
		want := func(most int, ids ...string) {
			w.Helper()
			w.ask(&FitRetention{Most: most})
			<-time.After(time.Minute)
			var got []string
			for _, e := range w.ask(&List{Query: index.Query{Limit: 10}}).(*Listed).Entries {
				got = append(got, e.ID)
			}
			if !slices.Equal(got, ids) {
				w.Errorf("with room for %d transfers, the node keeps %v, want %v", most, got, ids)
			}
		}
		want(10, "older", "old", "recent")
		want(0, "recent")
	})
}

// slowDeletions is a store in which a deletion takes a second.
type slowDeletions struct {
	storage.RecordStore
	begun atomic.Int32
}

func (s *slowDeletions) Delete(ctx context.Context, key string, old storage.Version) error {
	s.begun.Add(1)
	<-time.After(time.Second)
	return s.RecordStore.Delete(ctx, key, old)
}

func TestFewShardsDeleteAtATime(t *testing.T) {
	inRegistryWith(t, true, func(w *testFixture) {
		const transfers = 4 * parallelSweeps
		store := &slowDeletions{RecordStore: w.records.Records}
		w.records.Records = store
		for n := range transfers {
			w.store(request.Spec{ID: fmt.Sprint("t", n)}, transfer.PhaseCompleted)
		}
		<-time.After(25 * time.Hour)
		w.begin()
		<-time.After(minSweepInterval + time.Second/2)
		if n := store.begun.Load(); n < parallelSweeps || n > 2*parallelSweeps {
			t.Errorf("%d deletions run at a time, want those of %d shards", n, parallelSweeps)
		}
		<-time.After(10 * time.Second)
		if left := w.ask(&List{Query: index.Query{Limit: 10}}).(*Listed).Entries; len(left) > 0 {
			t.Errorf("at least %d transfers are left", len(left))
		}
	})
}
