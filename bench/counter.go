package main

import (
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"sync"
	"time"

	"golang.org/x/time/rate"

	"godwit/storage/backend/webtest"
)

// Versions of the content that the test server serves in the kill benchmark, before and after the file changes.
const (
	before = 1
	after  = 2
)

// burst is the burst size of the origin's rate limiter, in bytes.
const burst = 256 << 10

// farBurst replaces burst when the origin simulates a distant server and rate-limits each connection separately.
const farBurst = 32 << 10

// counter is an origin that generates its content, counts the bytes it serves and can change the
// content. It responds as nginx does for a file, with ranges, a strong ETag, Last-Modified and
// conditional requests.
type counter struct {
	server *http.Server
	addr   string
	limit  *rate.Limiter
	size   int64
	// delay is the latency added to each response. If it is nonzero, each connection is rate-limited separately.
	delay time.Duration

	mu      sync.Mutex // guards all below
	current webtest.Content
	served  int64
	// reached is closed when served reaches goal. It is nil if there is no waiter.
	goal    int64
	reached chan struct{}
}

// startCounter serves size bytes under every path, at bytesPerSecond across all connections.
func startCounter(ctx context.Context, size, bytesPerSecond int64) (*counter, error) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return nil, fmt.Errorf("start the counting origin: %w", err)
	}
	c := &counter{
		addr:    l.Addr().String(),
		size:    size,
		current: webtest.Content{Generation: before, Size: size},
		limit:   rate.NewLimiter(rate.Limit(bytesPerSecond), burst),
	}
	c.server = &http.Server{
		Handler:           c,
		ReadHeaderTimeout: time.Minute,
		BaseContext:       func(net.Listener) context.Context { return ctx },
	}
	go c.server.Serve(l) //nolint:errcheck // it ends by Close
	return c, nil
}

func (c *counter) stop() { c.server.Close() } //nolint:errcheck // the run is over

// reset starts a run with the first version of the content and a byte count of zero. The returned
// channel is closed when goal bytes have been served.
func (c *counter) reset(goal int64) <-chan struct{} {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.current.Generation = before
	c.served = 0
	c.goal = goal
	c.reached = make(chan struct{})
	return c.reached
}

// change replaces the content with a new version of the same length.
func (c *counter) change() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.current.Generation = after
}

// content returns the current content.
func (c *counter) content() webtest.Content {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.current
}

// total returns the number of bytes served since the last reset.
func (c *counter) total() int64 {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.served
}

// ServeHTTP implements http.Handler.
func (c *counter) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	c.mu.Lock()
	now := c.current
	c.mu.Unlock()
	limit := c.limit
	if c.delay > 0 {
		limit = rate.NewLimiter(c.limit.Limit(), farBurst)
		if sleep(r.Context(), c.delay) != nil {
			return
		}
	}
	if r.URL.Path == "/" { // rclone lists files by parsing the index page
		w.Header().Set("Content-Type", "text/html")
		_, _ = io.WriteString(w, `<a href="f">f</a>`)
		return
	}
	w.Header().Set("ETag", fmt.Sprintf(`"v%d"`, now.Generation))
	w.Header().Set("Content-Type", "application/octet-stream")
	modified := time.Date(2026, 1, int(now.Generation), 0, 0, 0, 0, time.UTC)
	http.ServeContent(&counted{ResponseWriter: w, origin: c, limit: limit, ctx: r.Context()}, r, "", modified,
		io.NewSectionReader(now, 0, now.Size))
}

// counted is a ResponseWriter that applies the origin's rate limit and counts the bytes written.
type counted struct {
	http.ResponseWriter
	origin *counter
	limit  *rate.Limiter
	ctx    context.Context
}

// Write implements http.ResponseWriter.
func (w *counted) Write(p []byte) (int, error) {
	if err := w.limit.WaitN(w.ctx, min(len(p), w.limit.Burst())); err != nil {
		return 0, fmt.Errorf("serve: %w", err)
	}
	n, err := w.ResponseWriter.Write(p)
	w.origin.add(int64(n))
	return n, err
}

func (c *counter) add(n int64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.served += n
	if c.reached != nil && c.served >= c.goal {
		close(c.reached)
		c.reached = nil
	}
}
