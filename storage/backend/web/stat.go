package web

import (
	"context"
	"errors"
	"net/http"

	"godwit/internal/hostgate"
	"godwit/storage/backend"
	"godwit/transfer/errcode"
)

// statFile is [Client.Stat] without the guard. It sends HEAD first, because some links are valid for only one
// GET. If the server refuses HEAD, as it does for a presigned URL, or reports no size, Stat sends GET
// and discards the body.
func (c *Client) statFile(ctx context.Context, at backend.Location) (backend.Info, error) {
	info, err := backend.StatByHead(hostgate.BeforeGET(ctx), c.openFile, at)
	if e, ok := errors.AsType[*errcode.Error](err); (err == nil && (info.Size > 0 || info.Decoded)) || (ok && e.Status == 0) {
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
