package intake

import (
	"context"
	"time"

	"godwit/actors/internal/base/message"
	"godwit/transfer"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

// siteOf returns the site (the object store endpoints) for a transfer that is being created. An existing transfer keeps
// its server unless the current settings name a different one.
func (in *Intake) siteOf(ctx context.Context, spec *request.Spec) string {
	site := place.CompleteSite(spec.Site, in.Stores.For(ctx).SiteOf(spec))
	if site == "" || spec.Site != "" { // a large file inherits its sync's site, even if that is AWS
		return site
	}
	if view, err := in.Router.Get(ctx, spec.ID); err == nil && !place.IsOtherSite(view.State.Spec.Site, site) {
		return place.CompleteSite(view.State.Spec.Site, site)
	}
	return site
}

// NewRequest returns the request that creates a transfer.
func (in *Intake) NewRequest(spec request.Spec, start bool) *message.Create {
	msg := &message.Create{ID: spec.ID}
	msg.State.Spec = spec
	in.initialize(&msg.State, start)
	return msg
}

// initialize fills in the state of a new transfer. Only t.Spec is set on entry.
func (in *Intake) initialize(t *transfer.State, start bool) {
	now := time.Now().UTC()
	t.Nonce = in.newNonce(&t.Spec)
	t.Phase = transfer.PhaseIdle
	t.Created = now
	t.Updated = now
	if start && !t.Spec.Stream {
		t.Phase = transfer.PhaseQueued
		t.Queued = now
	}
}
