// Package congestiontest simulates a network link in virtual time. It must be used inside a synctest bubble.
package congestiontest

import (
	"context"
	"net"
	"sync"
	"time"

	"godwit/internal/congestion"
)

const (
	step       = 50 * time.Millisecond
	packetSize = 1400
)

// Link divides its rate equally among the connections that have data to deliver. It is safe for concurrent use.
type Link struct {
	// Rate is in bytes per second.
	Rate float64
	// RTT is the round-trip time when the link is idle. Buffer is the additional delay when it is saturated.
	RTT, Buffer time.Duration
	// Loss is the fraction of packets lost regardless of load. FullLoss is the additional fraction lost when the link
	// is saturated.
	Loss, FullLoss float64
	// ReceiveOnly is set if connections send nothing after Dial, as in an HTTP/1.1 download. They then keep their first
	// round-trip time.
	ReceiveOnly bool

	mu sync.Mutex
	// demand is the sum of the rates that the connections would reach on an idle link.
	demand  float64
	senders int
	// packetsLost accumulates fractional packet losses that have not yet been attributed to a connection.
	packetsLost float64
}

// Conn is a connection over a Link. It implements [congestion.Socket], but neither reads nor writes.
type Conn struct {
	net.Conn
	link   *Link
	stats  congestion.Stats
	closed bool
}

// rtt needs the lock.
func (l *Link) rtt() time.Duration {
	if l.demand > l.Rate {
		return l.RTT + l.Buffer
	}
	return l.RTT
}

// Dial opens a connection, which takes one round trip.
func (l *Link) Dial() *Conn {
	l.mu.Lock()
	rtt := l.rtt()
	l.mu.Unlock()
	time.Sleep(rtt)
	return &Conn{link: l, stats: congestion.Stats{Bytes: 1, Sent: 1, RTT: rtt, MinRTT: rtt}}
}

// Deliver simulates transferring size bytes at up to maxRate bytes per second. It reports whether it finished before
// ctx was done.
func (c *Conn) Deliver(ctx context.Context, size, maxRate float64) bool {
	c.link.addSenders(1, maxRate)
	defer c.link.addSenders(-1, maxRate)
	for size > 0 && ctx.Err() == nil {
		time.Sleep(step)
		size -= c.advance(size, maxRate)
	}
	return size <= 0
}

func (l *Link) addSenders(n int, maxRate float64) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.senders += n
	l.demand += float64(n) * maxRate
}

// advance simulates one time step and returns how many of the remaining bytes were delivered.
func (c *Conn) advance(remaining, rate float64) float64 {
	l := c.link
	l.mu.Lock()
	defer l.mu.Unlock()
	loss := l.Loss
	if l.demand > l.Rate {
		rate = min(rate, l.Rate/float64(l.senders))
		loss += l.FullLoss
	}
	bytes := min(rate*step.Seconds(), remaining)
	c.stats.Bytes += uint64(bytes)
	if !l.ReceiveOnly {
		c.stats.Sent++
		c.stats.RTT = l.rtt()
		c.stats.MinRTT = min(c.stats.MinRTT, c.stats.RTT)
	}
	for l.packetsLost += loss * bytes / packetSize; l.packetsLost >= 1; l.packetsLost-- {
		c.stats.Losses++
	}
	return bytes
}

// Stats implements [congestion.Socket].
func (c *Conn) Stats() (congestion.Stats, error) {
	c.link.mu.Lock()
	defer c.link.mu.Unlock()
	if c.closed {
		return congestion.Stats{}, net.ErrClosed
	}
	return c.stats, nil
}

// LocalAddr implements [congestion.Socket].
func (c *Conn) LocalAddr() net.Addr { return &net.TCPAddr{IP: net.IPv4(192, 0, 2, 1)} }

// Close implements [net.Conn].
func (c *Conn) Close() error {
	c.link.mu.Lock()
	defer c.link.mu.Unlock()
	c.closed = true
	return nil
}
