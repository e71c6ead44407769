package groupactor

import (
	"context"
	"slices"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"godwit/actors/internal/base/entity"
	"godwit/actors/internal/base/message"
	"godwit/actors/internal/base/owner"
	"godwit/internal/panics"
	"godwit/transfer/group"
)

// This file grants and revokes a transfer group's permits.

// Reassigning permits examines every member that has a permit or is paused, and each of those members sends reports. To
// avoid a reassignment per report, each one is followed by a pause of planPauseFactor times its duration. Reports that
// arrive during the pause are handled together afterward.
const (
	planPauseFactor = 10
	maxPlanPause    = time.Second
)

// planDue is sent when the pause between permit reassignments expires.
type planDue struct{}

// updatePermitsSoon reassigns permits as soon as enough time has passed since the last reassignment.
func (g *groupActor) updatePermitsSoon(ctx actor.Context) {
	switch wait := time.Until(g.nextPlan); {
	case g.planScheduled:
	case wait < time.Millisecond:
		g.updatePermits(ctx)
	default:
		g.planScheduled = true
		g.Later(ctx, wait, &planDue{})
	}
}

// updatePermits is the effect that reassigns permits after a write.
type updatePermits struct{}

func (g *groupActor) Execute(ctx actor.Context, effect any) {
	if _, ok := effect.(updatePermits); ok {
		g.updatePermits(ctx)
	} else {
		owner.ReportUnknown(ctx, effect)
	}
}

// updatePermits grants and revokes permits.
func (g *groupActor) updatePermits(ctx actor.Context) {
	if !g.complete {
		return
	}
	now := time.Now()
	grant, revoke := group.Plan(g.state, g.members, now)
	if len(grant) > 0 && g.MustClaim() {
		g.Queue(entity.Save{}, updatePermits{})
		return
	}
	for _, id := range grant {
		m, _ := g.members.Get(id)
		m.HasPermit = true
		g.members.Put(m)
		h := g.newReport(id)
		h.granted = true
		h.confirmed = false
		g.reports[id] = h
	}
	// Skip members that were already asked to give up their permit. Otherwise each response would cause the request to
	// be sent to all the other members again.
	revoke = slices.DeleteFunc(revoke, func(id string) bool { return g.revoking[id] })
	for _, id := range revoke {
		g.revoking[id] = true
	}
	// Revoke permits in reverse order. Otherwise the running members would stop first, and members waiting for a slot
	// would start in their place.
	slices.Reverse(revoke)
	g.sendPermits(ctx, grant, true)
	g.sendPermits(ctx, revoke, false)
	if next := group.NextPlan(g.state, g.members, now); !next.IsZero() {
		g.countLater(ctx, min(next.Sub(now), g.recountDelay()))
	}
	g.nextPlan = time.Now().Add(min(planPauseFactor*time.Since(now), maxPlanPause))
}

func (g *groupActor) sendPermits(ctx actor.Context, ids []string, granted bool) {
	if len(ids) == 0 {
		return
	}
	name := g.At.ID
	report := g.Reporter(ctx)
	g.Go(ctx, func(c context.Context) any {
		panics.ForEach(c, entity.ParallelRequests, ids, func(_ int, id string) {
			c, cancel := context.WithTimeout(c, entity.AskTimeout)
			defer cancel()
			_, err := g.cfg.Cluster.Request(c, &message.PermitRequest{ID: id, Group: name, Granted: granted})
			switch {
			case err != nil:
				report(&permitRejected{id: id})
			case granted:
				report(&permitConfirmed{id: id})
			default:
				report(&revokeSent{id: id})
			}
		})
		return nil
	})
}
