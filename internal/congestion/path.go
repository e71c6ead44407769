package congestion

import (
	"net"
	"slices"
	"time"
)

const (
	// queueDelay is the increase in round-trip time that indicates a queue. It exceeds the 40 ms of a delayed ACK.
	queueDelay = 60 * time.Millisecond
	// maxDetour is how much longer than the nearest host's a round trip can be because of distance alone. It reveals the
	// queue to a host whose connections were all opened while the link was full.
	maxDetour = 350 * time.Millisecond
	// A request needs settleTrips round trips, and at least minSettleTime, until its traffic shows in the statistics.
	// dialSettleTime applies while the round-trip time is unknown, or a dial may be waiting in a queue.
	settleTrips    = 8
	minSettleTime  = 500 * time.Millisecond
	dialSettleTime = 2 * time.Second
)

// Sample summarizes the traffic since the previous sample.
type Sample struct {
	// Bytes is the amount of data delivered, and Queued the part of it on connections that wait in a queue.
	Bytes, Queued float64
	// Losses counts the connections that lost packets.
	Losses float64
}

// Plus returns the sum of two samples.
func (s Sample) Plus(other Sample) Sample {
	return Sample{Bytes: s.Bytes + other.Bytes, Queued: s.Queued + other.Queued, Losses: s.Losses + other.Losses}
}

func (s Sample) times(factor float64) Sample {
	return Sample{Bytes: s.Bytes * factor, Queued: s.Queued * factor, Losses: s.Losses * factor}
}

// Baseline holds the shortest round-trip time for each local IP address, since another address means another network.
type Baseline map[string]time.Duration

// update records a round-trip time and returns the shortest one.
func (b Baseline) update(localIP string, rtt time.Duration) time.Duration {
	if shortest, ok := b[localIP]; !ok || rtt < shortest {
		b[localIP] = rtt
	}
	return b[localIP]
}

// Path tracks the connections to one host. The zero value is ready to use. It is not safe for concurrent use.
type Path struct {
	sockets  []*trackedSocket
	dials    int
	baseline Baseline
	// rtt is the longest round-trip time in the last sample that had traffic.
	rtt time.Duration
}

type trackedSocket struct {
	Socket
	localIP string
	last    Stats
}

// BeginDial records that a connection is being opened.
func (p *Path) BeginDial() { p.dials++ }

// EndDial records the result of a dial, which is nil if it failed. The socket is tracked until it is closed.
func (p *Path) EndDial(socket Socket) {
	p.dials--
	if socket == nil {
		return
	}
	if p.baseline == nil {
		p.baseline = Baseline{}
	}
	localIP, _, _ := net.SplitHostPort(socket.LocalAddr().String()) // addresses without a port share one baseline
	p.sockets = append(p.sockets, &trackedSocket{Socket: socket, localIP: localIP})
}

// Sample reads the statistics of all connections. nearest is the baseline that all paths of the machine share.
func (p *Path) Sample(nearest Baseline) (sample Sample) {
	var longest time.Duration
	p.sockets = slices.DeleteFunc(p.sockets, func(s *trackedSocket) (closed bool) {
		stats, err := s.Stats()
		if err != nil || stats.Bytes <= s.last.Bytes { // a dead host also loses packets, but does not fill the link
			return err != nil
		}
		bytes := float64(stats.Bytes - s.last.Bytes)
		sample.Bytes += bytes
		base := min(p.baseline.update(s.localIP, stats.MinRTT), nearest.update(s.localIP, stats.MinRTT)+maxDetour)
		if stats.RTT > base+queueDelay {
			sample.Queued += bytes
		}
		if stats.Losses > s.last.Losses {
			sample.Losses++
		}
		longest = max(longest, stats.RTT, time.Nanosecond)
		s.last = stats
		return false
	})
	if longest > 0 {
		p.rtt = longest
	}
	return sample
}

// Sockets returns the number of tracked connections.
func (p *Path) Sockets() int { return len(p.sockets) }

// SettleTime returns how long a request must run before the samples show whether it congests the link.
func (p *Path) SettleTime() time.Duration {
	if p.dials > 0 || p.rtt == 0 {
		return max(settleTrips*p.rtt, dialSettleTime)
	}
	return max(settleTrips*p.rtt, minSettleTime)
}
