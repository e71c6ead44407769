package network

import (
	"errors"
	"io"
	"sync"
	"time"

	"godwit/transfer/errcode"
)

// Cancellation causes for a request that times out or is closed.
var (
	ErrStall    = errors.New("timed out waiting for data")
	ErrNoAnswer = errors.New("timed out waiting for a response")
	errClosed   = errors.New("body was closed")
)

// body reads a response body and monitors its rate. Only time spent inside Read is measured, so callers may pause
// between reads.
type body struct {
	x    *Exchange
	host string
	rc   io.ReadCloser

	stallAfter time.Duration
	stall      *time.Timer // runs during a read only
	window     time.Duration
	leastBytes int64 // minimum bytes per window, or 0

	mu sync.Mutex // held by Read, and by Close once no read is blocked
	// left is the number of bytes remaining, or content.UnknownSize.
	left   int64
	err    error
	closed bool
	// waited is the time spent in Read during the current rate window, and got is the number of
	// bytes read in that window.
	waited time.Duration
	got    int64
}

// Body returns the response body, given its expected length in bytes. The result may implement [OpenEnded].
func (x *Exchange) Body(length int64, c Config) io.ReadCloser {
	b := &body{
		x:          x,
		host:       x.host,
		rc:         x.Response.Body,
		left:       length,
		stallAfter: c.StallTimeout,
		window:     c.RateWindow,
	}
	if c.MinRate > 0 {
		b.leastBytes = int64(float64(c.MinRate) * c.RateWindow.Seconds())
	}
	b.stall = time.AfterFunc(c.StallTimeout, func() { x.Cancel(ErrStall) })
	b.stall.Stop()
	return x.markOpenEnded(b)
}

// Read implements io.Reader. Large reads go straight to the connection.
func (b *body) Read(p []byte) (int, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.err != nil {
		return 0, b.err
	}
	if b.left == 0 {
		b.err = b.end()
		return 0, b.err
	}
	if b.left > 0 && int64(len(p)) > b.left {
		p = p[:b.left]
	}
	n, err := b.watch(p)
	if b.left > 0 {
		b.left -= int64(n)
	}
	if err == nil {
		err = b.tooSlow()
	}
	b.err = b.explain(err)
	return n, b.err
}

// watch performs one read with the stall timer running, and records its size and duration for the minimum rate check.
func (b *body) watch(p []byte) (int, error) {
	b.stall.Reset(b.stallAfter)
	start := time.Now()
	n, err := b.rc.Read(p)
	b.stall.Stop()
	b.waited += time.Since(start)
	b.got += int64(n)
	return n, err
}

// tooSlow checks the transfer rate against the minimum at the end of each measurement period.
func (b *body) tooSlow() error {
	if b.waited < b.window {
		return nil
	}
	slow := b.got < b.leastBytes
	b.waited = 0
	b.got = 0
	if !slow {
		return nil
	}
	return &errcode.Error{Code: errcode.Slow, Message: "server is sending too slowly"}
}

// end verifies that the body has no data beyond its expected length. If the response has a Content-Length, the
// transport already enforces this.
func (b *body) end() error {
	var one [1]byte
	n, err := b.watch(one[:])
	if n > 0 {
		err = errcode.Errorf(errcode.Protocol, "server sent more data than declared")
	}
	return b.explain(err) // nil after an empty read, so the caller retries
}

// explain converts any error other than a clean EOF to an *errcode.Error.
func (b *body) explain(err error) error {
	switch {
	case err == nil:
		return nil
	case errors.Is(err, io.EOF) && b.left <= 0:
		return io.EOF
	case b.left > 0 && (errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF)):
		e := errcode.Errorf(errcode.Reset, "response ended %d bytes early", b.left)
		e.Op = "read"
		e.Subject = b.host
		return e
	}
	e := b.x.Explain(err)
	if b.x.TooSlow != nil && (e.Code == errcode.Stall || e.Code == errcode.Slow) {
		b.x.TooSlow()
	}
	e.Op = "read"
	e.Subject = b.host
	return e
}

// Close implements io.Closer. It interrupts a blocked read, and keeps the connection for reuse if little of the body
// remains.
func (b *body) Close() error {
	if !b.mu.TryLock() {
		b.x.Cancel(errClosed)
		b.mu.Lock()
	}
	defer b.mu.Unlock()
	if b.closed {
		return nil
	}
	b.closed = true
	b.stall.Stop()
	if b.err == nil {
		b.x.drain(b.left)
		b.err = &errcode.Error{
			Code:    errcode.Internal,
			Op:      "read",
			Subject: b.host,
			Message: "body is closed",
			Err:     errClosed,
		}
	}
	b.x.close(b.rc, errClosed)
	return nil
}
