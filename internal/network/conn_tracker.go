package network

import (
	"context"
	"crypto/tls"
	"net/http"
	"net/http/httptrace"
	"sync/atomic"
	"time"
)

const (
	// maxUnavailable is how long a connection may get only 503 responses before its address is marked as failed. DNS
	// may point to another server by then, which a reused connection would never reach.
	maxUnavailable = 10 * time.Second
	// minServerTimeout is how long a request must have run for an abort by the server to count as a timeout. On a path
	// that drops large packets, the server's timeout often expires before ours.
	minServerTimeout = 10 * time.Second
)

// connTracker tracks one HTTP request's connections to detect failing addresses.
type connTracker struct {
	request *http.Request
	began   time.Time
	// ctx is the request's context. The connection stores a pointer to this field in [endConn.ctx], which also shows
	// which request is using it.
	ctx context.Context
	// dialed is the last connection opened for the request. used is the one that carries the request, which differs if
	// another connection became idle first.
	dialed, used atomic.Pointer[endConn]
}

// trackConns returns a tracker for r. The caller sends the tracker's copy of r, and then calls finish.
func trackConns(r *http.Request) *connTracker {
	t := &connTracker{began: time.Now(), ctx: r.Context()}
	trace := &httptrace.ClientTrace{GotConn: t.gotConn, PutIdleConn: t.putIdle, TLSHandshakeDone: t.handshakeDone}
	ctx := withScope(r.Context(), func(s *scope) { s.conns = t })
	t.request = r.WithContext(httptrace.WithClientTrace(ctx, trace))
	return t
}

func (t *connTracker) handshakeDone(_ tls.ConnectionState, err error) {
	ReportError(t.dialed.Load(), err)
}

func (t *connTracker) gotConn(info httptrace.GotConnInfo) {
	c := innermost(info.Conn)
	if c == nil {
		return
	}
	t.used.Store(c)
	c.ctx.Store(&t.ctx)
	c.awaitsResponse.Store(true)
	if !info.Reused || !c.failed.lastFailure(c.address).After(c.opened) {
		return
	}
	// The server's address was marked as failed after this connection was opened, so stop using the connection. For a
	// read, close it now, and net/http retries on another one. Writes are not always retried, so let a write use it one
	// last time.
	if isRead(t.request) {
		_ = c.Close()
	} else {
		t.request.Header.Set("Connection", "close")
	}
}

// putIdle detaches the connection from the request, unless the next request has already taken it.
func (t *connTracker) putIdle(error) {
	if c := t.used.Load(); c != nil {
		c.ctx.CompareAndSwap(&t.ctx, nil)
	}
}

// finish records the response, which is nil if the request failed.
func (t *connTracker) finish(response *http.Response) {
	c := t.used.Load()
	if c == nil {
		return
	}
	c.awaitsResponse.Store(false)
	since := c.unavailableSince.Load()
	switch {
	case response == nil || response.StatusCode == http.StatusRequestTimeout:
		if t.request.Context().Err() == nil && time.Since(t.began) >= minServerTimeout {
			c.failed.add(c.address)
		}
	case response.StatusCode != http.StatusServiceUnavailable:
		c.unavailableSince.Store(nil)
	case since == nil:
		c.unavailableSince.Store(new(time.Now()))
	case time.Since(*since) >= maxUnavailable:
		c.failed.add(c.address)
	}
}
