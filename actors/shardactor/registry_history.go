package shardactor

import (
	"math/bits"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"godwit/actors/internal/sharding/index"
	"godwit/actors/record"
	"godwit/transfer/namespace"
)

// FitRetention asks whether the node is retaining too many finished transfers, given a capacity of Most. The response
// is a [Crowding].
type FitRetention struct{ Most int }

// Crowding describes a node that is retaining too many finished transfers. It is the zero value unless they exceed 80%
// of the node's capacity.
type Crowding struct {
	// Surplus is the number of finished transfers above 80% of the capacity.
	Surplus int
	// Fitting is a suggested retention period that would use at most half of the capacity. It is rounded to a power of
	// two, in minutes or hours, so that it rarely changes. It is negative if no period would help because transfers
	// awaiting acknowledgment already use more than half of the capacity.
	Fitting time.Duration
}

// fitRetention handles [FitRetention].
//
// A crowded node also deletes some of the expired transfers that it would normally keep in case its clock is wrong.
// Otherwise it could be killed even with a suitable retention period, and each restart would extend the grace period.
// See TestCrowdedNodeDeletesWhatIsOverdue.
func (r *registry) fitRetention(ctx actor.Context, most int) Crowding {
	large := most - most/5
	if r.index.Len() <= large {
		return Crowding{}
	}
	var byAge [64]int // histogram by bit length of the age in minutes
	var ended, spared int
	overdue := map[int]bool{}
	now := time.Now()
	// Any order would do here. Use the one that status requests already need, because each additional order makes the
	// index sort all entries.
	r.index.Each(&index.Query{Namespace: namespace.All, Order: index.ByEnd}, func(e *index.Entry) bool {
		if at := e.Finished(); !at.IsZero() {
			ended++
			if e.IsKept() {
				spared++
				return true
			}
			byAge[bits.Len(uint(max(now.Sub(at)/time.Minute, 0)))]++
			if now.Sub(at) > r.shardConfig.Entities.Retention.Period {
				overdue[record.ShardOf(e.ID)] = true
			}
		}
		return true
	})
	if ended <= large {
		return Crowding{}
	}
	for n := range overdue {
		if run := r.shards[n]; run != nil && run.state == shardReady {
			ctx.Send(r.actorOf(ctx, n, run), &sweep{crowded: true})
		}
	}
	if spared > most/2 {
		return Crowding{ended - large, -1}
	}
	n := 0
	for kept := spared + byAge[0] + byAge[1]; kept <= most/2; kept += byAge[n+1] {
		n++
	}
	if n >= 6 {
		return Crowding{ended - large, time.Hour << (n - 6)}
	}
	return Crowding{ended - large, time.Minute << n}
}
