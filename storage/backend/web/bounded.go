package web

import (
	"context"
	"errors"
	"io"
	"net/http"
	"sync"

	"godwit/storage/backend"
	"godwit/transfer/errcode"
)

// boundedRange is the length of each request to a server that rejects open-ended ranges. CDNs do so for files above
// their response size limit, which is tens of gigabytes.
const boundedRange = 1 << 30

// refusesOpenRange reports whether a rejected open-ended range request might succeed as a bounded range.
func refusesOpenRange(req *backend.Request, e *errcode.Error) bool {
	return e.Status == http.StatusBadRequest && !req.Whole && req.Length < 0
}

// openBounded reads the rest of a file with a series of bounded range requests. It returns nil if the server rejects
// those too, or sends no strong validator to ensure that all ranges are from the same version.
func (c *Client) openBounded(ctx context.Context, req backend.Request, first hop) *backend.Response {
	req.Length = c.rangeLength
	r, e := c.follow(ctx, &req, first)
	switch {
	case e != nil:
		return nil
	case r.Length == r.Size-r.Offset || r.Size < 0:
		return r
	case !r.Validator.Strong():
		_ = r.Body.Close() // discard the response
		return nil
	}
	req.Validator = r.Validator
	req.Size = r.Size
	first.observe = nil
	ctx, cancel := context.WithCancel(ctx)
	r.Body = &rangeSeries{
		body:   r.Body,
		cancel: cancel,
		offset: r.Offset,
		size:   r.Size,
		open: func(offset int64) (*backend.Response, *errcode.Error) {
			req.Offset = offset
			return c.follow(ctx, &req, first)
		},
	}
	r.Length = r.Size - r.Offset
	return r
}

// rangeSeries is a response body that requests the next range each time the current one is exhausted.
type rangeSeries struct {
	offset, size int64
	open         func(offset int64) (*backend.Response, *errcode.Error)
	cancel       context.CancelFunc
	err          error

	mu   sync.Mutex // guards replacing body, because Close may run during a Read
	body io.ReadCloser
}

func (s *rangeSeries) Read(p []byte) (int, error) {
	for s.err == nil {
		n, err := s.body.Read(p)
		s.offset += int64(n)
		switch {
		case !errors.Is(err, io.EOF) || s.offset == s.size:
			return n, err
		case n > 0:
			return n, nil
		}
		s.err = s.next()
	}
	return 0, s.err
}

func (s *rangeSeries) next() error {
	r, e := s.open(s.offset)
	if e != nil {
		return e
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	_ = s.body.Close() // already fully read
	s.body = r.Body
	if r.Offset != s.offset {
		return errcode.Errorf(errcode.RangeIgnored, "server ignored the range request and sent the whole file")
	}
	return nil
}

func (s *rangeSeries) Close() error {
	defer s.cancel()
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.body.Close()
}
