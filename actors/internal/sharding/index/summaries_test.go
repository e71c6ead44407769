package index

import (
	"compress/flate"
	"crypto/rand"
	"fmt"
	"reflect"
	"testing"
	"time"

	"godwit/actors/actorstest"
	"godwit/actors/record"
	"godwit/storage"
	"godwit/transfer"
	"godwit/transfer/errcode"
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

func compressed(t testing.TB, limit int, summaries ...Summary) []byte {
	t.Helper()
	w, _ := flate.NewWriter(nil, flate.BestSpeed)
	data, err := compressSummaries(w, summaries, limit)
	if err != nil {
		t.Fatal(err)
	}
	return data
}

func TestSummaryKeepsEntry(t *testing.T) {
	acknowledged := endedEntry("b", transfer.PhaseCanceled)
	acknowledged.acknowledged = true
	want := []Summary{
		TransferSummary(endedEntry("a", transfer.PhaseFailed), "v1"), TransferSummary(acknowledged, "v2"),
		EntitySummary(record.Address{Kind: record.KindTask, ID: "a"}, time.Unix(5, 6), "v3"),
	}
	got := decompressSummaries(compressed(t, maxShardBytes, want...))
	for _, s := range want {
		if !reflect.DeepEqual(got[s.At], s) {
			t.Errorf("%v is decoded as %+v, want %+v", s.At, got[s.At].Entry, s.Entry)
		}
	}
}

// TestSummariesOfLargeShard: a page stays within the size of a record.
func TestSummariesOfLargeShard(t *testing.T) {
	var all []Summary
	for range 300 {
		all = append(all, TransferSummary(endedEntry(rand.Text(), transfer.PhaseCompleted), "v"))
	}
	const limit = 2000
	data := compressed(t, limit, all...)
	if n := len(decompressSummaries(data)); len(data) > limit || n == 0 || n == len(all) {
		t.Errorf("%d of %d summaries in %d bytes", n, len(all), len(data))
	}
}

// TestSharedPage: two nodes write the summaries of their own shards into one page, and a removed
// summary is pruned.
func TestSharedPage(t *testing.T) {
	store := actorstest.Records()
	listed := map[int][]storage.Listed{}
	nodes := []*Summaries{NewSummaries(store), NewSummaries(store)}
	for shard, x := range nodes {
		x.Acquire(shard, &Contents{})
		for i := 0; len(listed[shard]) < minUnwritten; i++ {
			if id := fmt.Sprint("t", i); record.ShardOf(id) == shard {
				x.Add(TransferSummary(endedEntry(id, transfer.PhaseCompleted), "v"))
				listed[shard] = append(listed[shard], storage.Listed{Key: record.TransferKey(id), Version: "v"})
			}
		}
		x.Flush(t.Context())
	}
	nodes[1].Remove(record.AddressOf(listed[1][0].Key))
	nodes[1].write(t.Context(), true)
	contentsOf := NewSummaries(store).Read(t.Context(), []int{0, 1})
	for shard, unsummarized := range []int{0, 1} {
		if c := contentsOf(shard, listed[shard]); len(c.Keys) != unsummarized || len(c.Ended) != minUnwritten-unsummarized {
			t.Errorf("shard %d has %d summaries and %d records to read", shard, len(c.Ended), len(c.Keys))
		}
	}
}

func FuzzDecompressSummaries(f *testing.F) {
	f.Add(compressed(f, maxShardBytes, TransferSummary(endedEntry("a", transfer.PhaseFailed), "v")))
	f.Add(compressed(f, maxShardBytes, TransferSummary(endedEntry("a", transfer.PhaseQueued), "v")))
	f.Fuzz(func(t *testing.T, data []byte) {
		for at, s := range decompressSummaries(data) {
			if s.Entry != nil && !s.Entry.Terminal() {
				t.Errorf("%v has not ended", at)
			}
		}
	})
}
