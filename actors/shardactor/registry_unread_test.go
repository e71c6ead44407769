package shardactor

import (
	"cmp"
	"context"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"godwit/actors/internal/base/message"
	"godwit/actors/internal/sharding/index"
	"godwit/actors/record"
	clusterpb "godwit/protos/godwit/cluster/v1"
	"godwit/storage"
	"godwit/transfer"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

// reads counts the records of transfers that are read.
type reads struct {
	storage.RecordStore
	n atomic.Int32
}

func (r *reads) Get(ctx context.Context, key string) (storage.Record, error) {
	if record.AddressOf(key).Kind == record.KindTransfer {
		r.n.Add(1)
	}
	return r.RecordStore.Get(ctx, key)
}

// TestUnread requests transfers whose records are not read at the start.
func TestUnread(t *testing.T) {
	const ended = 50
	same := "file:///results/same"
	kinds := []request.Spec{{}, {Direction: request.Upload}, {Group: "g"}, {CompletionGroup: "g"}}
	list := func(q index.Query) func(w *testFixture) []string {
		return func(w *testFixture) (ids []string) {
			q.Limit = cmp.Or(q.Limit, 100)
			q.Order = index.ByID
			for _, e := range w.ask(&List{Query: q}).(*Listed).Entries {
				ids = append(ids, e.ID)
			}
			return ids
		}
	}
	for name, c := range map[string]struct {
		ask func(w *testFixture) []string
		// want has the ids in the response, and most is how many records may be read for it.
		want []string
		most int32
	}{
		"nothing":       {func(*testFixture) []string { return nil }, nil, 1},
		"a destination": {list(index.Query{Destination: same}), []string{"done"}, 3},
		"destinations":  {list(index.Query{Destinations: []string{same, "file:///none"}}), []string{"done"}, 3},
		"live ones":     {list(index.Query{Statuses: []string{"QUEUED"}}), []string{"live"}, 1},
		"attention":     {list(index.Query{NeedsAttention: true}), nil, 1},
		"a search":      {list(index.Query{Search: "same"}), []string{"done"}, ended + 2},
		"a page":        {list(index.Query{Limit: 3}), []string{"done", "live", "t0s"}, 7},
		"a later page":  {list(index.Query{Limit: 2, Descending: true, After: index.Cursor{ID: "t9ns"}}), []string{"t8ns", "t7ns"}, 6},
		"one": {func(w *testFixture) []string {
			return []string{string(w.ask(&message.Get{ID: "done"}).(*message.Result).Snapshot.State.Phase)}
		}, []string{"COMPLETED"}, 4},
		"the same id": {func(w *testFixture) []string {
			res := w.create(request.Spec{ID: "done", Destination: place.EndAt(same)})
			return []string{string(res.Snapshot.State.Phase)}
		}, []string{"COMPLETED"}, 5},
		"counts": {func(w *testFixture) []string {
			if n := w.ask(&Status{}).(*clusterpb.StatusResult).GetTransfers()["COMPLETED"]; n != ended+1 {
				t.Errorf("%d are completed", n)
			}
			return nil
		}, nil, 1},
	} {
		t.Run(name, func(t *testing.T) {
			inRegistryWith(t, &index.Ended{}, func(w *testFixture) {
				for i := range ended {
					spec := kinds[i%len(kinds)]
					spec.ID = "t" + time.Duration(i).String()
					w.store(spec, transfer.PhaseCompleted)
				}
				w.store(request.Spec{ID: "done", Destination: place.EndAt(same)}, transfer.PhaseCompleted)
				w.store(request.Spec{ID: "live"}, transfer.PhaseRunning)
				counting := &reads{RecordStore: w.records.Records}
				w.records.Records = counting
				w.begin()
				if got := c.ask(w); !slices.Equal(got, c.want) {
					t.Errorf("got %v, want %v", got, c.want)
				}
				if n := counting.n.Load(); n > c.most {
					t.Errorf("%d records are read, at most %d are needed", n, c.most)
				}
			})
		})
	}
}
