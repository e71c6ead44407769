package actorstest

import (
	"bytes"
	"context"
	"fmt"
	"maps"
	"slices"
	"sync"
	"testing"
	"time"

	"godwit/internal/faulttest"
	"godwit/storage/backend/upload"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/outgoing"
	"godwit/transfer/place"
)

// ServerOp is a kind of request to an upload server.
type ServerOp string

// Request kinds. Sending a chunk, sending a part and completing an upload each count as a separate OpSend.
const (
	OpProbe   ServerOp = "probe"
	OpOpen    ServerOp = "open session"
	OpFind    ServerOp = "find session"
	OpSend    ServerOp = "send"
	OpDiscard ServerOp = "discard"
)

// ServerCall describes a request that the server is about to handle. Index is the request's sequence number, starting
// at 1.
type ServerCall struct {
	Index int
	Op    ServerOp
	// From and Size are the offset and the length of the content in the request.
	From, Size int64
	URL        string
}

// ServerFault describes a failure to inject into a request. The zero value lets the request succeed.
type ServerFault struct {
	// Err is the error that the request fails with.
	Err *errcode.Error
	// Panic makes the request panic with this value, unless it is empty.
	Panic string
	// Cut breaks the connection after this many bytes of content. Zero means never.
	Cut int64
	// LostReply makes the server execute the request but drop the response.
	LostReply bool
	// Forget makes the server delete the upload's session before it handles the request.
	Forget bool
	// Lie makes the server understate the number of bytes it has received by this amount.
	Lie int64
	// Delay is how long to wait before handling the request. Rate limits its speed in bytes per second; 0 means no
	// limit.
	Delay time.Duration
	Rate  int64
	// Never, if not nil, blocks the request until the channel is closed.
	Never <-chan struct{}
}

// UploadServer is an in-memory server for uploads. It is safe for concurrent use.
type UploadServer struct {
	// Script returns the fault to inject into each request. It may be nil, and must not be changed while requests are
	// in progress.
	Script func(ServerCall) ServerFault
	// Speaks is the protocol reported by Probe. Chunk is the chunk size in bytes. Answer is the response body that the
	// server sends.
	Speaks outgoing.Protocol
	Chunk  int64
	Answer string

	hits     *faulttest.Counter
	mu       sync.Mutex
	calls    []ServerCall
	serial   int
	sessions map[string]*serverSession
	arrived  map[string][][]byte
	keys     map[string]bool
	read     int64
}

// serverSession is one upload.
type serverSession struct {
	target string
	size   int64
	data   []byte
	parts  map[int][]byte
	done   bool
}

// NewUploadServer returns a server with the given protocol and chunk size in bytes. If the server's Script is set but
// never injects a fault, the test fails.
func NewUploadServer(t testing.TB, speaks outgoing.Protocol, chunk int64) *UploadServer {
	f := &UploadServer{
		Speaks:   speaks,
		Chunk:    chunk,
		Answer:   "taken",
		sessions: map[string]*serverSession{},
		arrived:  map[string][][]byte{},
		keys:     map[string]bool{},
	}
	f.hits = faulttest.ExpectField(t, &f.Script)
	return f
}

// Calls returns the requests that the server has received so far.
func (f *UploadServer) Calls() []ServerCall {
	f.mu.Lock()
	defer f.mu.Unlock()
	return slices.Clone(f.calls)
}

// Count returns the number of requests of the given kind.
func (f *UploadServer) Count(op ServerOp) (n int) {
	for _, c := range f.Calls() {
		if c.Op == op {
			n++
		}
	}
	return n
}

// Arrived returns the content of each completed upload to url, in order. Requests with the same idempotency key count
// as one upload.
func (f *UploadServer) Arrived(url string) [][]byte {
	f.mu.Lock()
	defer f.mu.Unlock()
	return slices.Clone(f.arrived[url])
}

// Sessions returns the ids of unfinished uploads.
func (f *UploadServer) Sessions() []string {
	f.mu.Lock()
	defer f.mu.Unlock()
	var out []string
	for _, id := range slices.Sorted(maps.Keys(f.sessions)) {
		if !f.sessions[id].done {
			out = append(out, id)
		}
	}
	return out
}

// Read returns the total number of bytes received.
func (f *UploadServer) Read() int64 {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.read
}

// begin records a request and injects the faults that apply before the request is executed.
func (f *UploadServer) begin(ctx context.Context, u *upload.Upload, op ServerOp, from, size int64) (ServerFault, *upload.Failure) {
	f.mu.Lock()
	call := ServerCall{Index: len(f.calls) + 1, Op: op, From: from, Size: size, URL: u.URL}
	f.calls = append(f.calls, call)
	var fault ServerFault
	if f.Script != nil {
		fault = f.Script(call)
		f.hits.Count(f.Script, fault)
	}
	if fault.Forget {
		delete(f.sessions, f.key(u))
	}
	f.mu.Unlock()
	if fault.Panic != "" {
		panic(fault.Panic)
	}
	if fault.Never != nil {
		select {
		case <-fault.Never:
		case <-ctx.Done():
			return fault, connectionLost(true)
		}
	}
	if err := pause(ctx, fault.Delay); err != nil {
		return fault, connectionLost(false)
	}
	if fault.Err != nil {
		answer := &upload.Answer{Redacted: content.Response{StatusCode: fault.Err.Status}, Body: []byte("no"), Size: 2}
		if fault.Err.Status == 0 {
			answer = nil
		}
		return fault, &upload.Failure{Err: fault.Err, Answer: answer}
	}
	return fault, nil
}

// key returns the key of an upload's session.
func (f *UploadServer) key(u *upload.Upload) string {
	if u.Session.URL != "" {
		return u.Session.URL
	}
	return u.URL
}

func connectionLost(unknown bool) *upload.Failure {
	return &upload.Failure{Err: errcode.Errorf(errcode.Reset, "the connection broke"), Unknown: unknown, Sent: unknown}
}

func sessionLost() *upload.Failure {
	return &upload.Failure{Err: errcode.Errorf(errcode.SessionLost, "there is no such upload"), Lost: true}
}

// Probe implements backend.StreamWriter.
func (f *UploadServer) Probe(ctx context.Context, u *upload.Upload) (upload.Choice, *upload.Failure) {
	if _, fail := f.begin(ctx, u, OpProbe, 0, 0); fail != nil {
		return upload.Choice{}, fail
	}
	return upload.Choice{Protocol: f.Speaks, Reason: "it is the only one"}, nil
}

// OpenSession implements backend.StreamWriter.
func (f *UploadServer) OpenSession(ctx context.Context, u *upload.Upload) (upload.Opened, *upload.Failure) {
	fault, fail := f.begin(ctx, u, OpOpen, 0, 0)
	if fail != nil {
		return upload.Opened{}, fail
	}
	f.mu.Lock()
	f.serial++
	id := fmt.Sprintf("%s/upload-%d?key=SECRET", u.URL, f.serial)
	f.sessions[id] = &serverSession{target: u.URL, size: u.Size, parts: map[int][]byte{}}
	f.mu.Unlock()
	if fault.LostReply {
		return upload.Opened{}, connectionLost(true)
	}
	return upload.Opened{Session: outgoing.Session{URL: id}}, nil
}

// FindSession implements backend.StreamWriter.
func (f *UploadServer) FindSession(ctx context.Context, u *upload.Upload) (upload.Found, *upload.Failure) {
	fault, fail := f.begin(ctx, u, OpFind, 0, 0)
	if fail != nil {
		return upload.Found{}, fail
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	switch s := f.sessions[f.key(u)]; {
	case s == nil:
		return upload.Found{}, sessionLost()
	case s.done:
		return upload.Found{Offset: s.size, Answer: f.answer(u)}, nil
	default:
		return upload.Found{Offset: max(0, int64(len(s.data))-fault.Lie)}, nil
	}
}

// Discard implements backend.StreamWriter.
func (f *UploadServer) Discard(ctx context.Context, u *upload.Upload, url string) *errcode.Error {
	if _, fail := f.begin(ctx, u, OpDiscard, 0, 0); fail != nil {
		return fail.Err
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	delete(f.sessions, url)
	return nil
}

func (f *UploadServer) answer(u *upload.Upload) *upload.Answer {
	return &upload.Answer{
		Redacted: content.Response{ActualURL: place.RedactURL(u.URL), StatusCode: 201},
		Body:     []byte(f.Answer),
		Size:     int64(len(f.Answer)),
	}
}

// arrive records complete content.
func (f *UploadServer) arrive(u *upload.Upload, content []byte) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if key := u.Outgoing.IdempotencyKey; key != "" {
		if f.keys[key] {
			return
		}
		f.keys[key] = true
	}
	f.arrived[u.URL] = append(f.arrived[u.URL], bytes.Clone(content))
}
