package transferactor

import (
	"context"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"godwit/actors/internal/base/message"
	"godwit/actors/record"
	"godwit/internal/panics"
	"godwit/transfer"
)

// partsFinished reports that all running parts have finished, or that the wait for them timed out.
type partsFinished struct{}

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
	case msg.Grace > 0 && t.state.Phase == transfer.PhaseRunning && (t.state.Gen.Resumable || t.uploads()):
		t.finishParts(ctx, msg.Grace)
	default:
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
