package shardactor

import (
	"context"
	"slices"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"godwit/actors/internal/base/owner"
	"godwit/actors/internal/sharding/index"
	"godwit/actors/record"
	"godwit/storage"
)

// A shard's record keys are listed before the shard is used. Most shards are usually empty, so a single store request
// covers many of them. A shard with no records to read gets no actor until one is needed.

type (
	// keysListed carries the record keys of a set of shards, some of which may be empty. number is the listing's
	// sequence number.
	keysListed struct {
		scope  *owner.Scope
		number int
		keys   map[int]index.Contents
	}
)

// listKeys lists the shards' keys and sends them as keysListed messages, one per page.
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

// onKeysListed starts loading the records of newly acquired shards.
func (r *registry) onKeysListed(ctx actor.Context, msg *keysListed) {
	if msg.scope != r.lists {
		return // a stale listing from before the lease was lost
	}
	for n, found := range msg.keys {
		run := r.shards[n]
		if run == nil || run.state != shardListing || msg.number < run.listing { // listed before another node owned the shard
			continue
		}
		run.keys = found.Keys
		run.state = shardReady
		r.addSummaries(ctx, n, run, &found)
		if len(run.keys)+len(run.ended) > 0 {
			run.state = shardLoading
			r.loading = append(r.loading, n)
		}
	}
	r.load(ctx)
}

// summariesExpire reports that the oldest transfer in a shard's stored summaries may have expired.
type summariesExpire struct{ shard int }

// addSummaries adds a shard's stored summaries to the index. Most of them need no shard actor until they expire.
func (r *registry) addSummaries(ctx actor.Context, n int, run *shardRow, found *index.Contents) {
	for _, summary := range found.Ended {
		if needsActor(&summary) {
			run.ended = append(run.ended, summary)
		}
	}
	started := r.shardConfig.Started
	retention := r.shardConfig.Entities.Retention
	now := time.Now()
	r.index.AddShard(n, found, func(finished time.Time) time.Duration {
		return new(record.Expiry).At(finished, now, retention).Sub(started)
	})
	if first := found.FirstEnd(); !first.IsZero() {
		left := min(first.Add(retention.Period).Sub(now), retention.Period)
		run.expiring.set(ctx, max(left, minSweepInterval), &summariesExpire{n})
	}
}

// onSummariesExpire starts a shard's first sweep. The shard schedules later sweeps itself.
func (r *registry) onSummariesExpire(ctx actor.Context, msg *summariesExpire) {
	switch run := r.shards[msg.shard]; {
	case run == nil:
	case run.state == shardLoading: // the shard does not know yet which summaries are unverified
		run.expiring.stop()
		run.expiring.set(ctx, minSweepInterval, msg)
	case run.state == shardReady:
		ctx.Send(r.actorOf(ctx, msg.shard, run), &sweep{})
	}
}
