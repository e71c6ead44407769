package shardactor

import (
	"slices"
	"testing"
	"time"

	"godwit/actors/internal/sharding/index"
	"godwit/actors/record"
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
