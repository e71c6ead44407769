package gcs

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strconv"
	"strings"

	"godwit/storage"
	"godwit/storage/backend"
	"godwit/storage/backend/objstore"
	"godwit/storage/backend/web/httpupload"
)

// An upload is a resumable session. Only Complete sends the total size, so uploading a part never publishes the object.
// The server ignores bytes that it already has, and each response reports how many it has stored. A part's ETag is its
// CRC-32C, and Complete combines these into the object's checksum.

// chunkUnit is the upload alignment: every chunk except the last must be a multiple of this size.
const chunkUnit = 256 << 10

// modeOf returns the prefix for an upload ID, which records whether the upload creates or replaces an object. That
// precondition cannot be changed once the session has started. The rest of the ID is the session's query string.
func modeOf(opts backend.CompleteOptions) string {
	if opts.Replace {
		return "replace" + opts.ReplaceETag + "?"
	}
	return "create?"
}

// sessionRequest returns a request for an upload session. It always targets the configured endpoint, regardless of the
// host in the session URL.
func sessionRequest(op, method string, up backend.Upload) *request {
	_, session, _ := strings.Cut(up.ID, "?")
	query, _ := url.ParseQuery(session) // the server rejects a malformed ID
	return &request{op: op, name: up.Name, method: method, path: uploadPath(up.Name), query: query, header: http.Header{}}
}

// isGone reports whether the server rejected a request because the upload session was closed or expired.
func isGone(err error) bool {
	status := statusOf(err)
	return errors.Is(err, storage.ErrNotFound) || status == http.StatusGone || status == statusCanceled
}

// Begin implements [backend.PartWriter]. It always starts a new session, because sessions from earlier calls cannot be
// looked up. Those are empty and eventually expire.
func (b *Backend) Begin(ctx context.Context, at backend.Location, opts backend.BeginOptions) (_ backend.Upload, err error) {
	defer backend.Convert(&err)
	ctx, c, err := b.permit(ctx, backend.Change, at.URL())
	if err != nil {
		return backend.Upload{}, err
	}
	write := backend.CompleteOptions{
		Token:       opts.Token,
		Replace:     opts.Replace,
		ReplaceETag: opts.ReplaceETag,
		Metadata:    opts.Metadata,
		Inherited:   opts.Inherited,
		Header:      opts.Header,
	}
	r := insertRequest("begin", at.Name(), "resumable", write)
	r.setJSON(newObject(at.Name(), write))
	resp, err := c.call(ctx, r, requestTimeout, nil)
	if err != nil {
		return backend.Upload{}, insertError(r, err)
	}
	session, err := url.Parse(resp.Header.Get("Location"))
	if err != nil || !session.Query().Has("upload_id") {
		return backend.Upload{}, r.fail(storage.ErrInvalid, errNotAPI)
	}
	return backend.Upload{Name: at.Name(), ID: modeOf(write) + session.RawQuery}, nil
}

// OpenPart implements [backend.PartWriter].
func (b *Backend) OpenPart(ctx context.Context, up backend.Upload, number int, offset, size int64) (_ backend.PartSink, err error) {
	defer backend.Convert(&err)
	ctx, c, err := b.permit(ctx, backend.Stage, urlPrefix+up.Name)
	if err != nil {
		return nil, err
	}
	if offset%chunkUnit != 0 {
		return nil, objstore.Invalid("open part", up.Name, "part size must be a multiple of 256 KiB")
	}
	store := func(ctx context.Context, _ backend.Part, data []byte) (string, error) {
		whole := len(data) - len(data)%chunkUnit
		stored, err := c.appendAt(ctx, up, b.uploads.get(up.ID).stored, offset, data[:whole])
		if err != nil {
			return "", err
		}
		b.uploads.set(up.ID, progress{stored: stored, tail: bytes.Clone(data[whole:])})
		return strconv.FormatUint(uint64(crc32c(data)), 16), nil
	}
	return objstore.NewSink(ctx, b.pool, up.Name, backend.Part{Number: number, Offset: offset, Size: size}, store)
}

// appendAt uploads data, which starts at offset, skipping chunks that the server already stored. It returns the
// server's new byte count.
func (c *client) appendAt(ctx context.Context, up backend.Upload, stored, offset int64, data []byte) (int64, error) {
	r := sessionRequest("put part", http.MethodPut, up)
	end := offset + int64(len(data))
	for stored = max(stored, offset); stored < end; {
		from := stored - stored%chunkUnit
		r.header.Set("Content-Range", fmt.Sprintf("bytes %d-%d/*", from, end-1))
		resp, err := c.sendChunk(ctx, r, data[from-offset:], nil)
		switch statusOf(err) {
		case http.StatusBadRequest, http.StatusForbidden, http.StatusPreconditionFailed:
			// A failed upload session keeps returning the same error, so make the caller start a new one to find out
			// whether the problem persists.
			return 0, withKind(err, backend.ErrNoUpload)
		}
		if err != nil {
			return 0, err
		}
		has, _ := httpupload.Received(resp.Header)
		switch {
		case resp.StatusCode != http.StatusPermanentRedirect: // a previous owner finished the upload; Complete verifies it
			return end, nil
		case has < offset:
			return 0, r.fail(backend.ErrNoUpload, errBytesLost)
		case has <= stored:
			return 0, r.fail(storage.ErrUnavailable, errors.New("server stored no bytes of the part"))
		}
		stored = has
	}
	return stored, nil
}

var errBytesLost = errors.New("server lost data that it had acknowledged")

// sendChunk sends one chunk of an upload, with retries.
func (c *client) sendChunk(ctx context.Context, r *request, data []byte, out result) (resp *http.Response, err error) {
	err = retry(ctx, func() error {
		ctx, payload, end := objstore.NewUpload(ctx, data, nil)
		defer end()
		r.body = payload.Reader
		r.size = len(data)
		resp, err = c.exchange(ctx, r, out)
		if isGone(err) || errors.Is(err, storage.ErrCorrupt) { // stored bytes cannot be replaced
			return withKind(err, backend.ErrNoUpload)
		}
		return err
	})
	return resp, err
}

// Complete implements [backend.PartWriter]. It returns ErrPartLost if another process committed the last part, because
// the unsent tail of that part is kept only in memory.
func (b *Backend) Complete(ctx context.Context, up backend.Upload, parts []backend.Part, opts backend.CompleteOptions) (_ backend.Info, err error) {
	defer backend.Convert(&err)
	ctx, c, err := b.permit(ctx, backend.Change, urlPrefix+up.Name)
	if err != nil {
		return backend.Info{}, err
	}
	if err := objstore.CheckParts(up.Name, parts, opts, chunkUnit); err != nil {
		return backend.Info{}, err
	}
	var crc uint32
	for _, p := range parts {
		sum, _ := strconv.ParseUint(p.ETag, 16, 32) // the server rejects a wrong checksum
		crc = backend.CombineCRC32C(crc, uint32(sum), p.Size)
	}
	w := write{name: up.Name, opts: opts, crc: encodeCRC(crc)}
	info, err := c.finish(ctx, up, w, b.uploads.get(up.ID).tail)
	if err != nil {
		info, err = c.confirm(ctx, w, err)
	}
	if err == nil {
		b.uploads.forget(up.ID)
	}
	return info, err
}

// finish sends the last request of an upload.
func (c *client) finish(ctx context.Context, up backend.Upload, w write, tail []byte) (backend.Info, error) {
	r := sessionRequest("complete", http.MethodPut, up)
	size := w.opts.Size
	span := "*"
	switch {
	case !strings.HasPrefix(up.ID, modeOf(w.opts)):
		return backend.Info{}, r.fail(backend.ErrNoUpload, errors.New("upload was started with a different --if-exists or for a different object version"))
	case int64(len(tail)) != size%chunkUnit:
		return backend.Info{}, r.fail(backend.ErrPartLost, nil)
	case len(tail) > 0:
		span = fmt.Sprintf("%d-%d", size-int64(len(tail)), size-1)
	}
	r.header.Set("Content-Range", fmt.Sprintf("bytes %s/%d", span, size))
	r.header.Set("X-Goog-Hash", "crc32c="+w.crc)
	var stored object
	resp, err := c.sendChunk(ctx, r, tail, &stored)
	switch {
	case errors.Is(err, storage.ErrMismatch) && !w.opts.Replace:
		return backend.Info{}, r.fail(storage.ErrExists, nil)
	case err != nil:
		return backend.Info{}, err
	case resp.StatusCode == http.StatusPermanentRedirect:
		if has, _ := httpupload.Received(resp.Header); has < size-int64(len(tail)) {
			return backend.Info{}, r.fail(backend.ErrNoUpload, errBytesLost)
		}
		return backend.Info{}, r.fail(backend.ErrPartLost, nil)
	}
	info, err := c.verify(ctx, w, &stored)
	if err != nil {
		return info, withKind(err, backend.ErrNoUpload)
	}
	return info, nil
}

// Abort implements [backend.PartWriter].
func (b *Backend) Abort(ctx context.Context, up backend.Upload) (err error) {
	defer backend.Convert(&err)
	ctx, c, err := b.permit(ctx, backend.CleanUp, urlPrefix+up.Name)
	if err != nil {
		return err
	}
	b.uploads.forget(up.ID)
	_, err = c.call(ctx, sessionRequest("abort", http.MethodDelete, up), requestTimeout, nil)
	kind := storage.KindOf(err)
	mayRetry := kind == storage.ErrUnavailable || kind == storage.ErrUnknown
	if isGone(err) || !mayRetry {
		return nil // a failed session keeps returning its error, and will expire anyway
	}
	return err
}

// Sync implements [backend.PartWriter]. It does nothing, because the server acknowledges only durable bytes.
func (*Backend) Sync(context.Context, backend.Upload) error { return nil }

// ListParts implements [backend.PartWriter]. It is unsupported, because the server does not track parts.
func (b *Backend) ListParts(ctx context.Context, up backend.Upload) ([]backend.Part, error) {
	return nil, b.unsupported(ctx, backend.Read, "list parts", up)
}

// ContinuePart implements [backend.PartWriter]. It is unsupported, because parts are stored whole.
func (b *Backend) ContinuePart(ctx context.Context, up backend.Upload, _ backend.Part, _ int64) (backend.PartSink, error) {
	return nil, b.unsupported(ctx, backend.Stage, "continue part", up)
}

// ReadBack implements [backend.PartWriter]. It is unsupported, because an unfinished upload cannot be read.
func (b *Backend) ReadBack(ctx context.Context, up backend.Upload, _ int64) (io.ReadCloser, error) {
	return nil, b.unsupported(ctx, backend.Read, "read back", up)
}

// unsupported returns the guard's error if access is denied, and ErrUnsupported otherwise.
func (b *Backend) unsupported(ctx context.Context, use backend.Access, op string, up backend.Upload) error {
	if _, _, err := b.permit(ctx, use, urlPrefix+up.Name); err != nil {
		return err
	}
	return backend.StoreError(&storage.Error{Op: op, Name: up.Name, Kind: storage.ErrUnsupported})
}
