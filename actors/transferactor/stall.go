package transferactor

import (
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"godwit/actors/internal/base/message"
	"godwit/actors/internal/copying/fetch"
	"godwit/transfer"
)

// position records how far a run had come at the last progress tick, so that the next tick can tell whether it has
// advanced.
type position struct {
	run   *fetch.Run
	bytes int64
}

// checkAdvance tells the state machine, with [transfer.Advanced], when a stalled transfer has made progress since the
// last tick. Reaching the end of the file does not count, because an attempt can send a small file in full before it
// finds that the server is unreachable.
func (t *transferActor) checkAdvance(ctx actor.Context) {
	if !t.state.Stalled {
		return
	}
	last := t.progress.position
	t.progress.position = position{t.run, t.state.Done() + t.run.InFlight()}
	advanced := last.run == t.run && t.progress.position.bytes > last.bytes
	if advanced && t.progress.position.bytes != t.state.Size() {
		_ = t.apply(ctx, transfer.Advanced{})
	}
}

// lastBytes is the number of bytes that may still reach the server after an upload is canceled but before its request
// is aborted.
const lastBytes = 4 << 20

// refusesDisplacement reports whether ev tries to cancel an upload in favor of a newer one when the upload is too close
// to finishing. The server might then store the old file despite the cancellation, possibly overwriting the newer one.
// Removing the temporary file would not help: when renaming, a WebDAV server may delete the destination before it
// notices that the source is missing.
func (t *transferActor) refusesDisplacement(ev transfer.Event) bool {
	s := &t.state
	cancel, _ := ev.(transfer.Cancel)
	sends := s.Phase == transfer.PhaseRunning && t.uploads()
	nearEnd := s.Size()-s.Done()-t.run.InFlight() <= lastBytes
	return cancel.IfStalled && sends && nearEnd && time.Since(t.slot.granted) < message.DisplaceGrace
}
