package webtest

import (
	"context"
	"net"
	"net/http"
	"slices"
	"sync"
	"testing"

	"godwit/internal/faulttest"
)

// SinkOptions configure a new [Sink].
type SinkOptions struct {
	// TLS enables HTTPS, using a certificate that can be verified with RootCAs.
	TLS bool
	// Addr is the listen address. The default is 127.0.0.1:0.
	Addr string
	// Listen, if not nil, is called to create the listener instead of listening on TCP.
	Listen func(addr string) (net.Listener, error)
	// Rate limits the reading of each request, in bytes per second; 0 means no limit.
	Rate int64
	// NoHead rejects HEAD with 405. NoRanges rejects a PUT with Content-Range with 501.
	// IgnoreRanges treats such a PUT as the whole content.
	NoHead, NoRanges, IgnoreRanges bool
}

// Sink is an HTTP server that accepts and stores uploads. Every path accepts PUT, POST and PATCH of
// the whole content, PUT with Content-Range, HEAD, GET and DELETE. A POST with "X-Goog-Resumable:
// start" creates a Google Cloud Storage session, and the parts of an S3 multipart upload are
// recognized by their query. Signatures are not checked. Its methods may be called from any
// goroutine.
type Sink struct {
	Server
	opts SinkOptions

	mu       sync.Mutex // guards what follows
	changed  chan struct{}
	objects  map[string]*stored
	sessions map[string]*uploadSession
	uploads  map[string]*multipart
	faults   []*SinkFault
	hits     *faulttest.Counter
	requests []Request
	received map[string]int64
	serial   int
}

// NewSink starts a Sink that is closed when the test ends.
func NewSink(tb testing.TB, opts SinkOptions) *Sink {
	tb.Helper()
	s := StartFor(tb, opts, StartSink)
	s.mu.Lock()
	defer s.mu.Unlock()
	s.hits = faulttest.For(tb)
	return s
}

// StartSink starts a Sink. The caller must close it.
func StartSink(opts SinkOptions) (*Sink, error) {
	s := &Sink{
		opts:     opts,
		changed:  make(chan struct{}),
		objects:  map[string]*stored{},
		sessions: map[string]*uploadSession{},
		uploads:  map[string]*multipart{},
		received: map[string]int64{},
	}
	return s, s.Listen(&http.Server{Handler: s}, Options{TLS: opts.TLS, HTTP2: true, Addr: opts.Addr, Listen: opts.Listen})
}

// SinkObject is the object stored at a path.
type SinkObject struct {
	// Size is the object's size in bytes, and SHA256 is its digest in lowercase hex.
	Size   int64
	SHA256 string
	// Data is the content, or nil if the content exceeds 64 MiB.
	Data []byte
	// ContentType comes from the request that created the object. Writes counts how many times an
	// object was created at the path.
	ContentType string
	Writes      int
}

// Object returns the object at a path; ok is false if there is none.
func (s *Sink) Object(path string) (o SinkObject, ok bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	at, ok := s.objects[path]
	if !ok {
		return SinkObject{}, false
	}
	return at.show(), true
}

// Received returns the number of content bytes received for path, including those of failed requests. Resumable and
// multipart uploads count toward the path of the object that they create.
func (s *Sink) Received(path string) int64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.received[path]
}

// WaitReceived waits until n bytes have been received for a path.
func (s *Sink) WaitReceived(ctx context.Context, path string, n int64) error {
	for {
		s.mu.Lock()
		got := s.received[path]
		changed := s.changed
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

// Requests returns the requests received so far, without their bodies.
func (s *Sink) Requests() []Request {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Clone(s.requests)
}

// Count returns the number of requests received with the given method and path. An empty string matches any value.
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
