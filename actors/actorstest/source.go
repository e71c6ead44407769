package actorstest

import (
	"context"
	"fmt"
	"sync"
	"testing"
	"time"

	"godwit/internal/faulttest"
	"godwit/storage/backend"
	"godwit/storage/backend/webtest"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
)

// Answer describes the response to one request. The zero value delivers all requested bytes
// immediately.
type Answer struct {
	// Err is the error with which the request fails.
	Err *errcode.Error
	// Panic, if not empty, is a value to panic with instead of responding. PanicBody causes the
	// panic at the first read of the body.
	Panic, PanicBody string
	// Delay is the time before the response.
	Delay time.Duration
	// Cut makes the body fail with net.reset after this many bytes. Zero means never.
	Cut int64
	// Stall is how long the body blocks after delivering Cut bytes. If it is set, the body then fails with net.stall
	// instead of net.reset.
	Stall time.Duration
	// Length limits the size of the response body. If it is 0, all requested bytes are delivered.
	Length int64
	// Whole makes the response ignore the requested range and start at byte 0.
	Whole bool
	// NoRanges makes the response indicate that range requests are not supported. NoSize makes it omit the content
	// length.
	NoRanges, NoSize bool
	// Rate is in bytes per second, 0 for no limit.
	Rate int64
}

// Source is a fake download source that serves the same content for every URL. It is safe for concurrent use.
type Source struct {
	// Script returns the Answer for each request; index is the request's sequence number, starting at 1. Script may be
	// nil, and must not be changed after the first request.
	Script func(index int, req backend.Request) Answer

	hits         *faulttest.Counter
	mu           sync.Mutex
	content      webtest.Content
	requests     []backend.Request
	active, most int
	served       int64
}

// NewSource returns a source that serves size bytes. If its Script is set but only ever returns the zero Answer, the
// test fails.
func NewSource(t testing.TB, size int64) *Source {
	s := &Source{content: webtest.Content{Seed: 1, Generation: 1, Size: size}}
	s.hits = faulttest.ExpectField(t, &s.Script)
	return s
}

// Content returns the content that the source currently serves.
func (s *Source) Content() webtest.Content {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.content
}

// Change replaces the content with different data of the same size and a new ETag.
func (s *Source) Change() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.content.Generation++
}

// Requests returns all requests received so far, in order.
func (s *Source) Requests() []backend.Request {
	s.mu.Lock()
	defer s.mu.Unlock()
	return append([]backend.Request(nil), s.requests...)
}

// Active returns the current and the peak number of open bodies.
func (s *Source) Active() (now, most int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.active, s.most
}

// Served returns the total number of bytes read so far.
func (s *Source) Served() int64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.served
}

// Open responds to a request according to the script.
func (s *Source) Open(ctx context.Context, req backend.Request) (*backend.Response, error) {
	answer := s.count(req)
	if answer.Panic != "" {
		panic(answer.Panic)
	}
	if err := pause(ctx, answer.Delay); err != nil {
		return nil, canceled(err)
	}
	if answer.Err != nil {
		return nil, answer.Err
	}
	content := s.Content()
	tag := fmt.Sprintf(`"%d"`, content.Generation)
	if req.Validator.ETag != "" && req.Validator.ETag != tag {
		return nil, errcode.Errorf(errcode.SourceChanged, "the tag is %s now", tag)
	}
	return s.respond(ctx, req, answer, content, tag), nil
}

func (s *Source) count(req backend.Request) Answer {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.requests = append(s.requests, req)
	if s.Script == nil {
		return Answer{}
	}
	answer := s.Script(len(s.requests), req)
	s.hits.Count(s.Script, answer)
	return answer
}

func (s *Source) respond(ctx context.Context, req backend.Request, a Answer, c webtest.Content, tag string) *backend.Response {
	offset := req.Offset
	if a.Whole {
		offset = 0
	}
	length := c.Size - offset
	if req.Length >= 0 && !a.Whole {
		length = min(length, req.Length)
	}
	if a.Length > 0 {
		length = min(length, a.Length)
	}
	resp := &backend.Response{
		Redacted:  content.Response{ActualURL: place.RedactURL(req.URL), StatusCode: 206},
		Validator: content.Validator{ETag: tag},
		Size:      c.Size,
		Offset:    offset,
		Length:    length,
		Ranges:    !a.NoRanges,
		Body:      &body{ctx: ctx, source: s, answer: a, content: c, at: offset, end: offset + length},
	}
	if a.NoSize {
		resp.Size = content.UnknownSize
		resp.Length = content.UnknownSize
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.active++
	s.most = max(s.most, s.active)
	return resp
}

func canceled(err error) *errcode.Error {
	return &errcode.Error{Code: errcode.Reset, Message: "the request was canceled", Err: err}
}

// pause sleeps for d or until ctx is done.
func pause(ctx context.Context, d time.Duration) error {
	if d <= 0 {
		return ctx.Err()
	}
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-timer.C:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

// Stat implements [backend.Backend].
func (s *Source) Stat(ctx context.Context, at backend.Location) (backend.Info, error) {
	return backend.StatByHead(ctx, s.Open, at)
}
