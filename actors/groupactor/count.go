package groupactor

import (
	"context"
	"maps"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"google.golang.org/protobuf/proto"

	"godwit/actors/internal/base/entity"
	"godwit/actors/internal/base/owner"
	"godwit/actors/record"
	"godwit/transfer/errcode"
)

// This file counts a transfer group's members.

// count queries all nodes for the group's members.
func (g *groupActor) count(ctx actor.Context) {
	if g.counting {
		return
	}
	g.counting = true
	step := g.step
	g.Go(ctx, func(c context.Context) any {
		found, err := g.cfg.Cluster.Members(c, g.At)
		return &counted{members: found, step: step, err: err}
	})
}

// recountRate limits a group's periodic counts to this many members per second.
const recountRate = 4000

// recountDelay returns the interval between periodic counts.
func (g *groupActor) recountDelay() time.Duration {
	return max(recountInterval, time.Duration(g.members.Len())*time.Second/recountRate)
}

// countLater schedules the next count, unless an earlier one is scheduled.
func (g *groupActor) countLater(ctx actor.Context, after time.Duration) {
	due := time.Now().Add(after)
	if g.timer != nil && !due.Before(g.due) {
		return
	}
	g.timer = g.Reschedule(ctx, g.timer, after, &recount{})
	g.due = due
}

func (g *groupActor) OnStop(ctx actor.Context) {
	entity.StopTimers(g.timer)
	for _, a := range g.waitingReplies {
		owner.Refuse(ctx, a.to, record.NotHere(g.At.ID))
	}
	g.waitingReplies = nil
}

// onCounted applies the result of a count, except for members with newer reports.
func (g *groupActor) onCounted(ctx actor.Context, msg *counted) {
	g.counting = false
	if msg.err != nil {
		g.countLater(ctx, recountRetryDelay)
		if g.complete {
			g.answerCounted(ctx)
		}
		return
	}
	g.complete = true
	gone := maps.Clone(g.reports)
	for i := range msg.members {
		m := &msg.members[i]
		delete(gone, m.ID)
		h := g.reports[m.ID]
		if h.step > msg.step {
			continue
		}
		// Keep treating the permit as granted only while it is still on its way. If the member confirmed it earlier but
		// no longer has it, the permit was lost when the member moved to another node.
		h.granted = h.granted && !h.confirmed && !m.HasPermit
		h.finished = !g.isMember(m)
		g.put(*m, h)
	}
	for id, h := range gone {
		if h.step > msg.step {
			continue
		}
		delete(g.reports, id)
		if _, wasMember := g.members.Get(id); wasMember { // its reports may still be in transit
			g.members.Remove(id)
			g.reports[id] = memberReport{finished: true}
		}
	}
	g.updatePermits(ctx)
	g.answerCounted(ctx)
	if g.members.Len() > 0 {
		g.countLater(ctx, g.recountDelay())
	}
}

func (g *groupActor) answerCountedLater(ctx actor.Context, r countedReply) {
	r.early = g.counting
	g.waitingReplies = append(g.waitingReplies, r)
	g.count(ctx)
}

func (g *groupActor) answerCounted(ctx actor.Context) {
	asking := g.waitingReplies
	g.waitingReplies = nil
	for _, a := range asking {
		switch {
		case a.early && a.move != nil:
			g.answerCountedLater(ctx, a)
		case a.move != nil:
			if err := g.change(ctx, a.move, a.to, true); err != nil {
				owner.Refuse(ctx, a.to, err)
			}
		case !a.remove:
			g.Answer(a.to, func() proto.Message { return g.publicState() })
		case g.members.Len() > 0:
			owner.Refuse(ctx, a.to, &errcode.Error{
				Code:    errcode.State,
				Op:      "delete group",
				Subject: g.At.ID,
				Message: "group has unfinished transfers; cancel them, move them to another group, or wait",
			})
		default:
			g.exists = false
			g.Queue(entity.Forget{})
			g.Answer(a.to, nil)
		}
	}
}
