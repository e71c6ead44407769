package network

import (
	"context"
	"errors"
	"net"
	"net/netip"
	"os"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"godwit/transfer/errcode"
)

// endConn is a connection that tracks whether anything was written, which net/http does not report.
//
// It also limits how long a write may stall, and delays a write error until all data from the
// server has been read. A server that rejects content responds and closes, and its response is more
// useful than the reset that follows.
type endConn struct {
	net.Conn
	stallAfter time.Duration
	written    atomic.Int64
	// deadline is true if a caller has set a write deadline. broken is true if a write has failed, in which case TLS
	// need not send its close_notify alert.
	deadline, broken atomic.Bool
	over             chan struct{} // closed when nothing more can be read
	once             sync.Once
	ahead            readAhead

	// address is the server's address. It is added to failed if the connection times out.
	address netip.Addr
	failed  *failedAddresses
	opened  time.Time
	// ctx is the context of the current HTTP request or, for other protocols, of the dial. Close checks whether it was
	// canceled by a timeout. It is nil while an HTTP connection is idle, so that it does not keep the last request's
	// body in memory.
	ctx atomic.Pointer[context.Context]
	// awaitsResponse is set from the start of an HTTP request until its response header arrives. unavailableSince is
	// the time since which every response has had status 503, or nil.
	awaitsResponse   atomic.Bool
	unavailableSince atomic.Pointer[time.Time]
	// ackTimer is nil unless the connection is a socket.
	ackTimer *time.Timer
}

func newEndConn(conn net.Conn, address netip.Addr, config *Config) *endConn {
	return &endConn{
		Conn:       conn,
		stallAfter: config.StallTimeout,
		over:       make(chan struct{}),
		address:    address,
		failed:     config.failed,
		opened:     time.Now(),
	}
}

// WithStallTimeout returns a connection whose writes fail if they stall. Connections dialed by this package already do
// this and are returned unchanged.
func WithStallTimeout(conn net.Conn) net.Conn {
	if innermost(conn) != nil {
		return conn
	}
	return newEndConn(conn, netip.Addr{}, new(Config{}.withDefaults()))
}

// Read implements io.Reader.
func (c *endConn) Read(p []byte) (int, error) {
	n, err := c.ahead.read(c.Conn, p)
	if err != nil {
		c.end()
	}
	if errors.Is(err, syscall.ETIMEDOUT) { // callers also use deadlines to cancel a read
		ReportError(c, err)
	}
	return n, err
}

// Write implements io.Writer. A write may take any time as long as it makes progress.
func (c *endConn) Write(p []byte) (int, error) {
	if c.broken.Load() {
		return 0, net.ErrClosed
	}
	n, err := c.write(p)
	if err != nil {
		c.broken.Store(true)
		ReportError(c, err)
	}
	return n, err
}

func (c *endConn) write(p []byte) (n int, err error) {
	for {
		if !c.deadline.Load() {
			// Ignore the error. It occurs only if the connection is closed, in which case the write fails too.
			_ = c.Conn.SetWriteDeadline(time.Now().Add(c.stallAfter))
		}
		once, err := c.Conn.Write(p[n:])
		n += once
		c.written.Add(int64(once))
		switch {
		case err == nil:
			return n, nil
		case !errors.Is(err, os.ErrDeadlineExceeded):
			c.waitForEnd()
			return n, err
		case c.deadline.Load():
			return n, err
		case once == 0:
			return n, &errcode.Error{Code: errcode.Stall, Message: "server stopped accepting data"}
		}
	}
}

// waitForEnd waits up to drainTimeout for the reader to reach the end of the connection.
func (c *endConn) waitForEnd() {
	select {
	case <-c.over:
	case <-time.After(drainTimeout):
	}
}

func (c *endConn) end() { c.once.Do(func() { close(c.over) }) }

// SetDeadline implements net.Conn.
func (c *endConn) SetDeadline(t time.Time) error {
	c.deadline.Store(!t.IsZero())
	return c.Conn.SetDeadline(t)
}

// SetWriteDeadline implements net.Conn.
func (c *endConn) SetWriteDeadline(t time.Time) error {
	c.deadline.Store(!t.IsZero())
	return c.Conn.SetWriteDeadline(t)
}

// Close implements net.Conn.
func (c *endConn) Close() error {
	c.end()
	if ctx := c.ctx.Load(); ctx != nil {
		ReportError(c, context.Cause(*ctx))
	}
	if c.ackTimer != nil {
		c.ackTimer.Stop()
	}
	return c.Conn.Close()
}

// NetConn returns the wrapped connection.
func (c *endConn) NetConn() net.Conn { return c.Conn }

// Socket returns c's underlying connection. Closing it sends no TLS alert and takes no lock.
func Socket(c net.Conn) net.Conn {
	if socket := innermost(c); socket != nil {
		return socket
	}
	return c
}

// innermost unwraps c, for example by removing its TLS layer, until it finds an *endConn. It returns nil if there is
// none.
func innermost(c net.Conn) *endConn {
	for {
		switch x := c.(type) {
		case *endConn:
			return x
		case interface{ NetConn() net.Conn }:
			c = x.NetConn()
		default:
			return nil
		}
	}
}
