package main

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"net"
	"sync"
	"sync/atomic"
	"time"
)

const (
	// firstWindow is the initial window of a connection, in bytes: ten segments (RFC 6928).
	firstWindow = 10 * 1460
	// fullWindow is the maximum window. Linux allows a receive buffer of 6 MiB and advertises half
	// of it.
	fullWindow = 3 << 20
	// relayChunk is the maximum size of one read, in bytes.
	relayChunk = 64 << 10
)

// relay simulates a distant network. It forwards connections to target and delays each direction by
// half the round-trip time. A connection's window begins small and doubles each round trip, as in
// slow start, up to fullWindow; no data is lost. The queue is bounded, so a slow reader slows the
// writer.
type relay struct {
	listener net.Listener
	target   string
	rtt      time.Duration
	conns    sync.WaitGroup
	ctx      context.Context
	cancel   context.CancelFunc
	// sent is the number of bytes sent, whether or not the receiver read them.
	sent atomic.Int64
	// accepted is the number of connections accepted.
	accepted atomic.Int64
}

// startRelay starts a relay to target, which must be a loopback address. It listens on another port of that address.
func startRelay(ctx context.Context, target string, rtt time.Duration) (*relay, error) {
	host, _, _ := net.SplitHostPort(target)
	l, err := net.Listen("tcp", net.JoinHostPort(cmp.Or(host, "127.0.0.1"), "0"))
	if err != nil {
		return nil, fmt.Errorf("start the relay: %w", err)
	}
	r := &relay{listener: l, target: target, rtt: rtt}
	r.ctx, r.cancel = context.WithCancel(ctx)
	r.conns.Go(r.accept)
	return r, nil
}

func (r *relay) addr() string { return r.listener.Addr().String() }

// stop closes all connections and waits for their goroutines to exit.
func (r *relay) stop() {
	r.cancel()
	r.listener.Close()
	r.conns.Wait()
}

func (r *relay) accept() {
	for {
		conn, err := r.listener.Accept()
		if err != nil {
			return
		}
		r.accepted.Add(1)
		r.conns.Go(func() { r.forward(conn) })
	}
}

// forward relays one connection to the target. It delays the first bytes by an extra round trip, to
// simulate the handshake of a distant connection.
func (r *relay) forward(near net.Conn) {
	defer near.Close()
	if sleep(r.ctx, r.rtt) != nil {
		return
	}
	far, err := net.Dial("tcp", r.target)
	if err != nil {
		return
	}
	defer far.Close()
	stop := context.AfterFunc(r.ctx, func() {
		near.Close()
		far.Close()
	})
	defer stop()
	var both sync.WaitGroup
	both.Go(func() { r.oneWay(far, near) })
	both.Go(func() { r.oneWay(near, far) })
	both.Wait()
}

// packet holds bytes in transit.
type packet struct {
	data []byte
	due  time.Time
}

// room returns how many bytes may be in transit, given the number delivered so far. This is half of the TCP window,
// because the other half accounts for acknowledgments on their way back, which are not modeled.
func room(delivered int64) int64 { return min(firstWindow+delivered, fullWindow) / 2 }

// oneWay copies from src to dst with a delay of half a round trip.
func (r *relay) oneWay(dst, src net.Conn) {
	packets := make(chan packet, 1024)
	arrived := make(chan struct{}, 1)
	var delivered atomic.Int64
	go func() {
		defer close(packets)
		buf := make([]byte, relayChunk)
		for sent := int64(0); ; {
			free := room(delivered.Load()) - (sent - delivered.Load())
			if free <= 0 {
				if _, ok := <-arrived; !ok {
					return
				}
				continue
			}
			n, err := src.Read(buf[:min(free, relayChunk)])
			if n > 0 {
				sent += int64(n)
				r.sent.Add(int64(n))
				packets <- packet{data: bytes.Clone(buf[:n]), due: time.Now().Add(r.rtt / 2)}
			}
			if err != nil {
				return
			}
		}
	}()
	for p := range packets {
		err := sleep(r.ctx, time.Until(p.due))
		if err == nil {
			_, err = dst.Write(p.data)
		}
		if err != nil {
			src.Close() // unblocks the reader goroutine
			break
		}
		delivered.Add(int64(len(p.data)))
		select {
		case arrived <- struct{}{}:
		default: // a signal is already pending
		}
	}
	close(arrived)
	if half, ok := dst.(*net.TCPConn); ok {
		half.CloseWrite() //nolint:errcheck // the peer may be gone
	}
	for range packets { // drain until the reader exits
	}
}

// sleep waits for d, or returns the context's error if ctx is done first.
func sleep(ctx context.Context, d time.Duration) error {
	if d <= 0 {
		return ctx.Err()
	}
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-timer.C:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}
