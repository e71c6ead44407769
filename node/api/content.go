package api

import (
	"context"
	"errors"
	"io"
	"net/http"
	"time"

	"godwit/actors"
	"godwit/internal/caller"
	"godwit/node/api/apigate"
	"godwit/transfer"
	"godwit/transfer/errcode"
	"godwit/transfer/namespace"
)

// ContentPath is the route for reading a transfer's content and for uploading a stream's content.
const ContentPath = "/v1/transfers/{id}/content"

// maxTimeout is the longest time that a request may wait for a paused transfer.
const maxTimeout = 10 * time.Minute

// serveContent responds to GET and HEAD with the content of a download or ranges of it, even while
// the download is running. If the content changes, the connection is aborted.
func (s *service) serveContent(w http.ResponseWriter, r *http.Request) {
	ctx, cancel := s.untilClosing(r.Context())
	defer cancel()
	id, e := transferID(ctx, r.PathValue("id"))
	if e != nil {
		s.refuseContent(ctx, w, r, id, e)
		return
	}
	content, timeout, err := s.describe(ctx, r, id)
	if err != nil {
		s.refuseContent(ctx, w, r, id, err)
		return
	}
	open := func(offset int64) (io.ReadCloser, error) {
		return s.Engine.Read(ctx, id, actors.ReadOptions{Offset: offset, Tag: content.Tag, PausedTimeout: timeout})
	}
	serveRanges(w, r, content, open, func(err error) { s.refuseContent(ctx, w, r, id, err) })
}

// describe validates a request and returns the content's metadata and the requested timeout.
func (s *service) describe(ctx context.Context, r *http.Request, id string) (c actors.Content, timeout time.Duration, err error) {
	if wait := r.URL.Query().Get("wait"); wait != "" {
		if timeout, err = time.ParseDuration(wait); err != nil || timeout < 0 || timeout > maxTimeout {
			return c, 0, errcode.FieldErrorf(errcode.Duration, "wait", "wait time for a paused transfer must be between 0s and 10m")
		}
	}
	c, err = s.Engine.Describe(ctx, id, timeout)
	return c, timeout, err
}

// refuseContent responds with an error instead of content.
func (s *service) refuseContent(ctx context.Context, w http.ResponseWriter, r *http.Request, id string, err error) {
	known, ok := errors.AsType[*errcode.Error](stopped(ctx, err))
	if !ok {
		if ctx.Err() != nil {
			return // the client disconnected
		}
		_ = s.failure(ctx, "content", err) // logs the error
		known = errcode.Errorf(errcode.Internal, "internal error; see the node's log")
	}
	status := known.Code.Info().HTTP
	wrongSize := known.Code == errcode.SizeShort || known.Code == errcode.SizeExceeded
	if r.Method == http.MethodPut && (wrongSize || known.Code == errcode.Mismatch || known == errBodyCut) {
		status = http.StatusBadRequest // the caller is the source, so this is a client error
	}
	if known.Code == errcode.NoResult {
		if view, err := s.Engine.Get(ctx, id); err == nil && view.State.Phase == transfer.PhaseCanceled {
			status = http.StatusGone
		}
	}
	header := w.Header()
	size := header.Get("Content-Range")
	clear(header)
	if status == http.StatusRequestedRangeNotSatisfiable && size != "" {
		header.Set("Content-Range", size)
	}
	apigate.Refuse(w, r, status, namespace.PlainError(caller.Namespace(ctx), known))
}
