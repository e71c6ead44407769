package shardactor

import (
	"slices"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"godwit/actors/internal/base/message"
	"godwit/actors/internal/base/owner"
	"godwit/actors/internal/sharding/index"
	"godwit/actors/record"
	"godwit/transfer/request"
)

// A node that runs for one command should not have to read thousands of old records first. The
// records in [RegistryConfig.Ended] are read only when a request concerns their shard.

// readOverdue makes the registry read the records of expired transfers, so that they can be
// deleted. Most commands exit before it is sent.
type readOverdue struct{}

// overdueDelay is the time until the first readOverdue, and overdueInterval is the time between two
// of them.
const (
	overdueDelay    = time.Second
	overdueInterval = time.Hour
)

// leaveUnread moves the keys of records that need not be read yet to run.unread, and returns the
// other keys.
func (r *registry) leaveUnread(run *shardRow, keys []string) (rest []string) {
	for _, key := range keys {
		if r.unreadEnded.Has(key) {
			run.unread = append(run.unread, key)
		} else {
			rest = append(rest, key)
		}
	}
	return rest
}

// awaitUnread holds a request until the records that it needs are read. It returns false if they
// have already been read.
func (r *registry) awaitUnread(ctx actor.Context) bool {
	var shards []int
	switch msg := ctx.Message().(type) {
	case message.ForTransfer:
		shards = []int{record.ShardOf(msg.TransferID())}
	case *List:
		shards = r.unreadFor(&msg.Query)
	case *AwaitRecords:
		shards = r.unreadFor(&msg.Query)
	case *Status:
		shards = r.shardsBeingRead() // their transfers may be in the index already, or not yet
	}
	if r.stopping || !r.readUnread(ctx, shards) {
		return false
	}
	r.held = append(r.held, message.Held{Message: ctx.Message(), Sender: ctx.Sender()})
	return true
}

// unreadFor returns the shards with unread records that may belong to the page of a query.
func (r *registry) unreadFor(q *index.Query) (shards []int) {
	destinations := q.Destinations
	if q.Destination != "" {
		destinations = []string{q.Destination}
	}
	if len(destinations) > 0 && q.Direction != request.Upload { // the destination of an upload is sealed
		r.unreadEnded.EachTo(destinations, func(key string) { shards = append(shards, record.ShardOfKey(key)) })
		return shards
	}
	if shards = r.shardsBeingRead(); len(shards) > 0 {
		return shards // the page is not known until they are read
	}
	var keys []string
	for _, run := range r.shards {
		keys = append(keys, run.unread...)
	}
	if len(keys) == 0 {
		return nil
	}
	_, end := r.list(q)
	for _, key := range r.unreadEnded.Needed(keys, q, end) {
		shards = append(shards, record.ShardOfKey(key))
	}
	return shards
}

// shardsBeingRead returns the shards whose unread records are being read.
func (r *registry) shardsBeingRead() (shards []int) {
	for n, run := range r.shards {
		if run.readsRest {
			shards = append(shards, n)
		}
	}
	return shards
}

// readUnread starts to read the unread records of some shards; false if there are none.
func (r *registry) readUnread(ctx actor.Context, shards []int) (reading bool) {
	for _, n := range shards {
		run := r.shards[n]
		if run == nil {
			continue
		}
		if run.state == shardReady && run.unread != nil {
			run.keys = run.unread
			run.unread = nil
			run.readsRest = true
			r.loading = append(r.loading, n)
		}
		reading = reading || run.readsRest
	}
	r.load(ctx)
	return reading
}

// releaseHeld handles the held requests again.
func (r *registry) releaseHeld(ctx actor.Context) {
	for _, h := range r.held {
		ctx.RequestWithCustomSender(ctx.Self(), h.Message, h.Sender)
	}
	r.held = nil
}

func (r *registry) onReadOverdue(ctx actor.Context) {
	var shards []int
	for n, run := range r.shards {
		if slices.ContainsFunc(run.unread, r.hasExpired) {
			shards = append(shards, n)
		}
	}
	r.readUnread(ctx, shards)
	owner.SendLater(ctx, overdueInterval, &readOverdue{})
}

// hasExpired reports whether an unread record must be deleted.
func (r *registry) hasExpired(key string) bool { return r.expired(r.unreadEnded.Finished(key)) }

func (r *registry) expired(finished time.Time) bool {
	return !finished.IsZero() && time.Since(finished) > r.shardConfig.Entities.Retention.Period
}

// FindExpired requests the ids of transfers that must be deleted. The response is a []string with
// at least AtLeast ids, if that many exist. The ids come from few shards, so that few records must
// be read.
type FindExpired struct{ AtLeast int }

func (r *registry) onFindExpired(ctx actor.Context, msg *FindExpired) {
	ids := []string{}
	for n, run := range r.shards {
		for _, key := range run.unread {
			if r.hasExpired(key) {
				ids = append(ids, record.IDOfKey(key))
			}
		}
		for _, e := range r.index.Shard(n) {
			if r.expired(e.Finished()) {
				ids = append(ids, e.ID)
			}
		}
		if len(ids) >= msg.AtLeast {
			break
		}
	}
	ctx.Respond(ids)
}
