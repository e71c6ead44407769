package transferactor

import (
	"context"
	"slices"

	"github.com/asynkron/protoactor-go/actor"

	"godwit/actors/internal/copying/fetch"
	"godwit/transfer"
)

type (
	// stopping takes the place of a Halt effect in the queue. It blocks later effects until the halted run's goroutines
	// have exited.
	stopping   struct{ run *fetch.Run }
	runStopped struct{ run *fetch.Run }
)

// queueEffects queues effects in order. A Halt effect stops the current run immediately and drops its queued effects.
func (t *transferActor) queueEffects(effects []transfer.Effect) {
	for _, e := range effects {
		if _, ok := e.(transfer.Halt); ok {
			t.Pending = append(slices.DeleteFunc(t.Pending, endsWithRun), stopping{t.endRun()})
			continue
		}
		t.Queue(e)
	}
}

// endsWithRun reports whether a queued effect is dropped when its run is halted.
func endsWithRun(e any) bool {
	switch e.(type) {
	case transfer.Claim, transfer.Open, transfer.CheckDestination, transfer.Begin, transfer.ListParts, transfer.Fetch, transfer.Digest, transfer.Complete,
		transfer.Discard, transfer.Probe, transfer.OpenSession, transfer.FindSession, transfer.Send, transfer.PrepareMove, transfer.RemoveSource:
		return true
	}
	return false
}

// endRun stops the current run and starts a new one. Events from the old run are ignored.
func (t *transferActor) endRun() *fetch.Run {
	old := t.run
	old.Stop()
	t.state.OnWire += old.TakeOnWire()
	t.run = fetch.NewRun(t.Scope)
	t.run.Require(t.cfg.AwaitLease)
	t.run.Share(t.slot.connections, nil)
	return old
}

// awaitStopped blocks the queue until a run's goroutines exit, so that nothing is written to an upload that is about to
// be removed or published.
func (t *transferActor) awaitStopped(ctx actor.Context, run *fetch.Run) {
	if run.Ended() {
		t.state.OnWire += run.TakeOnWire()
		return
	}
	t.Await(ctx, func(context.Context) any {
		run.Wait()
		return &runStopped{run}
	})
}
