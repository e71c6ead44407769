package s3

import (
	"bytes"
	"context"
	"crypto/md5"
	"encoding/base64"
	"errors"
	"fmt"
	"hash"
	"io"
	"time"

	"github.com/minio/crc64nvme"
	"github.com/minio/minio-go/v7"

	"godwit/storage"
	"godwit/storage/backend"
)

// A request with content may be without progress for partTimeout plus the time to transfer the content
// at slowestRate, because buffers on the way may have taken all of it.
const (
	partTimeout = time.Minute
	slowestRate = 64 << 10 // bytes a second
)

// maxEmptyReads is how often a source may return nothing and no error.
const maxEmptyReads = 100

// OpenPart implements [backend.PartWriter].
func (s *Backend) OpenPart(ctx context.Context, up backend.Upload, number int, offset, size int64) (_ backend.PartSink, err error) {
	const op = "open part"
	defer backend.Convert(&err)
	ctx, s, err = s.permit(ctx, backend.Stage, s.prefix+up.Name)
	if err != nil {
		return nil, err
	}
	if _, _, err := s.split(op, up.Name); err != nil {
		return nil, err
	}
	if number < 1 || number > maxParts || size < 0 || size > maxPart || offset < 0 {
		return nil, invalid(op, up.Name, fmt.Sprintf("part %d of %d bytes is outside the limits", number, size))
	}
	buf, err := s.pool.Get(ctx, int(size))
	if err != nil {
		return nil, err
	}
	s.layouts.add(up.ID, number, offset, size)
	return &partWriter{store: s, up: up, number: number, offset: offset, buf: buf, crc: crc64nvme.New()}, nil
}

// ContinuePart implements [backend.PartWriter]: parts are stored whole.
func (s *Backend) ContinuePart(_ context.Context, up backend.Upload, _ backend.Part, _ int64) (backend.PartSink, error) {
	return nil, backend.StoreError(&storage.Error{Op: "continue part", Name: up.Name, Kind: storage.ErrUnsupported})
}

// partWriter buffers one part in memory of the pool.
type partWriter struct {
	store  *Backend
	up     backend.Upload
	number int
	offset int64
	// buf has the maximum length of the part; the first n bytes are used. It is nil after the
	// memory was returned.
	buf []byte
	n   int
	crc hash.Hash64
	// closed is set by Commit and Discard. stored is set by Commit.
	closed bool
	stored backend.Part
}

// ReadFrom implements [backend.PartSink]. The checksum is computed piece by
// piece, while the bytes are still in the processor's cache.
func (w *partWriter) ReadFrom(r io.Reader) (int64, error) {
	start := w.n
	empty := 0
	for w.n < len(w.buf) {
		n, err := r.Read(w.buf[w.n:])
		if n < 0 || n > len(w.buf)-w.n {
			return int64(w.n - start), errors.New("source returned an impossible count")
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
		return backend.Part{}, invalid(op, w.up.Name, "part was discarded")
	}
	part := backend.Part{Number: w.number, Offset: w.offset, Size: int64(w.n), CRC64: w.crc.Sum64()}
	err = retry(ctx, func() (err error) {
		part.ETag, err = w.store.putPart(ctx, w.up, w.number, w.buf[:w.n], part.CRC64)
		return err
	})
	if storage.KindOf(err) == storage.ErrUnknown {
		// A server that refuses a part may close the connection before its response can be read.
		if _, listErr := w.store.ListParts(ctx, w.up); errors.Is(listErr, backend.ErrNoUpload) {
			err = listErr
		}
	}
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
	w.store.pool.Put(w.buf)
	w.buf = nil
	w.n = 0
}

// putPart sends a part once. After it has returned, the transport no longer reads body.
func (s *Backend) putPart(ctx context.Context, up backend.Upload, number int, body []byte, crc uint64) (string, error) {
	const op = "put part"
	bucket, key, err := s.split(op, up.Name)
	if err != nil {
		return "", err
	}
	id, checked := uploadID(up)
	opts := minio.PutObjectPartOptions{DisableContentSha256: true}
	if checked {
		opts.CustomHeader = crcHeader(crc)
	} else {
		// A bucket with Object Lock accepts no content without a checksum.
		sum := md5.Sum(body)
		opts.Md5Base64 = base64.StdEncoding.EncodeToString(sum[:])
	}
	ctx, t, end := newUpload(ctx, bucket, body)
	defer end()
	stored, err := s.core.PutObjectPart(ctx, bucket, key, id, number, bytes.NewReader(body), int64(len(body)), opts)
	if err != nil {
		return "", s.withPartLimit(t.fail(op, up.Name, kindWrite, err), number)
	}
	if got, ok := decodeCRC(stored.ChecksumCRC64NVME); ok && got != crc {
		return "", &storage.Error{
			Op:   op,
			Name: up.Name,
			Kind: storage.ErrCorrupt,
			Err:  errors.New("the server's checksum differs from ours"),
		}
	}
	if stored.ETag == "" {
		return "", &storage.Error{
			Op:   op,
			Name: up.Name,
			Kind: storage.ErrUnknown,
			Err:  errors.New("the response has no ETag"),
		}
	}
	return stored.ETag, nil
}

// withPartLimit explains the error for a part that the server may have refused because of its number.
// The code has other causes too, so only the limit that some servers are known to have is assumed.
func (s *Backend) withPartLimit(err error, number int) error {
	e, _ := errors.AsType[*storage.Error](err)
	answer, ok := errors.AsType[*ResponseError](err)
	if !ok || answer.Code != "InvalidArgument" || number == 1 {
		return err
	}
	e.Err = fmt.Errorf("the server refuses part %d; if it limits the number of parts, choose a larger --part-size: %w",
		number, e.Err)
	if number > fewParts {
		s.hasFewParts.Store(true)
		e.Err = &backend.PartLimitError{MaxParts: fewParts, Err: e.Err}
	}
	return err
}
