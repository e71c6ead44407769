package registry

import (
	"context"
	"slices"

	"github.com/asynkron/protoactor-go/actor"

	"godwit/actors/scope"
)

// The keys of a shard are listed before it is used. Most shards of most stores are empty, so one
// call lists many of them, and a shard without records gets no actor until it is needed.

type (
	// keysListed has the keys of some shards, including empty ones. Number increases with every
	// listing.
	keysListed struct {
		scope  *scope.Scope
		number int
		keys   map[int][]string
	}
)

// listKeys lists the keys of shards and sends them page by page as keysListed.
func (r *registry) listKeys(ctx actor.Context, shards []int) {
	if len(shards) == 0 {
		return
	}
	slices.Sort(shards)
	r.listings++
	current, number, self, root := r.lists, r.listings, ctx.Self(), ctx.ActorSystem().Root
	current.Go(ctx, func(c context.Context) any {
		r.cfg.Records.EachShard(c, shards, func(found map[int][]string) {
			root.Send(self, &keysListed{scope: current, number: number, keys: found})
		})
		return nil
	})
}

// onKeysListed starts to load the records of new shards.
func (r *registry) onKeysListed(ctx actor.Context, msg *keysListed) {
	if msg.scope != r.lists {
		return // of shards that were fenced
	}
	for n, keys := range msg.keys {
		run := r.shards[n]
		if run == nil || run.state != shardListing || msg.number < run.listing { // from before another node had the shard
			continue
		}
		switch keys := r.leaveUnread(run, keys); {
		case len(keys) == 0:
			run.state = shardReady
		default:
			run.state, run.keys = shardLoading, keys
			r.loading = append(r.loading, n)
		}
	}
	r.load(ctx)
}
