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
	"godwit/transfer/errcode"
)

// Checks of a completion group's members.

// checkMembers reads the phases of members that are not known to have ended, or may have been
// retried. A node's response is not proof that a member has ended; only the record is
// authoritative. With startIdle, members that are still idle are started.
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

// checkLater schedules the next check, since reports may be lost.
func (a *aggregator) checkLater(ctx actor.Context, after time.Duration) {
	if a.state.Phase.Undecided() {
		a.checkTimer = a.Reschedule(ctx, a.checkTimer, after, &checkAgain{})
	}
}

func (a *aggregator) Stopped(actor.Context) { entity.StopTimers(a.timer, a.checkTimer) }

// readEnds reads the records of members that seem to have ended, or that no node knows.
func (a *aggregator) readEnds(ctx context.Context, ids map[string]bool, out *membersFound) {
	type end struct {
		id            string
		phase         transfer.Phase
		gone, unknown bool
	}
	ends := make(chan end, len(ids))
	panics.ForEach(ctx, entity.ParallelRequests, slices.Collect(maps.Keys(ids)), func(_ int, id string) {
		e := end{id: id}
		rec, err := a.cfg.Records.Read(ctx, id)
		switch {
		case err == nil:
			e.phase = transfer.Phase(rec.Body.GetPhase())
		case err.Code == errcode.NotFound:
			e.gone = true
		case record.IsIntact(err): // the member may still complete, and a decision is final
		case err.Code == errcode.Quarantined:
			e.phase = transfer.PhaseFailed
		default:
			e.unknown = true
		}
		ends <- e
	})
	close(ends)
	for e := range ends {
		switch {
		case e.gone:
			out.gone = append(out.gone, e.id)
		case e.phase.Terminal():
			out.ended[e.id] = e.phase
		case e.unknown:
			out.incomplete = true
		}
	}
}
