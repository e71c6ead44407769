package transferactor

import (
	"context"

	"github.com/asynkron/protoactor-go/actor"

	"godwit/actors/internal/copying/fetch"
)

// Stopping the running work of a transfer.

// endRun stops the current run and starts a new one. Events of the old run are ignored.
func (t *transferActor) endRun() *fetch.Run {
	old := t.run
	old.Stop()
	t.state.OnWire += old.TakeOnWire()
	t.run = fetch.NewRun(t.Scope)
	t.run.Require(t.cfg.AwaitLease)
	t.run.Share(t.connections, nil)
	return old
}

// awaitStopped waits until all work of a run has ended, so that nothing is written to an upload
// that is about to be removed or published.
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
