package transferactor

import (
	"context"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"godwit/actors/internal/base/message"
	"godwit/actors/internal/base/owner"
	"godwit/actors/record"
	"godwit/internal/panics"
	"godwit/transfer"
)

// partsFinished reports that all running parts have finished, or that the wait for them timed out.
type partsFinished struct{}

// publicationOverdue reports that the wait for the publication of the file has timed out.
type publicationOverdue struct{}

// onStopAll stops gracefully: a running transfer is queued again and recorded as released, so that
// the next owner need not wait.
func (t *transferActor) onStopAll(ctx actor.Context, msg *message.StopAll) {
	t.leaving = true
	switch {
	case msg.Balancing:
		t.leavingReason = transfer.NodeBalanced
	case !t.cfg.Alone:
		t.leavingReason = transfer.NodeDrained
	}
	switch {
	case !t.Owns():
		t.released(ctx)
	case t.publishes():
		t.awaitsPublication = true
		t.Later(ctx, max(msg.Grace, owner.PublishGrace), &publicationOverdue{})
	case msg.Grace > 0 && t.state.Phase == transfer.PhaseRunning && (t.state.Gen.Resumable || t.uploads()):
		t.finishParts(ctx, msg.Grace)
	default:
		t.handOver(ctx)
	}
}

// publishes reports whether the file may get its final name at any moment. If the transfer were halted now, and a
// recipient took the file away, the next owner would find nothing and deliver the file again.
func (t *transferActor) publishes() bool {
	s := &t.state
	if s.Phase == transfer.PhaseCompleting {
		return !s.Delivered && s.NotBefore.IsZero()
	}
	sends := s.Phase == transfer.PhaseRunning && t.uploads() && s.Session.Protocol.WritesFiles()
	return sends && s.Size() > 0 && s.Done()+t.run.InFlight() >= s.Size()
}

func (t *transferActor) endPublicationWait(ctx actor.Context) {
	if t.awaitsPublication {
		t.awaitsPublication = false
		t.handOver(ctx)
	}
}

// finishParts waits for running parts, so that the next owner need not move them again. An upload
// in one request may finish completely.
func (t *transferActor) finishParts(ctx actor.Context, grace time.Duration) {
	if p := t.state.Session.Protocol; p == "" || p.Resumes() {
		t.run.Finish()
	}
	run := t.run
	t.Go(ctx, func(c context.Context) any {
		finished := make(chan struct{})
		panics.Go(c, func() {
			run.Wait()
			close(finished)
		})
		timer := time.NewTimer(grace)
		defer timer.Stop()
		select {
		case <-finished:
		case <-timer.C:
		case <-c.Done():
		}
		return &partsFinished{}
	})
}

func (t *transferActor) handOver(ctx actor.Context) {
	t.stopAwaitingTrial()
	_ = t.apply(ctx, transfer.Revoked{Unsent: t.unsent(), Leaving: t.leavingReason})
	t.Queue(stopSelf{})
	t.Step(ctx)
}

// released tells the shard that it may stop the actor. Later requests are refused, because the next
// owner must handle them.
func (t *transferActor) released(ctx actor.Context) {
	t.spans.Released(t.rec, &t.state)
	t.Close(ctx, record.NotHere(t.ID))
	t.refusePurgers(ctx, record.NotHere(t.ID))
	ctx.Request(t.Reports, &Released{ID: t.ID})
}
