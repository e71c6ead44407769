package congestion

import (
	"maps"
	"net"
	"slices"
	"time"
)

const (
	// queueDelay is the increase in round-trip time that is taken as a sign of queuing. It is larger than the 40 ms
	// that a delayed ACK can add.
	queueDelay = 60 * time.Millisecond
	// maxDetour is the most that distance alone can add to a host's round-trip time, compared with the nearest host.
	// Any more is taken as a sign of queuing. This detects congestion even if all connections to a host were opened
	// while the link was congested, so that its normal round-trip time is unknown.
	maxDetour = 350 * time.Millisecond
	// nearestMemory is how long an entry in [Nearest] is kept after its host last showed queuing delay.
	nearestMemory = 5 * time.Minute
	// A new request is assumed to affect the statistics after settleTrips round trips, but no sooner than
	// minSettleTime. dialSettleTime is used as the minimum instead if the round-trip time is unknown or a dial may be
	// delayed by queuing.
	settleTrips    = 8
	minSettleTime  = 500 * time.Millisecond
	dialSettleTime = 2 * time.Second
	// responseTrips is the number of round trips needed for the TCP handshake, the TLS handshake and the request.
	responseTrips = 3
	// minQueueLifetime is the shortest time for which a measurement of queuing delay stays valid.
	minQueueLifetime = 10 * time.Second
	// remeasureTime is how long a window may need, after a measurement expired, to admit the request that repeats it.
	remeasureTime = 30 * time.Second
	// rttSmoothing is the reciprocal of the weight that TCP gives a new measurement in its smoothed round-trip time.
	rttSmoothing = 8
)

// Sample summarizes the traffic since the previous sample.
type Sample struct {
	// Bytes is the amount of data delivered. Queued is the portion on connections with queuing delay.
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

// Nearest maps each local IP address to the shortest round-trip time among the hosts that recently showed queuing
// delay. Hosts without queuing delay, such as a server on the LAN, are ignored because they are not behind the
// congested link.
type Nearest map[string]sighting

type sighting struct {
	rtt  time.Duration
	seen time.Time
	// queuedSince and measured are the first and the latest time at which the current queue was measured.
	queuedSince, measured time.Time
}

// expiry returns when the latest measurement of the queue expires.
//
// The kernel measures a round trip only when this side sends data, so a download keeps the time of its request long after
// the queue has gone. Only a new request can tell, and on a full link it is one too many. A measurement is therefore
// valid for as long as the queue has lasted, which doubles the time between such requests.
func (s sighting) expiry() time.Time {
	return s.measured.Add(max(s.measured.Sub(s.queuedSince), minQueueLifetime))
}

// confirm notes that a queue was measured just now on a connection from localIP.
func (n Nearest) confirm(localIP string, now time.Time) {
	s := n[localIP]
	if now.Sub(s.expiry()) > remeasureTime {
		s.queuedSince = now
	}
	s.measured = now
	n[localIP] = s
}

// record notes that a host reached from localIP shows queuing delay. Its minimum round-trip time, rtt, is stored if it
// is the shortest seen.
func (n Nearest) record(localIP string, rtt time.Duration, now time.Time) {
	maps.DeleteFunc(n, func(_ string, s sighting) bool { return now.Sub(s.seen) > nearestMemory })
	s, ok := n[localIP]
	if !ok {
		s.rtt = rtt
	}
	if rtt <= s.rtt+queueDelay {
		s.rtt = min(rtt, s.rtt)
		s.seen = now
		n[localIP] = s
	}
}

// showsQueue reports whether a round trip is too long to be explained by distance.
func (n Nearest) showsQueue(localIP string, rtt time.Duration, now time.Time) bool {
	s := n[localIP]
	return now.Sub(s.seen) <= nearestMemory && rtt > s.rtt+maxDetour+queueDelay
}

// Path tracks the connections to one host. The zero value is ready to use. It is not safe for concurrent use.
type Path struct {
	sockets []*trackedSocket
	dials   int
	// baseline holds the minimum round-trip time per local IP address, since each address may be on a different
	// network.
	baseline map[string]time.Duration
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
		p.baseline = map[string]time.Duration{}
	}
	localIP, _, _ := net.SplitHostPort(socket.LocalAddr().String()) // addresses without a port share one baseline
	p.sockets = append(p.sockets, &trackedSocket{Socket: socket, localIP: localIP})
}

// Sample reads the statistics of all connections to the host. The same nearest map must be passed for every Path on
// this machine.
func (p *Path) Sample(nearest Nearest, now time.Time) (sample Sample) {
	var longest time.Duration
	p.sockets = slices.DeleteFunc(p.sockets, func(s *trackedSocket) (closed bool) {
		stats, err := s.Stats()
		if err != nil || stats.Bytes <= s.last.Bytes { // a dead host also loses packets, but does not fill the link
			return err != nil
		}
		bytes := float64(stats.Bytes - s.last.Bytes)
		sample.Bytes += bytes
		if p.isQueued(s, stats, nearest, now) {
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

// isQueued updates the baselines and reports whether a connection shows queuing delay that has not expired. Any
// connection from the same local address can renew it.
func (p *Path) isQueued(s *trackedSocket, stats Stats, nearest Nearest, now time.Time) bool {
	base, ok := p.baseline[s.localIP]
	if !ok || stats.MinRTT < base {
		base = stats.MinRTT
		p.baseline[s.localIP] = base
	}
	if stats.RTT > base+queueDelay {
		nearest.record(s.localIP, base, now)
	}
	isDelayed := func(rtt time.Duration) bool {
		return rtt > base+queueDelay || nearest.showsQueue(s.localIP, rtt, now)
	}
	if !isDelayed(stats.RTT) {
		return false
	}
	// The smoothed time of a reused connection stays high for many requests, so undo the smoothing.
	latest := s.last.RTT + rttSmoothing*(stats.RTT-s.last.RTT)
	if stats.Sent > s.last.Sent && isDelayed(latest) {
		nearest.confirm(s.localIP, now)
	}
	return now.Before(nearest[s.localIP].expiry())
}

// Sockets returns the number of tracked connections.
func (p *Path) Sockets() int { return len(p.sockets) }

// ResponseTime returns the part of a response's delay that is attributable to network latency.
func (p *Path) ResponseTime() time.Duration { return responseTrips * p.rtt }

// SettleTime returns how long a request must run before the samples show whether it congests the link.
func (p *Path) SettleTime() time.Duration {
	if p.dials > 0 || p.rtt == 0 {
		return max(settleTrips*p.rtt, dialSettleTime)
	}
	return max(settleTrips*p.rtt, minSettleTime)
}
