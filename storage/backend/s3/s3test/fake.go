package s3test

import (
	"fmt"
	"maps"
	"net/http"
	"net/http/httptest"
	"slices"
	"sync"
	"testing"
	"time"

	"godwit/internal/faulttest"
)

// Fake is an in-process S3 server for tests. Buckets exist implicitly, and signatures are not checked.
type Fake struct {
	// Endpoint is its "http://127.0.0.1:port".
	Endpoint string
	// EscapesKeys makes listings URL-encode keys when the client asks for it, as AWS does. Otherwise most control
	// characters are replaced with U+FFFD, as in versitygw. It must be set before the first request.
	EscapesKeys bool
	// DropsTags makes copies and multipart uploads lose their tags, as Ceph 16 does. It must be set before the first
	// request.
	DropsTags bool

	hits *faulttest.Counter

	mu sync.Mutex // guards the fields below
	// objects is keyed by "bucket/key", and uploads by id.
	objects map[string]*object
	uploads map[string]*upload
	faults  func(Call) Fault
	calls   map[string]int
	discard bool
	// ignores lists the request headers that the server ignores.
	ignores []string
	now     func() time.Time
	serial  int
}

// object is a stored object.
type object struct {
	body     []byte
	size     int64
	etag     string
	meta     http.Header
	crc      uint64
	checked  bool // the upload named a checksum algorithm
	modified time.Time
}

// upload is a multipart upload in progress.
type upload struct {
	name      string
	meta      http.Header
	checked   bool
	initiated time.Time
	parts     map[int]*object
}

// Call describes a request to the fault injection function.
type Call struct {
	// Op is the S3 name of the operation, for example "UploadPart".
	Op string
	// Name is "bucket/key", or "bucket/" for operations on a bucket.
	Name string
	// N is the 1-based sequence number of this call among calls to the same operation.
	N int
	// Header is the request's header.
	Header http.Header
}

// Fault describes how a call fails. The zero value is no fault.
type Fault struct {
	// Status and Code specify an error response to send instead of the real one. A Status of 200 is sent with an error
	// body, as S3 does for CompleteMultipartUpload.
	Status int
	Code   string
	// Raw is sent as the body, with Status, instead of an S3 error.
	Raw string
	// Drop closes the connection without a response.
	Drop bool
	// Damage changes the first byte of the request's body.
	Damage bool
	// Apply executes the request before the fault takes effect.
	Apply bool
	// Wait blocks the call until the channel is closed or the client disconnects.
	Wait <-chan struct{}
	// Header is added to the response.
	Header http.Header
}

// NewFake starts a fake and stops it at the end of the test.
func NewFake(tb testing.TB) *Fake {
	tb.Helper()
	f := NewServer(tb)
	server := httptest.NewServer(f)
	tb.Cleanup(server.Close)
	f.Endpoint = server.URL
	return f
}

// NewServer returns a fake that can be used as an http.Handler. It does not listen on a port. tb is nil when called
// outside a test.
func NewServer(tb testing.TB) *Fake {
	return &Fake{
		hits:    faulttest.For(tb),
		objects: make(map[string]*object),
		uploads: make(map[string]*upload),
		calls:   make(map[string]int),
		now:     time.Now,
	}
}

// SetFaults installs a function that decides which fault, if any, to inject into each call. A nil function removes it.
// The function may be called concurrently. The test fails if it never returns a fault.
func (f *Fake) SetFaults(faults func(Call) Fault) {
	f.hits.Expect(faults)
	f.mu.Lock()
	defer f.mu.Unlock()
	f.faults = faults
}

// Discard makes the fake store only the sizes of parts and objects, without checksums, so that a
// benchmark measures the client.
func (f *Fake) Discard() *Fake {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.discard = true
	return f
}

// Ignore makes the fake ignore the given request headers, to simulate servers that accept preconditions but do not
// enforce them.
func (f *Fake) Ignore(headers ...string) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.ignores = headers
}

// SetClock replaces the clock used for the timestamps of responses and uploads.
func (f *Fake) SetClock(now func() time.Time) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.now = now
}

// Objects returns the stored objects, keyed by "bucket/key".
func (f *Fake) Objects() map[string][]byte {
	f.mu.Lock()
	defer f.mu.Unlock()
	found := make(map[string][]byte)
	for name, o := range f.objects {
		found[name] = slices.Clone(o.body)
	}
	return found
}

// Header returns the headers that an object was stored with, including X-Amz-Tagging, or nil if it is missing.
func (f *Fake) Header(name string) http.Header {
	f.mu.Lock()
	defer f.mu.Unlock()
	if o := f.objects[name]; o != nil {
		return o.meta.Clone()
	}
	return nil
}

// Uploads returns the ids of the unfinished uploads.
func (f *Fake) Uploads() []string {
	f.mu.Lock()
	defer f.mu.Unlock()
	return slices.Sorted(maps.Keys(f.uploads))
}

// Calls returns the number of times an operation was called.
func (f *Fake) Calls(op string) int {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.calls[op]
}

// DropUpload removes an unfinished upload, as a bucket lifecycle rule would.
func (f *Fake) DropUpload(id string) {
	f.mu.Lock()
	defer f.mu.Unlock()
	delete(f.uploads, id)
}

// nextID returns a unique ID. The caller must hold mu.
func (f *Fake) nextID(kind string) string {
	f.serial++
	return fmt.Sprintf("%s-%06d", kind, f.serial)
}
