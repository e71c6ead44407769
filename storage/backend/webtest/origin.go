package webtest

import (
	"context"
	"io"
	"net"
	"net/http"
	"sync"
	"testing"
	"time"

	"godwit/internal/faulttest"
)

// Options configure a new origin.
type Options struct {
	// Seed and Size (in bytes) define the content.
	Seed uint64
	Size int64
	// TLS serves https with the certificate Cert.
	TLS  bool
	Cert CertMode
	// HTTP2 offers HTTP/2; it needs TLS.
	HTTP2 bool
	// Addr is the listen address. The default is 127.0.0.1:0.
	Addr string
	// Listen, if not nil, replaces TCP.
	Listen func(addr string) (net.Listener, error)
	// Behavior is the initial behavior.
	Behavior Behavior
}

// Origin is a running server. Its methods may be called from any goroutine.
type Origin struct {
	Server
	ledger *ledger

	mu       sync.Mutex // guards what follows
	content  Content
	digests  map[uint64]string
	behavior Behavior
	hits     *faulttest.Counter
	routes   map[string]http.Handler
}

// New starts an origin that ends with the test. The test fails if a status, cut or stall is set and never applies.
func New(tb testing.TB, opts Options) *Origin {
	tb.Helper()
	o := StartFor(tb, opts, Start)
	o.mu.Lock()
	defer o.mu.Unlock()
	o.hits = faulttest.For(tb)
	o.expectFaults()
	return o
}

// Start starts an origin; the caller closes it.
func Start(opts Options) (*Origin, error) {
	o := &Origin{
		ledger:   newLedger(),
		content:  Content{Seed: opts.Seed, Generation: 1, Size: opts.Size},
		digests:  map[uint64]string{},
		behavior: opts.Behavior,
		routes:   map[string]http.Handler{},
	}
	return o, o.Listen(&http.Server{
		Handler:     http.HandlerFunc(o.serve),
		ConnContext: o.connContext,
		ConnState:   o.connState,
	}, opts)
}

// Content is the present generation.
func (o *Origin) Content() Content {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.content
}

// SHA256 is the digest of the present generation in lower-case hex.
func (o *Origin) SHA256() string {
	c := o.Content()
	o.mu.Lock()
	defer o.mu.Unlock()
	if d, ok := o.digests[c.Generation]; ok {
		return d
	}
	d := c.SHA256()
	o.digests[c.Generation] = d
	return d
}

// Set changes the behavior of responses that begin from now on.
func (o *Origin) Set(change func(*Behavior)) {
	o.mu.Lock()
	defer o.mu.Unlock()
	change(&o.behavior)
	o.expectFaults()
}

// expectFaults registers the faults that have repetitions left. The caller holds mu.
func (o *Origin) expectFaults() {
	for times, fault := range o.behavior.counted() {
		if *times != 0 && (times != &o.behavior.StatusTimes || o.behavior.Status != 0) {
			o.hits.Expect(fault)
		}
	}
}

// spend is like [Spend], and counts the hit. The caller holds mu.
func (o *Origin) spend(times *int) bool {
	if !Spend(times) {
		return false
	}
	o.hits.Count(o.behavior.counted()[times], true)
	return true
}

// Change begins a new generation of the same size, with a new entity tag. Responses in progress
// continue with the old generation.
func (o *Origin) Change() {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.content.Generation++
}

// Resize begins a new generation with a different size in bytes.
func (o *Origin) Resize(size int64) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.content.Generation++
	o.content.Size = size
}

// Handle serves a path with h instead of the content.
func (o *Origin) Handle(path string, h http.Handler) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.routes[path] = h
}

// Redirect responds to a path with the given status and Location.
func (o *Origin) Redirect(path string, status int, location string) {
	o.Handle(path, http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header()["Location"] = []string{location}
		w.WriteHeader(status)
	}))
}

// Raw responds to a path with exactly these bytes on the wire and closes the connection (HTTP/1.1
// only).
func (o *Origin) Raw(path, answer string) {
	o.Handle(path, http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		conn, _, err := http.NewResponseController(w).Hijack()
		if err != nil {
			panic(http.ErrAbortHandler)
		}
		defer o.ledger.disconnected()
		_, _ = io.WriteString(conn, answer)
		_ = conn.Close()
	}))
}

type connKey struct{}

// connection is the state shared by the requests of one connection.
type connection struct {
	id   int64
	mu   sync.Mutex
	next time.Time // when the next byte may be sent
}

// pace returns how long to wait before sending n bytes at rate bytes per second.
func (c *connection) pace(n int, rate int64) time.Duration {
	c.mu.Lock()
	defer c.mu.Unlock()
	now := time.Now()
	if c.next.Before(now) {
		c.next = now
	}
	wait := c.next.Sub(now)
	c.next = c.next.Add(time.Duration(int64(n) * int64(time.Second) / rate))
	return wait
}

func (o *Origin) connContext(ctx context.Context, _ net.Conn) context.Context {
	return context.WithValue(ctx, connKey{}, &connection{id: o.ledger.connected()})
}

func (o *Origin) connState(_ net.Conn, s http.ConnState) {
	if s == http.StateClosed {
		o.ledger.disconnected()
	}
}
