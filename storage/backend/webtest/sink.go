package webtest

import (
	"context"
	"net/http"
	"slices"
	"sync"
	"testing"
)

// SinkOptions describe a sink when it is made.
type SinkOptions struct {
	// TLS serves https with a certificate that is valid for RootCAs.
	TLS bool
	// Addr is where it listens, 127.0.0.1:0 when empty.
	Addr string
	// Rate is how many bytes a second it takes of one request, 0 for no limit.
	Rate int64
	// NoHead answers 405 to HEAD. NoRanges answers 501 to a PUT with
	// Content-Range; IgnoreRanges takes it for the whole content.
	NoHead, NoRanges, IgnoreRanges bool
}

// Sink is an HTTP server that takes uploads and remembers them. Every path
// takes PUT, POST and PATCH of everything, PUT with Content-Range, HEAD, GET and
// DELETE. A POST with "X-Goog-Resumable: start" makes a session of Google Cloud
// Storage, and the parts of an S3 multipart upload are told by their query.
// Signatures are not looked at. Its methods may be called from any goroutine.
type Sink struct {
	Server
	opts SinkOptions

	mu       sync.Mutex // guards what follows
	changed  chan struct{}
	objects  map[string]*stored
	sessions map[string]*session
	uploads  map[string]*multipart
	faults   []*SinkFault
	requests []Request
	received map[string]int64
	serial   int
}

// NewSink starts a sink that ends with the test.
func NewSink(tb testing.TB, opts SinkOptions) *Sink {
	tb.Helper()
	return StartFor(tb, opts, StartSink)
}

// StartSink starts a sink; the caller closes it.
func StartSink(opts SinkOptions) (*Sink, error) {
	s := &Sink{
		opts: opts, changed: make(chan struct{}),
		objects: map[string]*stored{}, sessions: map[string]*session{}, uploads: map[string]*multipart{},
		received: map[string]int64{},
	}
	return s, s.Listen(&http.Server{Handler: http.HandlerFunc(s.serve)}, Options{TLS: opts.TLS, HTTP2: true, Addr: opts.Addr})
}

// SinkObject is what lies at a path.
type SinkObject struct {
	// Size is in bytes, SHA256 in lower-case hex.
	Size   int64
	SHA256 string
	// Data is the content, nil where it has more than 64 MiB.
	Data []byte
	// ContentType is that of the request that made it. Writes counts how often an
	// object was made there.
	ContentType string
	Writes      int
}

// Object is what lies at a path; ok is false for nothing.
func (s *Sink) Object(path string) (o SinkObject, ok bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	at, ok := s.objects[path]
	if !ok {
		return SinkObject{}, false
	}
	return at.show(), true
}

// Received is how many bytes of content came to a path, those of requests that
// failed included. Of sessions and parts it counts for the object's path.
func (s *Sink) Received(path string) int64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.received[path]
}

// WaitReceived waits until n bytes came to a path.
func (s *Sink) WaitReceived(ctx context.Context, path string, n int64) error {
	for {
		s.mu.Lock()
		got, changed := s.received[path], s.changed
		s.mu.Unlock()
		if got >= n {
			return nil
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

// Requests lists the requests so far, without bodies.
func (s *Sink) Requests() []Request {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Clone(s.requests)
}

// Count is how many requests of a method came to a path; "" is any.
func (s *Sink) Count(method, path string) (n int) {
	for _, r := range s.Requests() {
		if (method == "" || r.Method == method) && (path == "" || r.Path == path) {
			n++
		}
	}
	return n
}

// Forget drops all sessions and multipart uploads.
func (s *Sink) Forget() {
	s.mu.Lock()
	defer s.mu.Unlock()
	clear(s.sessions)
	clear(s.uploads)
}

func (s *Sink) count(path string, n int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.received[path] += int64(n)
	close(s.changed)
	s.changed = make(chan struct{})
}
