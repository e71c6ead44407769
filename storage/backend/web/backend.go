package web

import (
	"context"
	"errors"
	"iter"
	"net/http"

	"godwit/internal/hostgate"
	"godwit/storage/backend"
	"godwit/storage/backend/upload"
	"godwit/transfer/errcode"
)

// Bind implements [backend.Client].
func (c *Client) Bind(_ backend.Location, guard backend.Guard) (backend.Backend, error) {
	bound := *c
	bound.guard = guard
	return &bound, nil
}

// Stat implements [backend.Backend].
func (c *Client) Stat(ctx context.Context, at backend.Location) (backend.Info, error) {
	return c.guard.Stat(ctx, at, c.statFile)
}

// Open implements [backend.Backend].
func (c *Client) Open(ctx context.Context, req backend.Request) (*backend.Response, error) {
	return c.guard.Open(ctx, req, c.openFile)
}

// List implements [backend.Lister].
func (c *Client) List(ctx context.Context, dir backend.Location, opts backend.ListOptions) iter.Seq2[backend.Info, error] {
	return c.guard.List(ctx, dir, opts, c.listFolder)
}

// Probe implements [backend.StreamWriter].
func (c *Client) Probe(ctx context.Context, u *upload.Upload) (upload.Choice, *upload.Failure) {
	return c.guard.Probe(ctx, u, c.uploads.Probe)
}

// OpenSession implements [backend.StreamWriter].
func (c *Client) OpenSession(ctx context.Context, u *upload.Upload) (upload.Opened, *upload.Failure) {
	return c.guard.OpenSession(ctx, u, c.uploads.OpenSession)
}

// FindSession implements [backend.StreamWriter].
func (c *Client) FindSession(ctx context.Context, u *upload.Upload) (upload.Found, *upload.Failure) {
	return c.guard.FindSession(ctx, u, c.uploads.FindSession)
}

// Send implements [backend.StreamWriter].
func (c *Client) Send(ctx context.Context, u *upload.Upload, from int64, p upload.Progress) (*upload.Answer, *upload.Failure) {
	return c.guard.Send(ctx, u, from, p, c.uploads.Send)
}

// Discard implements [backend.StreamWriter].
func (c *Client) Discard(ctx context.Context, u *upload.Upload, session string) *errcode.Error {
	return c.guard.Discard(ctx, u, session, c.uploads.Discard)
}

// statFile implements [Client.Stat] without the access check. It tries HEAD first, because some URLs are valid for only
// a single GET. If the server reports no size or rejects HEAD, as it does for presigned URLs, statFile sends a GET and
// discards the body.
func (c *Client) statFile(ctx context.Context, at backend.Location) (backend.Info, error) {
	info, err := backend.StatByHead(hostgate.BeforeGET(ctx), c.openFile, at)
	e, ok := errors.AsType[*errcode.Error](err)
	unanswered := ok && e.Status == 0
	described := err == nil && (info.Size > 0 || info.Decoded)
	if described || unanswered {
		return info, err
	}
	req := at.Request()
	req.Method = http.MethodGet
	req.Whole = true
	r, err := c.openFile(ctx, req)
	if err != nil {
		return backend.Info{}, err
	}
	_ = r.Body.Close() // only the headers are needed
	return r.Info(), nil
}
