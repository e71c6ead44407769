package transferactor

import (
	"context"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"godwit/actors/internal/base/message"
	"godwit/actors/internal/base/owner"
	"godwit/actors/internal/copying/fetch"
	"godwit/actors/record"
	"godwit/internal/panics"
	"godwit/transfer"
)

// handoff tracks the release of a transfer to its next owner.
type handoff struct {
	started           bool
	awaitsPublication bool               // waiting for the file to get its final name
	reason            transfer.EndReason // empty on a standalone node
	// unsentRun is the most recent run that skipped an upload request because it was shutting down. The transfer's
	// state still says that the request was sent, so the handoff must correct it.
	unsentRun *fetch.Run
}

type (
	partsFinished      struct{} // all in-flight parts finished, or the wait timed out
	publicationOverdue struct{} // the wait for the file's publication timed out
	stopSelf           struct{} // the effect that releases the record and stops the actor
)

// onStopAll stops the transfer gracefully. A running transfer is requeued and marked as released, so that the next
// owner need not wait.
func (t *transferActor) onStopAll(ctx actor.Context, msg *message.StopAll) {
	t.handoff.started = true
	switch {
	case msg.Balancing:
		t.handoff.reason = transfer.NodeBalanced
	case !t.cfg.Alone:
		t.handoff.reason = transfer.NodeDrained
	}
	switch {
	case !t.Owns():
		t.released(ctx)
	case t.publishes():
		t.handoff.awaitsPublication = true
		t.Later(ctx, max(msg.Grace, owner.PublishGrace), &publicationOverdue{})
	case msg.Grace > 0 && t.state.Phase == transfer.PhaseRunning && (t.state.Gen.Resumable || t.uploads()):
		t.finishParts(ctx, msg.Grace)
	default:
		t.handOver(ctx)
	}
}

// publishes reports whether the destination file may appear under its final name at any moment. Halting then is unsafe:
// if a consumer picked up the file, the transfer's next owner would find it missing and deliver it again.
func (t *transferActor) publishes() bool {
	s := &t.state
	if s.Phase == transfer.PhaseCompleting {
		return !s.Delivered && s.NotBefore.IsZero()
	}
	sends := s.Phase == transfer.PhaseRunning && t.uploads() && s.Session.Protocol.WritesFiles()
	return sends && s.Size() > 0 && s.Done()+t.run.InFlight() >= s.Size()
}

func (t *transferActor) endPublicationWait(ctx actor.Context) {
	if t.handoff.awaitsPublication {
		t.handoff.awaitsPublication = false
		t.handOver(ctx)
	}
}

// finishParts waits for in-flight parts, so that the next owner need not transfer them again. A single-request upload
// is allowed to finish completely.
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
		select {
		case <-finished:
		case <-time.After(grace):
		case <-c.Done():
		}
		return &partsFinished{}
	})
}

func (t *transferActor) handOver(ctx actor.Context) {
	t.stopAwaitingIsolation()
	_ = t.apply(ctx, transfer.Revoked{Unsent: t.unsent(), Leaving: t.handoff.reason})
	t.Queue(stopSelf{})
	t.Step(ctx)
}

// released tells the shard that it may stop the actor. Later requests are rejected, because the next owner must handle
// them.
func (t *transferActor) released(ctx actor.Context) {
	t.reporting.spans.Released(t.stored.rec, &t.state)
	t.Close(ctx, record.NotHere(t.ID))
	t.refusePurgers(ctx, record.NotHere(t.ID))
	ctx.Request(t.args.Reports, &Released{ID: t.ID})
}
