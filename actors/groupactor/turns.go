package groupactor

import (
	"context"
	"slices"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"godwit/actors/internal/base/entity"
	"godwit/actors/internal/base/message"
	"godwit/internal/panics"
	"godwit/transfer/group"
)

// Granting and revoking the turns of a transfer group.

// Planning the turns examines every member that has a turn or is paused, and each of those members
// sends reports. To avoid planning once per report, each plan is followed by a pause of
// planPauseFactor times its duration, and the reports that arrive meanwhile share the next plan.
const (
	planPauseFactor = 10
	maxPlanPause    = time.Second
)

// planDue ends the pause after a plan.
type planDue struct{}

// updateTurnsSoon updates the turns as soon as the pause after the last plan is over.
func (l *logic) updateTurnsSoon(ctx actor.Context) {
	switch wait := time.Until(l.nextPlan); {
	case l.planScheduled:
	case wait < time.Millisecond:
		l.updateTurns(ctx)
	default:
		l.planScheduled = true
		l.Later(ctx, wait, &planDue{})
	}
}

// updateTurns is queued after a write.
type updateTurns struct{}

func (l *logic) Perform(ctx actor.Context, effect any) {
	if _, ok := effect.(updateTurns); ok {
		l.updateTurns(ctx)
	}
}

// updateTurns grants and revokes turns.
func (l *logic) updateTurns(ctx actor.Context) {
	if !l.complete {
		return
	}
	now := time.Now()
	grant, revoke := group.Plan(l.state, l.members, now)
	for _, id := range grant {
		m, _ := l.members.Get(id)
		m.Turn = true
		l.members.Put(m)
		h := l.newReport(id)
		h.granted = true
		h.confirmed = false
		l.reports[id] = h
	}
	// Skip members that were already asked. Otherwise each member's response would repeat the
	// request to all the others.
	revoke = slices.DeleteFunc(revoke, func(id string) bool { return l.revoking[id] })
	for _, id := range revoke {
		l.revoking[id] = true
	}
	// Revoke in reverse order. Otherwise members that wait for a slot would start in place of the
	// members that stop.
	slices.Reverse(revoke)
	l.sendTurns(ctx, grant, true)
	l.sendTurns(ctx, revoke, false)
	if next := group.NextPlan(l.state, l.members, now); !next.IsZero() {
		l.countLater(ctx, min(next.Sub(now), l.recountDelay()))
	}
	l.nextPlan = time.Now().Add(min(planPauseFactor*time.Since(now), maxPlanPause))
}

func (l *logic) sendTurns(ctx actor.Context, ids []string, granted bool) {
	if len(ids) == 0 {
		return
	}
	name := l.At.ID
	report := l.Reporter(ctx)
	l.Go(ctx, func(c context.Context) any {
		panics.ForEach(c, entity.ParallelRequests, ids, func(_ int, id string) {
			c, cancel := context.WithTimeout(c, entity.AskTimeout)
			defer cancel()
			_, err := l.cfg.Cluster.Request(c, &message.TurnRequest{ID: id, Group: name, Granted: granted})
			switch {
			case err != nil:
				report(&turnRefused{id: id})
			case granted:
				report(&turnConfirmed{id: id})
			default:
				report(&revokeSent{id: id})
			}
		})
		return nil
	})
}
