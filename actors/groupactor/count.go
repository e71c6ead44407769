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

// Counting the members of a transfer group.

// count requests the members from all nodes.
func (l *logic) count(ctx actor.Context) {
	if l.counting {
		return
	}
	l.counting = true
	step := l.step
	l.Go(ctx, func(c context.Context) any {
		found, err := l.cfg.Cluster.Members(c, l.At)
		return &counted{members: found, step: step, err: err}
	})
}

// recountRate is how many members per second the regular counts of a group may fetch.
const recountRate = 4000

// recountDelay returns the time between two regular counts.
func (l *logic) recountDelay() time.Duration {
	return max(recountInterval, time.Duration(l.members.Len())*time.Second/recountRate)
}

// countLater schedules the next count, unless an earlier one is scheduled.
func (l *logic) countLater(ctx actor.Context, after time.Duration) {
	due := time.Now().Add(after)
	if l.timer != nil && !due.Before(l.due) {
		return
	}
	l.timer = l.Reschedule(ctx, l.timer, after, &recount{})
	l.due = due
}

func (l *logic) Stopped(ctx actor.Context) {
	entity.StopTimers(l.timer)
	for _, a := range l.waitingReplies {
		owner.Refuse(ctx, a.to, record.NotHere(l.At.ID))
	}
	l.waitingReplies = nil
}

// onCounted applies the result of a count, except for members with newer reports.
func (l *logic) onCounted(ctx actor.Context, msg *counted) {
	l.counting = false
	if msg.err != nil {
		l.countLater(ctx, recountRetryDelay)
		if l.complete {
			l.answerCounted(ctx)
		}
		return
	}
	l.complete = true
	gone := maps.Clone(l.reports)
	for i := range msg.members {
		m := &msg.members[i]
		delete(gone, m.ID)
		h := l.reports[m.ID]
		if h.step > msg.step {
			continue
		}
		// If a member has confirmed its turn but no longer has it, the turn was lost with the
		// member's previous owner.
		h.granted = h.granted && !h.confirmed && !m.Turn
		l.put(*m, h)
	}
	for id, h := range gone {
		if h.step <= msg.step {
			l.forgetMember(id)
		}
	}
	l.updateTurns(ctx)
	l.answerCounted(ctx)
	if l.members.Len() > 0 {
		l.countLater(ctx, l.recountDelay())
	}
}

func (l *logic) answerCountedLater(ctx actor.Context, r countedReply) {
	r.early = l.counting
	l.waitingReplies = append(l.waitingReplies, r)
	l.count(ctx)
}

func (l *logic) answerCounted(ctx actor.Context) {
	asking := l.waitingReplies
	l.waitingReplies = nil
	for _, a := range asking {
		switch {
		case a.early && a.move != nil:
			l.answerCountedLater(ctx, a)
		case a.move != nil:
			if err := l.change(ctx, a.move, a.to, true); err != nil {
				owner.Refuse(ctx, a.to, err)
			}
		case !a.remove:
			l.Answer(a.to, func() proto.Message { return l.shown() })
		case l.members.Len() > 0:
			owner.Refuse(ctx, a.to, &errcode.Error{
				Code:    errcode.State,
				Op:      "delete group",
				Subject: l.At.ID,
				Message: "it has members that have not ended; cancel them, move them to another group, or wait",
			})
		default:
			l.exists = false
			l.Queue(entity.Forget{})
			l.Answer(a.to, nil)
		}
	}
}
