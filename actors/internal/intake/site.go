package intake

import (
	"cmp"
	"context"
	"time"

	"godwit/actors/internal/ends"
	"godwit/actors/internal/message"
	"godwit/transfer"
	"godwit/transfer/request"
)

// siteOf returns the S3 server for a transfer that is being created. If the transfer already
// exists, it keeps its server, unless the current settings name a different one.
func (in *Intake) siteOf(ctx context.Context, spec *request.Spec) string {
	site := in.Stores.For(ctx).SiteOf(spec)
	if site == "" {
		return ""
	}
	if snap, err := in.Router.Get(ctx, spec.ID); err == nil && !ends.IsOtherServer(snap.State.Spec.Site, site) {
		return cmp.Or(snap.State.Spec.Site, site)
	}
	return site
}

// NewRequest returns the request that creates a transfer.
func (in *Intake) NewRequest(spec request.Spec, start bool) *message.Create {
	now := time.Now().UTC()
	msg := &message.Create{ID: spec.ID}
	t := &msg.State
	t.Spec = spec
	t.Nonce = in.newNonce(&spec)
	t.Phase = transfer.PhaseIdle
	t.Created = now
	t.Updated = now
	if start {
		t.Phase = transfer.PhaseQueued
		t.Queued = now
	}
	return msg
}
