package record

import (
	"context"
	"slices"

	"godwit/internal/panics"
	"godwit/internal/retry"
	"godwit/storage"
)

// parallelLists is the number of concurrent list requests used when the keys do not fit in a single page.
const parallelLists = 32

// EachShard lists the keys of the given shards, which must be sorted, and calls visit for each page of results. Usually
// one request covers all shards; any remaining shards are listed in parallel. Shards are omitted only if ctx is done.
func (w *Store) EachShard(ctx context.Context, shards []int, visit func(found map[int][]storage.Listed)) {
	page := func(shards []int) (rest []int) {
		found, rest := w.listShards(ctx, shards)
		if found != nil {
			visit(found)
		}
		return rest
	}
	rest := page(shards)
	if len(rest) == 0 {
		return
	}
	parts := slices.Collect(slices.Chunk(rest, (len(rest)+parallelLists-1)/parallelLists))
	panics.ForEach(ctx, parallelLists, parts, func(_ int, part []int) {
		for len(part) > 0 {
			part = page(part)
		}
	})
}

// listShards lists the keys of the first shard, and of any following shards that fit in the same page. It returns the
// remaining shards in rest. found is empty only if ctx is done.
func (w *Store) listShards(ctx context.Context, shards []int) (found map[int][]storage.Listed, rest []int) {
	keys, err := w.listVersions(ctx, "shards/", ShardFolder(shards[0]))
	if err != nil {
		return nil, nil
	}
	end := Shards // the first shard that may be incomplete
	if len(keys) == ListPage {
		end = ShardOfKey(keys[ListPage-1].Key)
	}
	if end <= shards[0] {
		if keys, err = w.listRest(ctx, shards[0], keys); err != nil {
			return nil, nil
		}
		end = shards[0] + 1
	}
	found = make(map[int][]storage.Listed, len(shards))
	for i, n := range shards {
		if n >= end {
			rest = shards[i:]
			break
		}
		found[n] = nil
	}
	for _, key := range keys {
		n := ShardOfKey(key.Key)
		if _, wanted := found[n]; wanted {
			found[n] = append(found[n], key)
		}
	}
	return found, rest
}

// parallelFolders is the number of shard folders listed concurrently.
const parallelFolders = 64

// EachFolder is like EachShard, but sends one request per shard, in the given order. This is faster for a small part of
// a large store, because it does not list other shards' keys.
func (w *Store) EachFolder(ctx context.Context, shards []int, visit func(found map[int][]storage.Listed)) {
	panics.ForEach(ctx, parallelFolders, shards, func(_, n int) {
		keys, err := w.listVersions(ctx, ShardFolder(n), "")
		if err == nil {
			keys, err = w.listRest(ctx, n, keys)
		}
		if err == nil { // otherwise ctx is done
			visit(map[int][]storage.Listed{n: keys})
		}
	})
}

// listRest appends a shard's remaining keys to its first page.
func (w *Store) listRest(ctx context.Context, shard int, keys []storage.Listed) (_ []storage.Listed, err error) {
	for more := keys; len(more) == ListPage; keys = append(keys, more...) {
		if more, err = w.listVersions(ctx, ShardFolder(shard), keys[len(keys)-1].Key); err != nil {
			return nil, err
		}
	}
	return keys, nil
}

// listVersions returns a page of keys with their versions. It fails only when ctx is done.
func (w *Store) listVersions(ctx context.Context, prefix, after string) ([]storage.Listed, error) {
	keys, err := retry.Get(ctx, retry.Soon(retry.Forever, nil, w.Random), func() ([]storage.Listed, error) {
		return w.Records.ListVersions(ctx, prefix, after, ListPage)
	})
	if err != nil {
		return nil, context.Cause(ctx)
	}
	return keys, ctx.Err()
}

// SplitKeys splits keys into transfer IDs and entity addresses.
func SplitKeys(keys []string) (transfers []string, entities []Address) {
	for _, key := range keys {
		switch at := AddressOf(key); at.Kind {
		case KindTransfer:
			transfers = append(transfers, at.ID)
		case KindCompletion, KindGroup, KindTask, KindSync, KindBatch, KindWarm:
			entities = append(entities, at)
		}
	}
	return transfers, entities
}
