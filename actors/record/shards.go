package record

import (
	"context"
	"slices"

	"golang.org/x/sync/errgroup"

	"godwit/panics"
)

// parallelLists is how many lists are requested in parallel if there is more than one page.
const parallelLists = 32

// EachShard calls visit with the keys of all given shards, which must be sorted, page by page.
// Usually the first call lists everything, and the rest is listed in parallel. Shards are only
// left out if ctx ends.
func (w *Store) EachShard(ctx context.Context, shards []int, visit func(found map[int][]string)) {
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
	var listings errgroup.Group
	for part := range slices.Chunk(rest, (len(rest)+parallelLists-1)/parallelLists) {
		listings.Go(panics.Func(ctx, func() error {
			for len(part) > 0 {
				part = page(part)
			}
			return nil
		}))
	}
	panics.Raise(listings.Wait()) // the only error; the keys are incomplete then
}

// listShards lists the keys of the first shard, and of those after it that are in the same page;
// rest are the others. It finds nothing only if ctx ends.
func (w *Store) listShards(ctx context.Context, shards []int) (found map[int][]string, rest []int) {
	keys, err := w.List(ctx, "shards/", ShardFolder(shards[0]))
	if err != nil {
		return nil, nil
	}
	end := Shards // the first shard of which there may be more
	if len(keys) == ListPage {
		end = ShardOfKey(keys[ListPage-1])
	}
	if end <= shards[0] {
		folder := ShardFolder(shards[0])
		for more := keys; len(more) == ListPage; keys = append(keys, more...) {
			if more, err = w.List(ctx, folder, keys[len(keys)-1]); err != nil {
				return nil, nil
			}
		}
		end = shards[0] + 1
	}
	found = map[int][]string{}
	for i, n := range shards {
		if n >= end {
			rest = shards[i:]
			break
		}
		found[n] = nil
	}
	for _, key := range keys {
		n := ShardOfKey(key)
		if _, wanted := found[n]; wanted {
			found[n] = append(found[n], key)
		}
	}
	return found, rest
}

// SplitKeys separates the keys of transfers and entities.
func SplitKeys(keys []string) (transfers []string, entities []Address) {
	for _, key := range keys {
		switch at := AddressOf(key); at.Kind {
		case KindTransfer:
			transfers = append(transfers, at.ID)
		case KindCompletion, KindGroup, KindTask:
			entities = append(entities, at)
		}
	}
	return transfers, entities
}
