package objstore

import (
	"context"
	"errors"
	"fmt"
	"hash"
	"io"

	"github.com/minio/crc64nvme"

	"godwit/internal/hostgate"
	"godwit/storage"
	"godwit/storage/backend"
)

// maxEmptyReads limits how many consecutive reads may return 0, nil.
const maxEmptyReads = 100

// StorePart uploads a part, with retries, and returns its ETag. It does not retain data.
type StorePart func(ctx context.Context, part backend.Part, data []byte) (etag string, err error)

// NewSink waits for a buffer and returns a sink that collects one part of the named object. part.Size is the maximum
// length. Requests made by store use the host limiter from ctx.
func NewSink(ctx context.Context, pool *backend.BufferPool, name string, part backend.Part, store StorePart) (backend.PartSink, error) {
	buf, err := pool.Get(ctx, int(part.Size))
	if err != nil {
		return nil, err
	}
	gated := func(commit context.Context, part backend.Part, data []byte) (string, error) {
		return store(hostgate.Continue(commit, ctx), part, data)
	}
	return &partWriter{pool: pool, store: gated, name: name, number: part.Number, offset: part.Offset, buf: buf, crc: crc64nvme.New()}, nil
}

// WholeParts provides the methods of [backend.PartWriter] that have nothing to do in a store that receives each part in
// one request.
type WholeParts struct{}

// Sync implements [backend.PartWriter]. It does nothing, because stored parts are already durable.
func (WholeParts) Sync(context.Context, backend.Upload) error { return nil }

// ContinuePart implements [backend.PartWriter]. It is unsupported, because a part must be written in one request.
func (WholeParts) ContinuePart(_ context.Context, up backend.Upload, _ backend.Part, _ int64) (backend.PartSink, error) {
	return nil, backend.StoreError(&storage.Error{Op: "continue part", Name: up.Name, Kind: storage.ErrUnsupported})
}

// ReadBack implements [backend.PartWriter]. It is unsupported, because parts cannot be read until the upload is
// completed.
func (WholeParts) ReadBack(_ context.Context, up backend.Upload, _ int64) (io.ReadCloser, error) {
	return nil, backend.StoreError(&storage.Error{Op: "read back", Name: up.Name, Kind: storage.ErrUnsupported})
}

// partWriter buffers a single part in memory taken from the buffer pool.
type partWriter struct {
	pool   *backend.BufferPool
	store  StorePart
	name   string
	number int
	offset int64
	// buf is sized for the part's maximum length; the first n bytes are used. It is nil once it has been returned to
	// the pool.
	buf []byte
	n   int
	crc hash.Hash64
	// closed is set by Commit and Discard. stored is set by Commit.
	closed bool
	stored backend.Part
}

// ReadFrom implements [backend.PartSink]. It updates the checksum after each read, while the data is still in the CPU
// cache.
func (w *partWriter) ReadFrom(r io.Reader) (int64, error) {
	start := w.n
	empty := 0
	for w.n < len(w.buf) {
		n, err := r.Read(w.buf[w.n:])
		if n < 0 || n > len(w.buf)-w.n {
			return int64(w.n - start), errors.New("source returned an invalid byte count")
		}
		w.crc.Write(w.buf[w.n : w.n+n]) //nolint:errcheck // a hash never fails
		w.n += n
		switch {
		case err == io.EOF:
			return int64(w.n - start), nil
		case err != nil:
			return int64(w.n - start), err
		case n > 0:
			empty = 0
		default:
			empty++
			if empty == maxEmptyReads {
				return int64(w.n - start), io.ErrNoProgress
			}
		}
	}
	return int64(w.n - start), nil
}

// Flush implements [backend.PartSink].
func (w *partWriter) Flush() error { return nil }

// Len implements [backend.PartSink].
func (w *partWriter) Len() int64 { return int64(w.n) }

// Bytes implements [backend.PartSink].
func (w *partWriter) Bytes() []byte { return w.buf[:w.n] }

// Commit implements [backend.PartSink]. It retries the upload from the buffer. After an error the
// writer still holds the part, and the caller may call Commit again, or Discard.
func (w *partWriter) Commit(ctx context.Context) (_ backend.Part, err error) {
	const op = "put part"
	defer backend.Convert(&err)
	switch {
	case w.stored.Number > 0:
		return w.stored, nil
	case w.closed:
		return backend.Part{}, Invalid(op, w.name, "part was discarded")
	}
	part := backend.Part{Number: w.number, Offset: w.offset, Size: int64(w.n), CRC64: w.crc.Sum64()}
	part.ETag, err = w.store(ctx, part, w.buf[:w.n])
	if err != nil {
		return backend.Part{}, err
	}
	w.stored = part
	w.Discard()
	return part, nil
}

// Discard implements [backend.PartSink].
func (w *partWriter) Discard() {
	if w.closed {
		return
	}
	w.closed = true
	w.pool.Put(w.buf)
	w.buf = nil
	w.n = 0
}

// CheckParts checks that the parts form the object to be published: numbers increase, offsets are contiguous, and sizes
// and checksums add up. It returns ErrCorrupt if they do not, and ErrInvalid for a part smaller than minPart, which a
// server would reject only after all parts were uploaded.
func CheckParts(name string, parts []backend.Part, opts backend.CompleteOptions, minPart int64) error {
	const op = "complete"
	wrong := func(format string, args ...any) error {
		return &storage.Error{Op: op, Name: name, Kind: storage.ErrCorrupt, Err: fmt.Errorf(format, args...)}
	}
	var size int64
	var crc uint64
	for i, p := range parts {
		switch {
		case i > 0 && p.Number <= parts[i-1].Number:
			return wrong("part %d follows part %d", p.Number, parts[i-1].Number)
		case p.Offset != size:
			return wrong("part %d starts at byte %d, expected %d", p.Number, p.Offset, size)
		case p.Size < minPart && i < len(parts)-1:
			return Invalid(op, name, fmt.Sprintf("part %d is too small (%d bytes)", p.Number, p.Size))
		}
		size += p.Size
		crc = backend.CombineCRC64(crc, p.CRC64, p.Size)
	}
	switch {
	case size != opts.Size:
		return wrong("parts total %d bytes, expected %d", size, opts.Size)
	case crc != opts.CRC64:
		return wrong("checksum of parts is %016x, expected %016x", crc, opts.CRC64)
	}
	return nil
}
