package sftptest

import (
	"context"
	"io"
	"net"
	"sync"
	"testing"
	"time"

	"godwit/internal/faulttest"
)

// NewDistant is like New, but the server can be reached only through [Server.Dial], over an in-memory connection with
// simulated latency. It can be used with the fake clock in package testing/synctest.
func NewDistant(t testing.TB, dir string, rtt time.Duration) *Server {
	t.Helper()
	s, err := newServer(dir, nil, nil)
	if err != nil {
		t.Fatal(err)
	}
	s.Addr = "127.0.0.1:22"
	s.rtt = rtt
	s.hits = faulttest.For(t)
	t.Cleanup(s.Close)
	return s
}

// NewOn is like New, but uses the given listen function, which allows running on a simulated network.
func NewOn(t testing.TB, dir string, listen func(addr string) (net.Listener, error)) *Server {
	t.Helper()
	s, err := newServer(dir, nil, nil)
	if err == nil {
		s.listener, err = listen("127.0.0.1:0")
	}
	if err != nil {
		t.Fatal(err)
	}
	s.Addr = s.listener.Addr().String()
	s.hits = faulttest.For(t)
	s.served.Go(func() { s.accept(s.listener) })
	t.Cleanup(s.Close)
	return s
}

// Dial connects to a server created by [NewDistant]. Its arguments are ignored.
func (s *Server) Dial(context.Context, string, string) (net.Conn, error) {
	up := newDelayLine(s.rtt / 2)
	down := newDelayLine(s.rtt / 2)
	s.handle(&distantConn{in: up, out: down})
	return &distantConn{in: down, out: up}, nil
}

// delayLine carries one direction of an in-memory connection, with simulated latency. Writes never block.
type delayLine struct {
	delay   time.Duration
	mu      sync.Mutex // guards what follows
	changed sync.Cond
	chunks  []chunk
	closed  bool
}

type chunk struct {
	data []byte
	due  time.Time
}

func newDelayLine(delay time.Duration) *delayLine {
	l := &delayLine{delay: delay}
	l.changed.L = &l.mu
	return l
}

func (l *delayLine) close() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.closed = true
	l.changed.Broadcast()
}

func (l *delayLine) wake() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.changed.Broadcast()
}

// distantConn is one end of an in-memory connection. It does not support deadlines.
type distantConn struct{ in, out *delayLine }

func (c *distantConn) Write(p []byte) (int, error) {
	l := c.out
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.closed {
		return 0, io.ErrClosedPipe
	}
	l.chunks = append(l.chunks, chunk{data: append([]byte(nil), p...), due: time.Now().Add(l.delay)})
	time.AfterFunc(l.delay, l.wake)
	return len(p), nil
}

func (c *distantConn) Read(p []byte) (int, error) {
	l := c.in
	l.mu.Lock()
	defer l.mu.Unlock()
	for !l.closed && (len(l.chunks) == 0 || time.Now().Before(l.chunks[0].due)) {
		l.changed.Wait()
	}
	if l.closed {
		return 0, io.EOF
	}
	first := &l.chunks[0]
	n := copy(p, first.data)
	first.data = first.data[n:]
	if len(first.data) == 0 {
		l.chunks = l.chunks[1:]
	}
	return n, nil
}

func (c *distantConn) Close() error {
	c.in.close()
	c.out.close()
	return nil
}

func (*distantConn) LocalAddr() net.Addr              { return &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1), Port: 22} }
func (c *distantConn) RemoteAddr() net.Addr           { return c.LocalAddr() }
func (*distantConn) SetDeadline(time.Time) error      { return nil }
func (*distantConn) SetReadDeadline(time.Time) error  { return nil }
func (*distantConn) SetWriteDeadline(time.Time) error { return nil }
