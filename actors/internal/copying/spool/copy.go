package spool

import (
	"context"
	"errors"
	"io"
	"time"

	"godwit/actors/internal/copying/send"
	"godwit/storage/backend"
	"godwit/transfer"
	"godwit/transfer/namespace"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

// URLFor returns the URL where a server-to-server copy spools its source, or "" if this node has no spool folder.
func (s *Spool) URLFor(t *transfer.State) string {
	if s.Folder == "" {
		return ""
	}
	return place.BelowURL(s.Folder, namespace.Qualify(namespace.Of(t.Spec.ID), "copy-"+t.Nonce))
}

// Copy is the spooled source of a server-to-server copy. Its name and token are derived from the transfer, so that a
// node that takes over the transfer can find data left by the previous owner.
type Copy struct {
	spool      *Spool
	store      backend.PartWriter
	url, token string
	since      time.Time
}

// CopyOf returns a transfer's spooled source, or nil if the transfer has none or this node has no store for it.
func (s *Spool) CopyOf(t *transfer.State) *Copy {
	if t.Spool == "" {
		return nil
	}
	store := s.Stores.Of(&t.Spec, t.Spool)
	if store == nil {
		return nil
	}
	return &Copy{spool: s, store: store, url: t.Spool, token: t.Nonce + ".spool", since: t.Created}
}

// Write replaces the content and returns its version. Errors from r are returned unchanged.
func (c *Copy) Write(ctx context.Context, r io.Reader) (request.Pin, error) {
	if err := c.Remove(ctx); err != nil {
		return request.Pin{}, err
	}
	if _, err := c.spool.write(ctx, c.store, c.url, c.token, r); err != nil {
		return request.Pin{}, err
	}
	info, err := c.store.Stat(ctx, backend.At(c.url))
	return send.PinOf(info), err
}

// Remove deletes the spooled content, even if it is incomplete.
func (c *Copy) Remove(ctx context.Context) error {
	at := backend.At(c.url)
	// Call Begin again with the same token, to find an upload that was started but not recorded.
	up, err := c.store.Begin(ctx, at, backend.BeginOptions{Token: c.token, Retry: true, Since: c.since, Replace: true})
	if err == nil {
		err = c.store.Abort(ctx, up)
	}
	if err != nil && !errors.Is(err, backend.ErrNotPermitted) {
		return err
	}
	return c.store.Remove(ctx, at)
}
