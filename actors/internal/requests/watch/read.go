package watch

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"sync/atomic"
	"time"

	"godwit/actors/record"
	"godwit/storage"
	"godwit/storage/backend"
	"godwit/transfer"
	"godwit/transfer/errcode"
	"godwit/transfer/parts"
	"godwit/transfer/request"
)

// ReadOptions are the options for reading a transfer.
type ReadOptions struct {
	// Offset is the offset of the first byte to read.
	Offset int64
	// Tag is the expected content tag (see [Content]), or "" to accept any content.
	Tag string
	// PausedTimeout is how long to wait for missing bytes while the transfer is paused or was
	// never started; see [NoTimeout].
	PausedTimeout time.Duration
}

// NoTimeout is the PausedTimeout value that waits indefinitely.
const NoTimeout time.Duration = -1

// Read streams the result of a transfer. While the transfer is running, data is delivered as soon as it is stored if
// the store can read unpublished objects, and only after publishing otherwise. Read fails with result.not_ready if the
// transfer ends without a result, with transfer.paused after PausedTimeout, with source.changed if the content changes
// after some of it was delivered, with dest.changed if the published file was replaced, and with offset.invalid if the
// offset is past the end. For an upload, Read waits for the server's response and returns its body.
func (h *Hub) Read(ctx context.Context, id string, what ReadOptions) (io.ReadCloser, error) {
	r := h.stream(ctx, id, what)
	if err := r.openNext(); err != nil {
		_ = r.Close()
		return nil, err
	}
	return r, nil
}

// readError returns an error about reading the transfer with the given ID.
func readError(code errcode.Code, id, message string) *errcode.Error {
	return &errcode.Error{Code: code, Op: "read transfer", Subject: id, Message: message}
}

func noResult(s *transfer.State) *errcode.Error {
	what := "no content to read"
	if s.Spec.Direction == request.Upload {
		what = "no response from the server yet"
	}
	return readError(errcode.NoResult, s.Spec.ID, what+": transfer is "+s.Phase.Status())
}

func beyondEnd(s *transfer.State, size int64) *errcode.Error {
	e := readError(errcode.Offset, s.Spec.ID, fmt.Sprintf("offset is past the end of the file (%d bytes)", size))
	e.Field = "offset"
	return e
}

// changedContent returns the error to report when the content changes after a reader has consumed part of it.
func changedContent(id string) *errcode.Error {
	return readError(errcode.SourceChanged, id, "transfer restarted while it was being read")
}

// stream reads a result that may still grow. It is not safe for concurrent use.
type stream struct {
	hub    *Hub
	ctx    context.Context
	cancel context.CancelFunc
	id     string
	watch  *Watch
	ReadOptions
	// body reads the stored bytes starting at Offset, or is nil if it must be opened. last is true if body extends to
	// the end of the content.
	body io.ReadCloser
	last bool
	// first is the offset at which reading began. fetchedBy is the node that is fetching the transfer and serving its
	// readers, or "" if there is none. asked is the node that received this reader's last request, and name identifies
	// the reader to that node.
	first            int64
	fetchedBy, asked string
	name             string
	size             int64
	// pausedSince is when the transfer was first seen to be paused or idle. It is zero if the transfer is neither.
	pausedSince time.Time
	// claimed is true if this stream has registered as the only reader of a download that uses a sliding window.
	// position tells the download how far the reader has come, so that the window can advance.
	claimed  bool
	position atomic.Int64
}

func (h *Hub) stream(ctx context.Context, id string, r ReadOptions) *stream {
	ctx, cancel := context.WithCancel(ctx)
	return &stream{
		hub:         h,
		ctx:         ctx,
		cancel:      cancel,
		id:          id,
		ReadOptions: r,
		first:       r.Offset,
		name:        record.NewNonce(),
		watch:       h.Watch([]string{id}),
	}
}

// Close stops reading.
func (r *stream) Close() error {
	r.cancelReadAhead()
	r.hub.cfg.Readers.Unclaim(r.id, &r.position)
	r.cancel()
	r.watch.Close()
	return r.closeBody()
}

func (r *stream) closeBody() error {
	if r.body == nil {
		return nil
	}
	body := r.body
	r.body = nil
	return body.Close()
}

// Read implements [io.Reader]. It waits for bytes that are not stored yet.
func (r *stream) Read(p []byte) (int, error) {
	for len(p) > 0 {
		switch {
		case r.ctx.Err() != nil:
			return 0, backend.AsError(context.Cause(r.ctx))
		case r.body == nil && r.last:
			return 0, io.EOF
		case r.body == nil:
			if err := r.awaitBody(); err != nil {
				return 0, err
			}
			continue
		}
		n, err := r.body.Read(p)
		r.Offset += int64(n)
		r.position.Store(r.Offset)
		if errors.Is(err, io.EOF) {
			err = r.closeBody()
		}
		if err != nil {
			return n, backend.AsError(err)
		}
		if n > 0 {
			return n, nil
		}
	}
	return 0, nil
}

// awaitBody waits until there are stored bytes at Offset.
func (r *stream) awaitBody() error {
	for r.body == nil && !r.last {
		if err := r.openNext(); err != nil {
			return err
		}
	}
	return nil
}

// openNext waits for the transfer's next state change and opens whatever data is available.
func (r *stream) openNext() error {
	if r.fetchedBy != "" && r.Offset < r.size {
		if asked, err := r.nextPiece(); asked || err != nil {
			return err
		}
	}
	r.fetchedBy = ""
	s, err := r.next()
	if err != nil {
		return err
	}
	if s.Spec.Direction == request.Upload {
		return r.openAnswer(s)
	}
	if hasWindow(s) && !r.claimed {
		if err := r.claim(); err != nil {
			return err
		}
	}
	switch {
	case r.Tag != "" && s.Gen.Token != "" && r.Tag != tagOf(&s.Gen) && s.Phase != transfer.PhaseCompleted:
		return changedContent(r.id)
	case s.Phase == transfer.PhaseCompleted:
		return r.openResult(s)
	case s.Phase.Terminal():
		return noResult(s)
	case s.Size() >= 0 && r.Offset > s.Size():
		return beyondEnd(s, s.Size())
	case r.fetchedBy != "":
		return nil
	}
	return r.openPartial(s)
}

// hasWindow reports whether a download uses a sliding window. It then allows only one reader, because it discards data
// that has been read. A server that takes over the data folder continues the download without a window, but the start
// of the file is already gone.
func hasWindow(s *transfer.State) bool { return s.Window() > 0 || s.Gen.Discarded > 0 }

// claim makes r the only reader of a download that uses a sliding window. It fails if the data at Offset has been
// discarded.
func (r *stream) claim() error {
	r.position.Store(r.Offset)
	r.claimed = r.hub.cfg.Readers.Claim(r.id, &r.position)
	// Read the state only after registering as the reader. Until then, the transfer's actor could discard data on
	// behalf of an earlier reader.
	view, err := r.hub.get(r.ctx, r.id, false)
	switch {
	case err != nil:
		return err
	case !r.claimed, r.hub.runsInSibling(view): // a sibling discards data regardless of the readers in this process
		return readError(errcode.State, r.id, "download to standard output already has a reader")
	case r.Offset < view.State.Gen.Discarded:
		return readError(errcode.Offset, r.id, "requested bytes were already read and discarded")
	}
	return nil
}

// next waits for the transfer's next state. While the transfer is paused, it waits at most PausedTimeout.
func (r *stream) next() (*transfer.State, error) {
	ctx := r.ctx
	if !r.pausedSince.IsZero() && r.PausedTimeout >= 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithDeadlineCause(ctx, r.pausedSince.Add(r.PausedTimeout), paused(r.id))
		defer cancel()
	}
	view, err := r.watch.Next(ctx)
	if err != nil && ctx.Err() != nil {
		return nil, backend.AsError(context.Cause(ctx)) // err may be only a side effect of the cancellation
	}
	if err == nil && view.State.Waits() && view.State.Spec.WhileAttached {
		view, err = r.hub.get(ctx, r.id, false) // makes the transfer run for this reader
	}
	if err != nil {
		return nil, err
	}
	if view.State.Spec.RandomAccess && view.State.Phase == transfer.PhaseRunning && !view.State.Gen.Mixed {
		r.fetchedBy = view.Node
		r.size = view.State.Size()
	}
	switch view.State.Phase {
	case transfer.PhasePaused, transfer.PhaseIdle:
		if r.pausedSince.IsZero() {
			r.pausedSince = time.Now()
		}
	default:
		r.pausedSince = time.Time{}
	}
	return &view.State, nil
}

func paused(id string) *errcode.Error {
	return readError(errcode.Paused, id, "requested bytes are not available: transfer is paused or not started")
}

// openResult opens the published object. It fails if the object is not the version that has been read so far.
func (r *stream) openResult(s *transfer.State) error {
	info, err := r.hub.statResult(r.ctx, s)
	switch {
	case err != nil:
		return err
	case r.Tag != "" && r.Tag != publishedTag(s, info):
		return changedContent(r.id)
	case r.Offset > info.Size:
		return beyondEnd(s, info.Size)
	}
	req := backend.At(s.Spec.Destination.URL()).Request()
	req.Offset = r.Offset
	resp, err := r.hub.destination(r.ctx, &s.Spec).Open(r.ctx, req)
	if err != nil {
		return backend.StoreError(err)
	}
	if r.Offset < info.Size && resp.File.ETag != info.ETag { // it changed since the check
		if err := r.hub.checkResult(r.ctx, s, resp.File); err != nil {
			_ = resp.Body.Close()
			return err
		}
	}
	r.body = resp.Body
	r.last = true
	return nil
}

// openPartial opens the stored data of an unpublished object, starting at Offset.
func (r *stream) openPartial(s *transfer.State) error {
	end := storedUntil(&s.Gen.Ledger, r.Offset)
	hasData := end > r.Offset && s.Gen.Upload != (transfer.UploadRef{})
	// If the content was assembled from responses with different versions, it must not be read until its digest is
	// verified. The exception is a download with a sliding window, which cannot finish without its reader.
	unverified := s.Gen.Mixed && s.Window() == 0
	if !hasData || unverified {
		return nil
	}
	store := r.hub.destination(r.ctx, &s.Spec)
	body, err := store.ReadBack(r.ctx, backend.Upload(s.Gen.Upload), end)
	switch kind := storage.KindOf(err); {
	case kind == storage.ErrUnsupported || kind == backend.ErrNoUpload:
		return nil // read it after it is published
	case err != nil:
		return backend.AsError(err)
	}
	if err := backend.Skip(body, r.Offset); err != nil {
		_ = body.Close()
		return backend.AsError(err)
	}
	r.Tag = tagOf(&s.Gen)
	r.body = body
	return nil
}

// storedUntil returns the end of the stored range that contains offset, or offset if that byte is
// not stored.
func storedUntil(l *parts.Ledger, offset int64) int64 {
	for _, r := range l.Ranges() {
		if r.Offset <= offset && offset < r.Offset+r.Length {
			return r.Offset + r.Length
		}
	}
	return offset
}

// openAnswer opens the server's response to a finished upload. It rereads the transfer because published updates omit
// the response.
func (r *stream) openAnswer(s *transfer.State) error {
	if !s.Phase.Terminal() {
		return nil
	}
	view, err := r.hub.get(r.ctx, r.id, false)
	if err != nil {
		return err
	}
	s = &view.State
	rejected := s.Phase == transfer.PhaseFailed && s.Response.StatusCode != 0
	answered := s.Phase == transfer.PhaseCompleted || rejected
	switch {
	case !answered:
		return noResult(s)
	case r.Offset < 0 || r.Offset > int64(len(s.Answer)):
		return beyondEnd(s, int64(len(s.Answer)))
	}
	r.body = io.NopCloser(bytes.NewReader(s.Answer[r.Offset:]))
	r.last = true
	return nil
}
