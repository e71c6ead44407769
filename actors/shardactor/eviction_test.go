package shardactor

import (
	"context"
	"fmt"
	"maps"
	"math/rand/v2"
	"reflect"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"godwit/actors/actorstest"
	"godwit/actors/internal/base/message"
	"godwit/actors/internal/sharding/index"
	"godwit/actors/record"
	"godwit/internal/seedtest"
	clusterpb "godwit/protos/godwit/cluster/v1"
	recordpb "godwit/protos/godwit/record/v1"
	"godwit/storage"
	"godwit/transfer"
	"godwit/transfer/errcode"
	"godwit/transfer/namespace"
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

// history makes random transfers and queries, from so few values that they often match.
type history struct{ *rand.Rand }

func oneOf[T any](h history, values ...T) T { return values[h.IntN(len(values))] }

func (h history) destination() string {
	return fmt.Sprint("file:///results/", oneOf(h, "a", "Ä", "100%25"), h.IntN(8))
}

func (h history) state(id string, phase transfer.Phase) *transfer.State {
	s := actorstest.Transfer(request.Spec{
		ID:          namespace.Plain(id),
		Source:      place.EndAt(fmt.Sprint("https://", oneOf(h, "one", "two"), ".example/", h.IntN(8))),
		Destination: place.EndAt(h.destination()),
		Labels:      oneOf(h, nil, map[string]string{"job": fmt.Sprint(h.IntN(3))}),
	}, phase)
	s.Spec.ID = id
	s.Created = s.Created.Add(-time.Duration(20+h.IntN(20)) * time.Minute)
	s.Spec.Size = int64(h.IntN(5)) - 1
	if !phase.Terminal() {
		return &s
	}
	s.Finished = s.Created.Add(time.Duration(h.IntN(5)) * time.Minute)
	s.Spec.Direction = oneOf(h, request.Download, request.Download, request.Upload)
	s.Spec.Group = oneOf(h, "", "g")
	s.Spec.CompletionGroup = oneOf(h, "", "", "c")
	s.Acknowledged = oneOf(h, time.Time{}, s.Finished)
	s.History = oneOf(h, nil, []transfer.Attempt{{Node: "n1", EndReason: transfer.NodeDied}, {Node: "n2"}})
	s.Gen = oneOf(h, transfer.Generation{}, transfer.Generation{Number: 1, Warning: errcode.Errorf(errcode.Protocol, "may be incomplete")})
	if phase == transfer.PhaseFailed {
		s.Err = errcode.Errorf(errcode.Status, "404")
	}
	return &s
}

func (h history) query() index.Query {
	q := index.Query{
		Namespace:  oneOf(h, "", "team", namespace.All),
		Order:      oneOf(h, index.ByCreation, index.ByEnd, index.BySize, index.ByID),
		Descending: oneOf(h, false, true),
		Limit:      1 + h.IntN(30),
	}
	for range h.IntN(3) {
		oneOf(h,
			func() { q.Statuses = []string{oneOf(h, "COMPLETED", "FAILED", "IDLE"), "CANCELED"} },
			func() { q.Labels = map[string]string{"job": oneOf(h, "", "1")} },
			func() { q.Direction = oneOf(h, request.Download, request.Upload) },
			func() { q.Kinds = []string{string(h.state("a", transfer.PhaseIdle).Spec.ListedKind())} },
			func() { q.Group = "g" },
			func() { q.CompletionGroup = "c" },
			func() { q.Unacknowledged = true },
			func() { q.TopLevel = true },
			func() { q.TakenFrom = "n1" },
			func() { q.Destinations = []string{index.DestinationKey(h.state("a", transfer.PhaseIdle))} },
			func() { q.Search = oneOf(h, "TWO.example/3", "results/a", "t1") },
			func() { q.NeedsAttention = true },
			func() { q.AttentionCode = string(oneOf(h, errcode.Protocol, errcode.Status)) },
		)()
	}
	return q
}

// TestSummariesEqualRecords compares what a node finds in summaries with what the decoded records say, after a
// version that writes no summaries has deleted, retried and replaced some records.
func TestSummariesEqualRecords(t *testing.T) {
	for seed := range seedtest.Seeds(3) {
		inRegistryWith(t, true, func(w *testFixture) {
			h := history{rand.New(rand.NewPCG(seed, 1))}
			ends := []transfer.Phase{transfer.PhaseCompleted, transfer.PhaseFailed, transfer.PhaseCanceled}
			records := map[string]*record.Transfer{}
			for i := 0; len(records) < 150; i++ {
				if id := namespace.Qualify(oneOf(h, namespace.Default, "team"), fmt.Sprint("t", i)); record.ShardOf(id) < usedShards {
					records[id] = w.write(h.state(id, oneOf(h, ends...)))
				}
			}
			w.summarize()
			changed := int32(0)
			for _, id := range slices.Sorted(maps.Keys(records)) {
				if h.IntN(12) > 0 {
					continue
				}
				if err := w.records.Delete(w.Context(), records[id].Key, records[id].Version); err != nil {
					w.Fatal(err)
				}
				delete(records, id)
				if h.IntN(3) > 0 {
					records[id] = actorstest.Write(w.records, h.state(id, oneOf(h, append(ends, transfer.PhaseIdle)...)), &recordpb.Owner{Node: "n"})
					changed++
				}
			}
			var decoded []*index.Entry
			for id := range records {
				rec, err := w.records.Read(w.Context(), id)
				if err != nil {
					w.Fatal(err)
				}
				decoded = append(decoded, new(index.EntryOf(rec.State())))
			}
			counting := &reads{RecordStore: w.records.Records}
			w.records.Records = counting
			w.begin()
			w.compareCounts(decoded, func(ns string) (_, _ map[string]int32) {
				status := w.ask(&Status{Namespace: ns}).(*clusterpb.StatusResult)
				return status.GetTransfers(), status.GetAttention()
			})
			w.compareCounts(decoded, w.packed(decoded).index.Counts)
			for range 40 {
				q := h.query()
				w.compareList(q, decoded, func(q *index.Query) ([]*index.Entry, *index.Cursor) {
					page := w.ask(&List{Query: *q}).(*Listed)
					return page.Entries, page.Next
				})
				w.compareList(q, decoded, w.packed(decoded).list)
			}
			if n := counting.n.Load(); n != changed {
				w.Errorf("%d records were read, but %d have changed", n, changed)
			}
		})
	}
}

// usedShards is so small that each shard has several transfers.
const usedShards = 32

// packed returns a new registry of a command, which can only list. decoded stands in for reading records.
func (w *testFixture) packed(decoded []*index.Entry) *registry {
	r := &registry{index: index.NewIndex(nil), shards: map[int]*shardRow{}}
	summaries := index.NewSummaries(w.records, nil, false)
	summaries.KeepPacked = true
	contentsOf := summaries.Read(w.Context(), nil)
	for n := range usedShards {
		listed, err := w.records.Records.ListVersions(w.Context(), record.ShardFolder(n), "", record.ListPage)
		if err != nil {
			w.Fatal(err)
		}
		contents := contentsOf(n, listed)
		r.shards[n] = &shardRow{state: shardReady}
		r.index.AddShard(n, &contents, func(time.Time) time.Duration { return 0 })
		for _, key := range contents.Keys {
			r.index.Put(decoded[slices.IndexFunc(decoded, func(e *index.Entry) bool { return e.ID == record.IDOfKey(key) })])
		}
	}
	return r
}

// TestCommandsUnpackLittle checks that the usual requests of a command decode the summaries of few shards.
func TestCommandsUnpackLittle(t *testing.T) {
	inRegistryWith(t, true, func(w *testFixture) {
		const count = 5 * usedShards
		var id string
		for i, stored := 0, 0; stored < count; i++ {
			if id = fmt.Sprint("t", i); record.ShardOf(id) < usedShards {
				w.store(request.Spec{ID: id}, transfer.PhaseCompleted)
				<-time.After(time.Second)
				stored++
			}
		}
		w.summarize()
		for name, c := range map[string]struct {
			query index.Query
			found int
		}{
			"a destination": {index.Query{Destination: "file:///results/" + id}, 1},
			"the latest":    {index.Query{Order: index.ByEnd, Descending: true}, 2},
			"the oldest":    {index.Query{}, 2},
			"live ones":     {index.Query{Statuses: []string{"QUEUED"}}, 0},
			"attention":     {index.Query{NeedsAttention: true}, 0},
		} {
			r := w.packed(nil)
			c.query.Limit = 2
			found, _ := r.list(&c.query)
			counts, _ := r.index.Counts("")
			if len(found) != c.found || counts["COMPLETED"] != count || r.index.Len() > c.found*count/8 {
				w.Errorf("%s: %d are found and %d counted after decoding %d", name, len(found), counts["COMPLETED"], r.index.Len())
			}
		}
	})
}

func (w *testFixture) compareCounts(entries []*index.Entry, counts func(ns string) (transfers, attention map[string]int32)) {
	w.Helper()
	x := index.NewIndex(nil)
	for _, e := range entries {
		x.Put(e)
	}
	for _, ns := range []string{"", "team"} {
		if got, want := fmt.Sprint(counts(ns)), fmt.Sprint(x.Counts(ns)); got != want {
			w.Errorf("the counts of %q are %s, want %s", ns, got, want)
		}
	}
}

// compareList compares all pages of a list with the entries that match.
func (w *testFixture) compareList(q index.Query, entries []*index.Entry, list func(*index.Query) ([]*index.Entry, *index.Cursor)) {
	w.Helper()
	want := slices.DeleteFunc(slices.Clone(entries), func(e *index.Entry) bool { return !e.Matches(&q) })
	slices.SortFunc(want, func(a, b *index.Entry) int {
		return q.Compare(index.PositionOf(a, q.Order), index.PositionOf(b, q.Order))
	})
	var got []*index.Entry
	for next := new(index.Cursor); next != nil; {
		q.After = *next
		var page []*index.Entry
		page, next = list(&q)
		got = append(got, page...)
	}
	same := func(a, b *index.Entry) bool {
		return a.Member() == b.Member() && a.Host() == b.Host() && a.Joined == b.Joined && reflect.DeepEqual(a.Brief(), b.Brief())
	}
	if !slices.EqualFunc(got, want, same) {
		w.Fatalf("%+v lists %d transfers that differ from the %d records that match", q, len(got), len(want))
	}
}

// TestEndedTransfersHaveNoRows checks that a shard keeps nothing about an ended transfer after each kind of request.
func TestEndedTransfersHaveNoRows(t *testing.T) {
	inShard(t, func(w *fixture) {
		wantRows := func(after string, want int) {
			t.Helper()
			if e := w.take().entries["a"]; e == nil || len(w.actor.transfers) != want || e.IsSummary() != (want == 0) {
				t.Fatalf("%d rows after %s, want %d; the entry is %+v", len(w.actor.transfers), after, want, e)
			}
		}
		w.write(request.Spec{ID: "a"}, transfer.PhaseCanceled, "dead")
		w.system.Root.Send(w.shard, &load{Keys: []string{"t/a"}})
		wantRows("loading", 0)
		for _, msg := range []any{
			&message.Get{ID: "a"},
			&message.PermitRequest{ID: "a"},
			&message.Command{ID: "a", Event: transfer.Acknowledge{}},
			&message.Create{ID: "a", View: record.View{State: actorstest.Transfer(request.Spec{ID: "a"}, transfer.PhaseQueued)}},
		} {
			if res := w.ask(msg); res.Err != nil || res.Created {
				t.Fatalf("%T: %+v", msg, res)
			}
			wantRows(fmt.Sprintf("%T", msg), 0)
		}
	})
}
