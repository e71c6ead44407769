package transferactor

import (
	"github.com/asynkron/protoactor-go/actor"

	"godwit/actors/internal/copying/fetch"
	"godwit/transfer"
)

// position is how many bytes of the content a run had reached at a tick.
type position struct {
	run   *fetch.Run
	bytes int64
}

// checkAdvance applies [transfer.Advanced] if a stalled transfer has come further since the last tick. Reaching the end
// does not count, because each attempt sends a small file whole before it finds its server away.
func (t *transferActor) checkAdvance(ctx actor.Context) {
	if !t.state.Stalled {
		return
	}
	last := t.position
	t.position = position{t.run, t.state.Done() + t.run.InFlight()}
	if last.run == t.run && t.position.bytes > last.bytes && t.position.bytes != t.state.Size() {
		_ = t.apply(ctx, transfer.Advanced{})
	}
}
