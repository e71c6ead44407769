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

// Options configure a new [Origin].
type Options struct {
	// Seed and Size (in bytes) define the content.
	Seed uint64
	Size int64
	// TLS enables HTTPS, using the certificate selected by Cert.
	TLS  bool
	Cert CertMode
	// HTTP2 enables HTTP/2. It requires TLS.
	HTTP2 bool
	// Addr is the listen address. The default is 127.0.0.1:0.
	Addr string
	// Listen, if not nil, is called to create the listener instead of listening on TCP.
	Listen func(addr string) (net.Listener, error)
	// Behavior is the initial behavior.
	Behavior Behavior
}

// Origin is an HTTP server that serves generated content to tests. It is safe for concurrent use.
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

// New starts an Origin that is closed when the test ends. The test fails if a status, cut or stall fault is configured
// but never triggered.
func New(tb testing.TB, opts Options) *Origin {
	tb.Helper()
	o := StartFor(tb, opts, Start)
	o.mu.Lock()
	defer o.mu.Unlock()
	o.hits = faulttest.For(tb)
	o.expectFaults()
	return o
}

// Start starts an Origin. The caller must close it.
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

// Content returns the content that is currently being served.
func (o *Origin) Content() Content {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.content
}

// SHA256 returns the SHA-256 digest of the current content in lowercase hex.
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

// Set calls change to modify the server's behavior. The changes apply to subsequent responses.
func (o *Origin) Set(change func(*Behavior)) {
	o.mu.Lock()
	defer o.mu.Unlock()
	change(&o.behavior)
	o.expectFaults()
}

// expectFaults records which faults are currently configured, so that the test fails if any of them is never triggered.
// The caller holds mu.
func (o *Origin) expectFaults() {
	for times, fault := range o.behavior.counted() {
		if *times != 0 && (times != &o.behavior.StatusTimes || o.behavior.Status != 0) {
			o.hits.Expect(fault)
		}
	}
}

// spend is like [Spend], but also records that the fault was triggered. The caller must hold mu.
func (o *Origin) spend(times *int) bool {
	if !Spend(times) {
		return false
	}
	o.hits.Count(o.behavior.counted()[times], true)
	return true
}

// Change replaces the content with a new version of the same size and a new entity tag. Responses in progress continue
// to serve the old version.
func (o *Origin) Change() {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.content.Generation++
}

// Resize replaces the content with a new version of the given size in bytes.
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

// Redirect makes the server respond to requests for path with the given status and Location.
func (o *Origin) Redirect(path string, status int, location string) {
	o.Handle(path, http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header()["Location"] = []string{location}
		w.WriteHeader(status)
	}))
}

// Raw makes the server respond to requests for path by writing answer verbatim and closing the connection. It works
// only with HTTP/1.1.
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
