package transferactor

import (
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"godwit/actors/internal/base/message"
	"godwit/actors/internal/copying/fetch"
	"godwit/transfer"
)

// position is a run's byte offset at a tick.
type position struct {
	run   *fetch.Run
	bytes int64
}

// checkAdvance applies [transfer.Advanced] if a stalled transfer made progress since the last tick. Reaching the end
// does not count, because each attempt sends a small file in full before it finds that the server is unreachable.
func (t *transferActor) checkAdvance(ctx actor.Context) {
	if !t.state.Stalled {
		return
	}
	last := t.progress.position
	t.progress.position = position{t.run, t.state.Done() + t.run.InFlight()}
	if last.run == t.run && t.progress.position.bytes > last.bytes && t.progress.position.bytes != t.state.Size() {
		_ = t.apply(ctx, transfer.Advanced{})
	}
}

// lastBytes is how much of an upload can still reach the server between the decision to cancel it and the request being
// aborted.
const lastBytes = 4 << 20

// refusesDisplacement reports whether ev would displace an upload that is so close to the end that its server may
// receive all of it. The server would then store the file despite the cancellation, perhaps overwriting the newer
// upload. Removing the temporary file does not make a late rename harmless: a WebDAV server may remove the destination
// before it looks for the source.
func (t *transferActor) refusesDisplacement(ev transfer.Event) bool {
	s := &t.state
	cancel, _ := ev.(transfer.Cancel)
	sends := s.Phase == transfer.PhaseRunning && t.uploads()
	nearEnd := s.Size()-s.Done()-t.run.InFlight() <= lastBytes
	return cancel.IfStalled && sends && nearEnd && time.Since(t.slot.granted) < message.DisplaceGrace
}
