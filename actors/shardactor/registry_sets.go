package shardactor

import (
	"cmp"
	"slices"

	"github.com/asynkron/protoactor-go/actor"

	"godwit/actors/internal/base/entity"
	"godwit/actors/internal/base/message"
	"godwit/actors/internal/base/owner"
	"godwit/actors/internal/sharding/index"
	"godwit/actors/internal/sharding/ownership"
	"godwit/actors/record"
	"godwit/transfer/namespace"
)

// Requests for listing entities and group members.

type (
	// ListEntities requests up to Limit+1 entity IDs of one kind in a namespace, starting after the ID After.
	ListEntities struct {
		Namespace string
		Kind      record.Kind
		After     string
		Limit     int
		// WithoutHealthy omits entities that are known to be healthy.
		WithoutHealthy bool
	}
	// CountUnhealthy requests the number of this node's transfers, completion groups and tasks that need attention,
	// excluding those held back by a user. The response is a map[record.Kind]int.
	CountUnhealthy struct{}
	// ListedEntities is the response to ListEntities. It covers only the shards in Shards.
	ListedEntities struct {
		IDs    []string
		Shards index.ShardSet
	}
	// Members requests up to Limit transfers in a group, starting after the ID After. A Limit of 0 means no limit.
	Members struct {
		Of    record.Address
		After string
		Limit int
	}
	// FoundMembers is the response to Members. It covers only the shards in Shards. Next is the After value for the
	// next page, or "" if there is none.
	FoundMembers struct {
		Members []message.Member
		Next    string
		Shards  index.ShardSet
	}
)

// receiveSets handles messages about groups and tasks, and requests about this node.
func (r *registry) receiveSets(ctx actor.Context) {
	switch msg := ctx.Message().(type) {
	case *entity.Listed:
		r.onEntityListed(msg)
	case *ListEntities:
		r.onEntityList(ctx, msg)
	case *CountUnhealthy:
		ctx.Respond(r.countUnhealthy())
	case *Members:
		r.onMembers(ctx, msg)
	case *ownership.ReportRunning:
		r.onReportRunning(ctx)
	case *MayMove:
		r.onMayMove(ctx, msg)
	case *Status:
		r.onStatus(ctx, msg)
	case *FitRetention:
		ctx.Respond(r.fitRetention(ctx, msg.Most))
	case *ordersReceived:
		r.onOrders(ctx, msg)
	case *verified:
		r.onShardVerified(ctx, msg)
	case *FindSummaries:
		ctx.Respond(r.summaries)
	case *interrupted:
		r.onInterrupted(msg)
	case *actor.Restarting, *actor.Stopped, *actor.DeadLetterResponse: // nothing to do
	default:
		owner.ReportUnknown(ctx, msg)
	}
}

func (r *registry) onEntityListed(msg *entity.Listed) {
	run := r.shards[record.ShardOf(msg.At.ID)]
	switch {
	case run == nil || run.pid == nil:
	case msg.Gone:
		delete(run.entities, msg.At)
	default:
		run.entities[msg.At] = cmp.Or(msg.Health, run.entities[msg.At])
	}
}

func (r *registry) onEntityList(ctx actor.Context, msg *ListEntities) {
	out := &ListedEntities{Shards: r.loadedShards()}
	for _, run := range r.shards {
		if run.state < shardReady {
			continue
		}
		for at, health := range run.entities {
			if msg.WithoutHealthy && health == entity.Healthy {
				continue
			}
			if at.Kind == msg.Kind && at.ID > msg.After && namespace.Selects(msg.Namespace, namespace.Of(at.ID)) {
				out.IDs = append(out.IDs, at.ID)
			}
		}
	}
	slices.Sort(out.IDs)
	out.IDs = out.IDs[:min(len(out.IDs), msg.Limit+1)]
	ctx.Respond(out)
}

func (r *registry) countUnhealthy() map[record.Kind]int {
	counts := map[record.Kind]int{}
	_, byCode := r.index.Counts("")
	for _, n := range byCode {
		counts[record.KindTransfer] += int(n)
	}
	for _, run := range r.shards {
		for at, health := range run.entities {
			if health == entity.Unhealthy {
				counts[at.Kind]++
			}
		}
	}
	return counts
}

func (r *registry) onMembers(ctx actor.Context, msg *Members) {
	q := &index.Query{CompletionGroup: msg.Of.ID}
	if msg.Of.Kind == record.KindGroup {
		q = &index.Query{Group: msg.Of.ID}
	}
	q.Namespace = namespace.Of(msg.Of.ID)
	q.Order = index.ByID
	q.After = index.Cursor{ID: msg.After}
	out := &FoundMembers{Shards: r.loadedShards()}
	r.index.Each(q, func(e *index.Entry) bool {
		if e.Matches(q) && r.isLoaded(record.ShardOf(e.ID)) {
			out.Members = append(out.Members, e.Member())
			if len(out.Members) == msg.Limit {
				out.Next = e.ID
			}
		}
		return out.Next == ""
	})
	ctx.Respond(out)
}
