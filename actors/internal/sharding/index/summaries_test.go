package index

import (
	"crypto/rand"
	"fmt"
	"reflect"
	"slices"
	"testing"
	"time"

	"godwit/actors/actorstest"
	"godwit/actors/record"
	"godwit/storage"
	"godwit/transfer"
	"godwit/transfer/errcode"
	"godwit/transfer/namespace"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

func endedEntry(id string, phase transfer.Phase) *Entry {
	return new(EntryOf(&transfer.State{
		Phase: phase, Created: time.Unix(1, 2), Finished: time.Unix(3, 4), Attempts: 1, Err: &errcode.Error{Code: errcode.Mismatch},
		Spec: request.Spec{
			ID: id, Direction: request.Download, Source: place.EndAt("https://origin.example/" + id), Destination: place.EndAt("file:///results/" + id), Size: 7,
			Priority: "HIGH", Group: "g", CompletionGroup: "c", Labels: map[string]string{"k": "v"},
		},
	}))
}

func summaryOf(e *Entry, v storage.Version) Summary { return e.Summarize(v, 0).summary() }

func compressed(t testing.TB, limit int, summaries ...Summary) []byte {
	t.Helper()
	data, err := compressSummaries(summaries, limit, true)
	if err != nil {
		t.Fatal(err)
	}
	return data
}

func TestSummaryKeepsEntry(t *testing.T) {
	acknowledged := endedEntry("b", transfer.PhaseCanceled)
	acknowledged.acknowledged = true
	want := []Summary{
		summaryOf(endedEntry("a", transfer.PhaseFailed), "v1"), summaryOf(acknowledged, "v2"),
		summaryOf(endedEntry(namespace.Qualify("team", "a"), transfer.PhaseFailed), "v4"),
		EntitySummary(record.Address{Kind: record.KindTask, ID: "a"}, time.Unix(5, 6), "v3"),
	}
	got := decompressSummaries(compressed(t, maxOwnBytes, want...))
	for i, s := range want {
		if !reflect.DeepEqual(got[i], s) {
			t.Errorf("%v is decoded as %+v, want %+v", s.At, got[i].Entry, s.Entry)
		}
	}
}

// TestSummariesOfLargeShard: a page stays within the size of a record.
func TestSummariesOfLargeShard(t *testing.T) {
	var all []Summary
	for range 300 {
		all = append(all, summaryOf(endedEntry(rand.Text(), transfer.PhaseCompleted), "v"))
	}
	const limit = 2000
	data := compressed(t, limit, all...)
	if n := len(decompressSummaries(data)); len(data) > limit || n == 0 || n == len(all) {
		t.Errorf("%d of %d summaries in %d bytes", n, len(all), len(data))
	}
	var listed []storage.Listed
	for _, s := range all {
		listed = append(listed, storage.Listed{Key: s.At.Key(), Version: "v"})
	}
	if c, ok := packedContentsOf(listed, data); !ok || len(c.Keys)+len(decompressSummaries(data)) != len(all) {
		t.Errorf("the outline is valid: %v, and leaves %d records to read", ok, len(c.Keys))
	}
}

// fillShard adds summaries to a shard, with URLs that cannot be compressed, and returns the shard's listing.
func fillShard(x *Index, shard, count, urlBytes int) (listed []storage.Listed) {
	for i := 0; len(listed) < count; i++ {
		if id := fmt.Sprint("t", i); record.ShardOf(id) == shard {
			e := endedEntry(id, transfer.PhaseCompleted)
			for len(e.urls) < urlBytes {
				e.urls += rand.Text()
			}
			x.Put(e.Summarize("v", 0))
			listed = append(listed, storage.Listed{Key: record.TransferKey(id), Version: "v"})
		}
	}
	return listed
}

// TestSharedPage: two nodes write the summaries of their own shards into one page, and a removed
// summary is pruned.
func TestSharedPage(t *testing.T) {
	store := actorstest.Records()
	listed := map[int][]storage.Listed{}
	nodes := []*Summaries{NewSummaries(store, NewIndex(nil), true), NewSummaries(store, NewIndex(nil), true)}
	for shard, x := range nodes {
		listed[shard] = fillShard(x.index, shard, overNetwork.least, 0)
		x.Flush(t.Context())
	}
	nodes[1].index.Remove(&Entry{ID: record.IDOfKey(listed[1][0].Key)})
	nodes[1].write(t.Context(), threshold{least: 1000, share: 1, prune: true})
	contentsOf := NewSummaries(store, nil, true).Read(t.Context(), []int{0, 1})
	for shard, unsummarized := range []int{0, 1} {
		if c := contentsOf(shard, listed[shard]); len(c.Keys) != unsummarized || len(c.Ended) != overNetwork.least-unsummarized {
			t.Errorf("shard %d has %d summaries and %d records to read", shard, len(c.Ended), len(c.Keys))
		}
	}
}

// TestShardOutgrowsPage: a shard gets a record of its own, and its next owner empties that record when the
// summaries fit into the page again.
func TestShardOutgrowsPage(t *testing.T) {
	store := actorstest.Records()
	wantIn := func(want ...string) {
		t.Helper()
		keys := []string{record.EndedPageKey(0), record.EndedShardKey(0)}
		keys = slices.DeleteFunc(keys, func(key string) bool { return len(store.ReadEnded(t.Context(), key)) == 0 })
		if !slices.Equal(keys, want) {
			t.Fatalf("the summaries are in %v, want %v", keys, want)
		}
	}
	first := NewSummaries(store, NewIndex(nil), true)
	fillShard(first.index, 0, 40, 0)
	first.Flush(t.Context())
	wantIn(record.EndedPageKey(0))
	listed := fillShard(first.index, 0, 80, 2000)
	first.Flush(t.Context())
	wantIn(record.EndedShardKey(0))

	next := NewSummaries(store, NewIndex(nil), true)
	contents := next.Read(t.Context(), []int{0})(0, listed)
	if len(contents.Keys) > 0 {
		t.Errorf("%d of %d records must be read", len(contents.Keys), len(listed))
	}
	next.index.AddShard(0, &contents, func(time.Time) time.Duration { return 0 })
	for _, l := range listed[1:] {
		next.index.Remove(&Entry{ID: record.IDOfKey(l.Key)})
	}
	next.write(t.Context(), threshold{least: 1000, share: 1, prune: true})
	wantIn(record.EndedPageKey(0))
}

func TestCommandsDoNotRepeatEachOthersSummaries(t *testing.T) {
	store := actorstest.Records()
	flush := func(x *Summaries, count int) (stored int) {
		listed := fillShard(x.index, 0, count, 0)
		x.Flush(t.Context())
		return len(NewSummaries(store, nil, false).Read(t.Context(), []int{0})(0, listed).Ended)
	}
	second := NewSummaries(store, NewIndex(nil), false)
	got := []int{flush(NewSummaries(store, NewIndex(nil), false), 10), flush(second, 11), flush(second, 20)}
	if want := []int{10, 10, 20}; !slices.Equal(got, want) {
		t.Errorf("the store had %v summaries, want %v", got, want)
	}
}

func FuzzDecompressSummaries(f *testing.F) {
	f.Add(compressed(f, maxOwnBytes, summaryOf(endedEntry("a", transfer.PhaseFailed), "v")))
	f.Add(compressed(f, maxOwnBytes, summaryOf(endedEntry("a", transfer.PhaseQueued), "v")))
	f.Fuzz(func(t *testing.T, data []byte) {
		if c, ok := packedContentsOf([]storage.Listed{{Key: record.TransferKey("a"), Version: "v"}}, data); ok {
			c.FirstEnd() // it must not panic
		}
		for _, s := range decompressSummaries(data) {
			if s.Entry != nil && !s.Entry.Terminal() {
				t.Errorf("%v has not ended", s.At)
			}
		}
	})
}
