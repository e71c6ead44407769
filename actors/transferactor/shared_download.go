package transferactor

import (
	"github.com/asynkron/protoactor-go/actor"

	"godwit/actors/internal/copying/fetch"
	"godwit/actors/internal/scheduling/admission"
	"godwit/storage/backend"
	"godwit/transfer"
)

// copyingChanged reports that a run started or stopped copying bytes from another transfer.
type copyingChanged struct {
	run    *fetch.Run
	copies bool
}

// share enables download sharing for the transfer's next requests. It returns a source that copies from another
// transfer of the same file where possible, and otherwise reads from the origin.
func (t *transferActor) share(ctx actor.Context) backend.Opener {
	if t.cfg.Share == nil {
		return t.io.source
	}
	if t.io.copiesFromLeader { // later reports from the previous source are ignored
		t.io.copiesFromLeader = false
		ctx.Send(t.cfg.Admission, &admission.NeedsHost{ID: t.ID, Needs: true})
	}
	run := t.run
	report := t.Reporter(ctx)
	t.io.source = t.cfg.Share(&t.state, t.io.source, func(copies bool) {
		report(&copyingChanged{run: run, copies: copies})
	})
	return t.io.source
}

// onCopying releases the transfer's share of the host's connections while it copies data from another transfer instead
// of downloading.
func (t *transferActor) onCopying(ctx actor.Context, msg *copyingChanged) {
	if msg.run != t.run {
		return
	}
	t.io.copiesFromLeader = msg.copies
	ctx.Send(t.cfg.Admission, &admission.NeedsHost{ID: t.ID, Needs: !msg.copies})
	if msg.copies {
		_ = t.apply(ctx, transfer.Copied{})
	}
}
