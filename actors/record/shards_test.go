package record

import (
	"context"
	"fmt"
	"slices"
	"testing"

	"godwit/storage"
	"godwit/storage/storagetest"
)

// countedLists counts the calls of ListVersions.
type countedLists struct {
	storage.RecordStore
	lists int
}

func (c *countedLists) ListVersions(ctx context.Context, prefix, after string, limit int) ([]storage.Listed, error) {
	c.lists++
	return c.RecordStore.ListVersions(ctx, prefix, after, limit)
}

// TestListShards lists shards of all sizes. Each key of the requested shards appears once, with
// about one call per full page.
func TestListShards(t *testing.T) {
	store := &countedLists{RecordStore: storagetest.NewMemory()}
	want := map[int][]string{}
	fill := func(shard, keys int) {
		for i := range keys {
			key := fmt.Sprintf("%st/%04d", ShardFolder(shard), i)
			if _, err := store.Create(t.Context(), key, []byte("x")); err != nil {
				t.Fatal(err)
			}
			want[shard] = append(want[shard], key)
		}
	}
	w := &Store{Records: store}
	var asked []int
	for n := range Shards {
		if n%3 > 0 {
			asked = append(asked, n)
		}
	}
	check := func(calls int) {
		t.Helper()
		store.lists = 0
		seen := 0
		for rest := asked; len(rest) > 0; {
			var found map[int][]storage.Listed
			found, rest = w.listShards(t.Context(), rest)
			for n, listed := range found {
				keys, _ := storage.KeysOf(listed, nil)
				if !slices.Equal(keys, want[n]) {
					t.Errorf("shard %d has %d keys, want %d", n, len(keys), len(want[n]))
				}
			}
			seen += len(found)
		}
		if seen != len(asked) || store.lists > calls {
			t.Errorf("%d of %d shards with %d calls, want at most %d", seen, len(asked), store.lists, calls)
		}
	}
	check(1)
	fill(0, 10) // not asked for
	fill(1, ListPage)
	fill(2, 2*ListPage+1)
	fill(3, ListPage+1) // not asked for
	fill(500, 7)
	fill(Shards-1, 3)
	check(7)
}
