package s3

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strconv"
	"strings"
	"time"

	"github.com/minio/minio-go/v7"

	"godwit/storage"
	"godwit/storage/backend"
	"godwit/transfer/place"
)

// readStall is how long a stream may return nothing.
const readStall = time.Minute

var errStalled = errors.New("no bytes for a minute")

// Open implements [backend.Backend].
func (s *Backend) Open(ctx context.Context, req backend.Request) (*backend.Response, error) {
	ctx, s, err := s.permit(ctx, backend.Read, req.URL)
	if err != nil {
		return nil, err
	}
	body, info, err := s.openRange(ctx, place.NameInStore(req.URL), req.Offset, req.Length)
	if err != nil {
		return nil, backend.ReadError(err, req.Offset)
	}
	return backend.StoredResponse(req, info, body)
}

// openRange returns ErrInvalid if offset is negative or beyond the end. A negative length reads to
// the end.
func (s *Backend) openRange(ctx context.Context, name string, offset, length int64) (io.ReadCloser, backend.Info, error) {
	const op = "open"
	bucket, key, err := s.split(op, name)
	switch {
	case err != nil:
		return nil, backend.Info{}, err
	case offset < 0:
		return nil, backend.Info{}, invalid(op, name, "offset is negative")
	case length == 0:
		info, err := s.stat(ctx, name)
		return http.NoBody, info, err
	}
	var body io.ReadCloser
	var info backend.Info
	err = s.withChecksum(func(wanted bool) error {
		return retry(ctx, func() (err error) {
			body, info, err = s.get(ctx, name, bucket, key, offset, length, wanted)
			return err
		})
	})
	var answer *ResponseError
	if errors.As(err, &answer) && answer.Status == http.StatusRequestedRangeNotSatisfiable {
		return s.openEnd(ctx, name, offset)
	}
	return body, info, err
}

// openEnd handles an offset that the server reports as out of range. Unlike S3, Open accepts the
// end of the object as an offset.
func (s *Backend) openEnd(ctx context.Context, name string, offset int64) (io.ReadCloser, backend.Info, error) {
	info, err := s.stat(ctx, name)
	switch {
	case err != nil:
		return nil, backend.Info{}, err
	case info.Size != offset:
		return nil, backend.Info{}, invalid("open", name, "offset is after the end")
	}
	return http.NoBody, info, nil
}

// get sends one GET and returns its body, with a timeout for stalls.
func (s *Backend) get(ctx context.Context, name, bucket, key string, offset, length int64, checksum bool) (io.ReadCloser, backend.Info, error) {
	const op = "open"
	var opts minio.GetObjectOptions
	if checksum {
		opts.Set(headerMode, "ENABLED")
	}
	if length > 0 {
		opts.Set("Range", fmt.Sprintf("bytes=%d-%d", offset, offset+length-1))
	} else if offset > 0 {
		opts.Set("Range", fmt.Sprintf("bytes=%d-", offset))
	}
	ctx, cancel := context.WithCancelCause(ctx)
	stallTimer := time.AfterFunc(readStall, func() { cancel(errStalled) })
	ctx, t := newExchange(ctx, bucket)
	body, found, header, err := s.core.GetObject(ctx, bucket, key, opts)
	stallTimer.Stop()
	if err != nil {
		err = t.fail(op, name, kindRead, err)
		cancel(nil)
		return nil, backend.Info{}, err
	}
	stream := &stream{body: body, ctx: ctx, cancel: cancel, stallTimer: stallTimer, name: name}
	info := objectInfo(found, t.received)
	if info.Size, err = s.position(stream, info, header.Get("Content-Range"), offset, length); err != nil {
		_ = stream.Close() // the response is of no use
		return nil, backend.Info{}, err
	}
	return stream, info, nil
}

// position advances the body of a response to offset, and returns the size of the object. If the
// server has ignored the range, the body continues to the end of the object.
func (s *Backend) position(body *stream, info backend.Info, contentRange string, offset, length int64) (size int64, err error) {
	unusable := func(err error) error {
		return &storage.Error{Op: "open", Name: body.name, Kind: storage.ErrUnavailable, Err: err}
	}
	if contentRange != "" {
		if size, err = rangeTotal(contentRange, offset); err != nil {
			return 0, unusable(err)
		}
		body.left = size - offset
		if length > 0 {
			body.left = min(body.left, length)
		}
		return size, nil
	}
	if size = info.Size; size < 0 { // a chunked response
		now, err := s.stat(body.ctx, body.name)
		if err != nil {
			return 0, err
		}
		if size = now.Size; size < 0 || now.ETag != info.ETag || !now.ModTime.Equal(info.ModTime) {
			return 0, unusable(errors.New("the server does not report the size of the object"))
		}
	}
	if size < offset {
		return 0, invalid("open", body.name, "offset is after the end")
	}
	// The response is the whole object, also if the server was asked for a range.
	body.left = size
	if size == 0 {
		return 0, body.checkEnd()
	}
	_, err = io.CopyN(io.Discard, body, offset)
	return size, err
}

// rangeTotal returns the object's size from a Content-Range (RFC 9110, section 14.4). A range that
// does not begin at offset is an error.
func rangeTotal(header string, offset int64) (int64, error) {
	from, rest, ok := strings.Cut(strings.TrimPrefix(header, "bytes "), "-")
	_, total, ok2 := strings.Cut(rest, "/")
	size, err := strconv.ParseInt(total, 10, 64)
	if !ok || !ok2 || err != nil || from != strconv.FormatInt(offset, 10) || size <= offset {
		return 0, fmt.Errorf("the response is not the range from byte %d", offset)
	}
	return size, nil
}

// stream is an object's body. It fails if it stalls or if its length differs from the object's.
type stream struct {
	body       io.ReadCloser
	ctx        context.Context
	cancel     context.CancelCauseFunc
	stallTimer *time.Timer
	name       string
	// left is the number of bytes up to the end of the response.
	left int64
}

// Read returns all errors but io.EOF as *storage.Error. It withholds the last bytes unless the body
// ends where the object does.
func (s *stream) Read(p []byte) (int, error) {
	if s.left == 0 {
		return 0, io.EOF
	}
	n, err := s.read(p[:min(int64(len(p)), s.left)])
	switch ended := errors.Is(err, io.EOF); {
	case err != nil && !ended:
		if int64(n) == s.left {
			n = 0
		}
	case int64(n) < s.left && ended:
		err = s.failure(io.ErrUnexpectedEOF)
	case int64(n) == s.left && !ended:
		if err := s.checkEnd(); err != nil {
			return 0, err
		}
	}
	s.left -= int64(n)
	return n, err
}

// checkEnd fails unless the body has no more bytes.
func (s *stream) checkEnd() error {
	for {
		switch n, err := s.read(make([]byte, 1)); {
		case n > 0:
			return s.failure(errors.New("the response is longer than the object"))
		case errors.Is(err, io.EOF):
			return nil
		case err != nil:
			return err
		}
	}
}

// read reads from the body. Only the time spent here counts as a stall.
func (s *stream) read(p []byte) (int, error) {
	s.stallTimer.Reset(readStall)
	n, err := s.body.Read(p)
	s.stallTimer.Stop()
	if err == nil || errors.Is(err, io.EOF) {
		return n, err
	}
	return n, s.failure(err)
}

func (s *stream) failure(err error) error {
	if cause := context.Cause(s.ctx); cause != nil {
		err = cause
	}
	return &storage.Error{Op: "read", Name: s.name, Kind: storage.ErrUnavailable, Err: err}
}

// Close ends the request.
func (s *stream) Close() error {
	s.stallTimer.Stop()
	s.cancel(nil)
	return s.body.Close()
}
