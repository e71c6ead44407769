package objstore

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strconv"
	"strings"
	"time"

	"godwit/internal/hostgate"
	"godwit/internal/network"
	"godwit/storage"
	"godwit/storage/backend"
)

// readStall is how long a read may block before the stream is considered stalled.
const readStall = time.Minute

var errStalled = fmt.Errorf("%w for one minute", network.ErrStall)

// Get calls send to issue a GET request for the named object, and returns the body. The stall timeout also applies to
// waiting for the response. The caller must call [Stream.Position] before reading.
func Get(ctx context.Context, name string, send func(context.Context) (io.ReadCloser, error)) (*Stream, error) {
	ctx, cancel := context.WithCancelCause(ctx)
	ctx, stallTimer := hostgate.AfterFunc(ctx, readStall, func() { cancel(errStalled) })
	body, err := send(ctx)
	stallTimer.Stop()
	if err != nil {
		cancel(nil)
		return nil, err
	}
	return &Stream{body: body, ctx: ctx, cancel: cancel, stallTimer: stallTimer, name: name}, nil
}

// StatFunc returns information about the named object.
type StatFunc func(ctx context.Context, name string) (backend.Info, error)

// OpenEnd handles a read that the server rejected as out of range. Servers reject an offset equal to the object's size,
// but Open must accept it, so in that case OpenEnd returns an empty body.
func OpenEnd(ctx context.Context, name string, offset int64, stat StatFunc) (io.ReadCloser, backend.Info, error) {
	info, err := stat(ctx, name)
	switch {
	case err != nil:
		return nil, backend.Info{}, err
	case info.Size != offset:
		return nil, backend.Info{}, backend.BeyondEnd(name)
	}
	return http.NoBody, info, nil
}

// Position advances the response body to offset and returns the object's size. If the server ignored the range, the
// body continues to the end of the object.
func (s *Stream) Position(info backend.Info, contentRange string, offset, length int64, stat StatFunc) (size int64, err error) {
	unusable := func(err error) error {
		return &storage.Error{Op: "open", Name: s.name, Kind: storage.ErrUnavailable, Err: err}
	}
	if contentRange != "" {
		if size, err = rangeTotal(contentRange, offset); err != nil {
			return 0, unusable(err)
		}
		s.left = size - offset
		if length > 0 {
			s.left = min(s.left, length)
		}
		return size, nil
	}
	if size = info.Size; size < 0 { // a chunked response
		now, err := stat(hostgate.Nested(s.ctx), s.name)
		if err != nil {
			return 0, err
		}
		sameVersion := now.ETag == info.ETag && now.ModTime.Equal(info.ModTime)
		if size = now.Size; size < 0 || !sameVersion {
			return 0, unusable(errors.New("server did not report the object size"))
		}
	}
	if size < offset {
		return 0, backend.BeyondEnd(s.name)
	}
	// The response is the whole object, even if a range was requested.
	s.left = size
	if size == 0 {
		return 0, s.checkEnd()
	}
	_, err = io.CopyN(io.Discard, s, offset)
	return size, err
}

// rangeTotal returns the object's size from a Content-Range (RFC 9110, section 14.4). A range that
// does not begin at offset is an error.
func rangeTotal(header string, offset int64) (int64, error) {
	from, rest, _ := strings.Cut(strings.TrimPrefix(header, "bytes "), "-")
	_, total, _ := strings.Cut(rest, "/")
	size, err := strconv.ParseInt(total, 10, 64) // fails if either separator is missing
	if err != nil || from != strconv.FormatInt(offset, 10) || size <= offset {
		return 0, fmt.Errorf("response range does not start at byte %d", offset)
	}
	return size, nil
}

// Stream is an object's body. It fails if it stalls or if its length differs from the object's.
type Stream struct {
	body       io.ReadCloser
	ctx        context.Context
	cancel     context.CancelCauseFunc
	stallTimer *hostgate.Timer
	name       string
	// left is the number of bytes remaining in the response.
	left int64
}

// Read implements io.Reader. Errors other than io.EOF are of type *storage.Error. The final bytes are returned only
// after checking that the body ends at the expected length.
func (s *Stream) Read(p []byte) (int, error) {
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

// checkEnd returns an error unless the body is at EOF.
func (s *Stream) checkEnd() error {
	for {
		switch n, err := s.read(make([]byte, 1)); {
		case n > 0:
			return s.failure(errors.New("response is longer than the object"))
		case errors.Is(err, io.EOF):
			return nil
		case err != nil:
			return err
		}
	}
}

// read reads from the body. The stall timer runs only during this call.
func (s *Stream) read(p []byte) (int, error) {
	s.stallTimer.Reset(readStall)
	n, err := s.body.Read(p)
	s.stallTimer.Stop()
	if err == nil || errors.Is(err, io.EOF) {
		return n, err
	}
	return n, s.failure(err)
}

func (s *Stream) failure(err error) error {
	if cause := context.Cause(s.ctx); cause != nil {
		err = cause
	}
	return &storage.Error{Op: "read", Name: s.name, Kind: storage.ErrUnavailable, Err: err}
}

// Close cancels the request and closes the body.
func (s *Stream) Close() error {
	s.stallTimer.Stop()
	s.cancel(nil)
	return s.body.Close()
}
