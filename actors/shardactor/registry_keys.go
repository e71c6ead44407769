package shardactor

import (
	"context"
	"slices"

	"github.com/asynkron/protoactor-go/actor"

	"godwit/actors/internal/base/owner"
	"godwit/actors/internal/sharding/index"
	"godwit/actors/record"
	"godwit/storage"
)

// The keys of a shard are listed before it is used. Most shards of most stores are empty, so one
// call lists many of them, and a shard without records gets no actor until it is needed.

type (
	// keysListed has the keys of some shards, including empty ones. Number increases with every
	// listing.
	keysListed struct {
		scope  *owner.Scope
		number int
		keys   map[int]index.Contents
	}
)

// listKeys lists the keys of shards and sends them page by page as keysListed.
func (r *registry) listKeys(ctx actor.Context, shards []int) {
	if len(shards) == 0 {
		return
	}
	slices.Sort(shards)
	r.listings++
	current := r.lists
	number := r.listings
	self := ctx.Self()
	root := ctx.ActorSystem().Root
	each := r.cfg.Records.EachShard
	summaries := r.summaries
	if r.listsByFolder(len(shards)) {
		each = r.cfg.Records.EachFolder
		later := slices.DeleteFunc(slices.Clone(shards), func(n int) bool { return r.urgent[n] })
		shards = append(slices.DeleteFunc(shards, func(n int) bool { return !r.urgent[n] }), later...)
	}
	current.Go(ctx, func(c context.Context) any {
		c = storage.WithPriority(c, storage.PriorityHandover)
		warmSetsOf := func(int) []string { return nil }
		if !r.cfg.SkipWarmSets {
			warmSetsOf = r.cfg.Records.ListWarmKeys(c)
		}
		contentsOf := summaries.Read(c, shards)
		each(c, shards, func(found map[int][]storage.Listed) {
			msg := &keysListed{scope: current, number: number, keys: make(map[int]index.Contents, len(found))}
			for n, listed := range found {
				contents := contentsOf(n, listed)
				contents.Keys = append(contents.Keys, warmSetsOf(n)...)
				msg.keys[n] = contents
			}
			if c.Err() == nil {
				root.Send(self, msg)
			}
		})
		return nil
	})
}

// listsByFolder reports whether to list the folder of each new shard separately, instead of listing
// the whole store. It does so if the new shards are at most a quarter of all shards and the store
// has more than one page of keys, as estimated from this node's other shards.
func (r *registry) listsByFolder(shards int) bool {
	others := len(r.shards) - shards
	return shards <= record.Shards/4 && others > 0 && r.index.Len()*record.Shards/others > record.ListPage
}

// onKeysListed starts to load the records of new shards.
func (r *registry) onKeysListed(ctx actor.Context, msg *keysListed) {
	if msg.scope != r.lists {
		return // of shards that were fenced
	}
	for n, found := range msg.keys {
		run := r.shards[n]
		if run == nil || run.state != shardListing || msg.number < run.listing { // from before another node had the shard
			continue
		}
		r.summaries.Acquire(n, &found)
		switch keys := r.leaveUnread(run, found.Keys); {
		case len(keys)+len(found.Ended) == 0:
			run.state = shardReady
		default:
			run.state = shardLoading
			run.keys = keys
			run.ended = found.Ended
			r.loading = append(r.loading, n)
		}
	}
	r.load(ctx)
}
