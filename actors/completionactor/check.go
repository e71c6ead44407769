package completionactor

import (
	"context"
	"maps"
	"slices"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"godwit/actors/internal/base/entity"
	"godwit/actors/record"
	"godwit/internal/panics"
	"godwit/transfer"
	"godwit/transfer/completion"
	"godwit/transfer/errcode"
)

// MemberCheckInterval is how often a completion group polls its members, in case a report was lost.
const MemberCheckInterval = 20 * time.Second

// recheckDelay is the delay before a failed check is retried.
const recheckDelay = 500 * time.Millisecond

// membersFound is the result of a member check.
type membersFound struct {
	idle       []string // members whose start failed, or was undone by a state store rollback
	ended      map[string]transfer.Phase
	gone       []string
	retried    []string // members that failed and are running again
	incomplete bool     // some shards were migrating, or some records could not be read
}

// checkMembers polls the group's members in case a report was lost, looking for members that have finished or were
// retried. A member counts as finished only if its stored record says so; a node's response is not enough. If startIdle
// is set, idle members are started.
func (a *aggregator) checkMembers(ctx actor.Context, startIdle bool) {
	if a.checking || !a.exists || !a.state.Phase.Undecided() {
		return
	}
	a.checking = true
	open := map[string]bool{}
	failed := map[string]bool{}
	for id, phase := range a.state.Members {
		failed[id] = phase == transfer.PhaseFailed
		if !phase.Terminal() {
			open[id] = true
		}
	}
	a.Go(ctx, func(c context.Context) any {
		out := &membersFound{ended: map[string]transfer.Phase{}}
		found, err := a.cfg.Cluster.Members(c, a.At)
		if err != nil {
			out.incomplete = true
			return out
		}
		for _, m := range found {
			if m.Phase.Terminal() {
				continue
			}
			if startIdle && open[m.ID] && m.Phase == transfer.PhaseIdle {
				out.idle = append(out.idle, m.ID)
			}
			delete(open, m.ID)
			if failed[m.ID] {
				out.retried = append(out.retried, m.ID)
			}
		}
		a.readEnds(c, open, out)
		return out
	})
}

// onMembersFound applies the result of a member check and schedules the next one.
func (a *aggregator) onMembersFound(ctx actor.Context, msg *membersFound) {
	a.checking = false
	for id, phase := range msg.ended {
		a.report(completion.Ended{ID: id, Phase: phase})
	}
	for _, id := range msg.gone {
		a.report(completion.Left{ID: id})
	}
	for _, id := range msg.retried {
		a.report(completion.Retried{ID: id})
	}
	if len(msg.idle) > 0 {
		a.startMembers(ctx, msg.idle)
	}
	if msg.incomplete {
		a.checkLater(ctx, recheckDelay)
	} else if a.state.Phase == completion.PhaseEnabled {
		a.checkLater(ctx, MemberCheckInterval)
	}
}

// checkLater schedules the next check, since reports may be lost.
func (a *aggregator) checkLater(ctx actor.Context, after time.Duration) {
	if a.state.Phase.Undecided() {
		a.checkTimer = a.Reschedule(ctx, a.checkTimer, after, &checkAgain{})
	}
}

// readEnds reads the records of members that appear to be finished or are unknown to all nodes.
func (a *aggregator) readEnds(ctx context.Context, members map[string]bool, out *membersFound) {
	ids := slices.Collect(maps.Keys(members))
	phases := make([]transfer.Phase, len(ids))
	errs := make([]*errcode.Error, len(ids))
	panics.ForEach(ctx, entity.ParallelRequests, ids, func(i int, id string) {
		rec, err := a.cfg.Records.Read(ctx, id)
		errs[i] = err
		if err == nil {
			phases[i] = transfer.Phase(rec.Body.GetPhase())
		}
	})
	for i, id := range ids {
		switch err := errs[i]; {
		case phases[i].Terminal():
			out.ended[id] = phases[i]
		case err == nil:
		case err.Code == errcode.NotFound:
			out.gone = append(out.gone, id)
		case record.IsIntact(err): // the member may still complete, and the outcome is final
		case err.Code == errcode.Quarantined:
			out.ended[id] = transfer.PhaseFailed
		default:
			out.incomplete = true
		}
	}
}
