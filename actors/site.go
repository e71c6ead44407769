package actors

import (
	"cmp"
	"context"
	"time"

	"godwit/actors/internal/message"
	"godwit/actors/internal/places"
	"godwit/transfer"
	"godwit/transfer/request"
)

// siteOf returns the S3 server for a transfer that is being created. If the transfer already
// exists, it keeps its server, unless the current settings name a different one.
func (cr *creator) siteOf(ctx context.Context, spec *request.Spec) string {
	site := cr.cfg.stores().For(ctx).SiteOf(spec)
	if site == "" {
		return ""
	}
	if snap, err := cr.Get(ctx, spec.ID); err == nil && !places.IsOtherServer(snap.State.Spec.Site, site) {
		return cmp.Or(snap.State.Spec.Site, site)
	}
	return site
}

// newTransfer returns the request that creates a transfer.
func (cr *creator) newTransfer(spec request.Spec, start bool) *message.Create {
	now := time.Now().UTC()
	msg := &message.Create{ID: spec.ID}
	t := &msg.State
	t.Spec, t.Nonce, t.Phase, t.Created, t.Updated = spec, cr.newNonce(&spec), transfer.PhaseIdle, now, now
	if start {
		t.Phase, t.Queued = transfer.PhaseQueued, now
	}
	return msg
}
