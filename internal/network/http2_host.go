package network

import (
	"net/http"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"godwit/transfer/hostlimit"
)

const (
	// No connection is shared until minResponses have shown how large the host's files are. The mean size covers about
	// sizeSamples responses, each of which counts as at most maxSample bytes.
	minResponses = 4
	sizeSamples  = 16
	maxSample    = 8 * SmallResponse
	// avoidTime is how long a host gets only HTTP/1.1 after HTTP/2 has failed.
	avoidTime = time.Minute
	// maxStreamHosts is the number of hosts that a route remembers.
	maxStreamHosts = 4096
)

// streamHosts holds the HTTP/2 state of a route's hosts. The zero value is ready to use.
type streamHosts struct {
	mu    sync.Mutex
	hosts map[string]*streamHost
}

func (s *streamHosts) get(name string) *streamHost {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.hosts[name] == nil {
		if s.hosts == nil || len(s.hosts) >= maxStreamHosts {
			s.hosts = map[string]*streamHost{} // the connections of the others time out
		}
		s.hosts[name] = &streamHost{}
	}
	return s.hosts[name]
}

func (s *streamHosts) closeIdle() {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, h := range s.hosts {
		h.mu.Lock()
		for _, c := range h.conns {
			if c.InFlight() == 0 {
				_ = Socket(c.socket).Close()
			}
		}
		h.mu.Unlock()
	}
}

// streamHost holds the HTTP/2 connections to one host, and what its responses have shown. It is safe for concurrent use.
type streamHost struct {
	// dialing counts the small reads that are with the HTTP/1.1 transport.
	dialing atomic.Int32

	mu sync.Mutex
	// conns is ordered by age.
	conns []*streamConn
	// responses counts the successful responses of either protocol. meanSize is their recent size in bytes.
	responses int
	meanSize  int64
	// maxStreams is how many streams the server allows on one connection, or 0 until it has answered over HTTP/2.
	maxStreams int
	avoidUntil time.Time
}

// takesStreams reports whether small reads should try HTTP/2.
func (h *streamHost) takesStreams() bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.suitsStreams()
}

// suitsStreams is like takesStreams, but requires the lock.
func (h *streamHost) suitsStreams() bool {
	return h.meanSize <= SmallResponse && time.Now().After(h.avoidUntil)
}

// avoid sends the host's requests over HTTP/1.1 for a while.
func (h *streamHost) avoid() {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.avoidUntil = time.Now().Add(avoidTime)
}

// accepts records a response over an HTTP/2 connection that allows so many streams.
func (h *streamHost) accepts(streams int) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.maxStreams = max(h.maxStreams, streams, 1)
}

// isRejection reports whether an HTTP/2 response with this status may be caused by the protocol. Some firewalls forbid
// all clients other than browsers, but only recognize them over HTTP/2.
func (h *streamHost) isRejection(status int) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	switch status {
	case http.StatusMisdirectedRequest, http.StatusUpgradeRequired, http.StatusHTTPVersionNotSupported:
		return true
	case http.StatusBadRequest, http.StatusForbidden:
		return h.maxStreams == 0
	}
	return false
}

// answersOnlyHTTP1 reports whether the host has answered requests, but none over HTTP/2, although a connection of the
// given age has had muteAfter to do so or another one was given up.
func (h *streamHost) answersOnlyHTTP1(age time.Duration) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	isOverdue := age >= muteAfter || time.Now().Before(h.avoidUntil)
	return isOverdue && h.responses > 0 && h.maxStreams == 0
}

// observe records a response, and returns how many streams the host should get at once: never more than it allows on a
// single connection.
func (h *streamHost) observe(response *http.Response) (streams int) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if response.StatusCode < http.StatusBadRequest {
		size := min(max(response.ContentLength, 0), maxSample)
		if response.Body == http.NoBody {
			size = 0
		}
		h.responses++
		h.meanSize += (size - h.meanSize) / int64(min(h.responses, sizeSamples))
	}
	h.prune()
	switch {
	case len(h.conns) == 0, h.responses < minResponses, !h.suitsStreams():
		return 0
	case h.responses < hostlimit.ServerConnections: // a host with a rate limit should refuse no larger burst
		return min(h.maxStreams, hostlimit.ServerConnections)
	}
	return min(h.maxStreams, hostlimit.ServerStreams)
}

func (h *streamHost) prune() {
	h.conns = slices.DeleteFunc(h.conns, func(c *streamConn) bool { return c.Err() != nil })
}

// mayShare reports whether there is a connection that can take another stream.
func (h *streamHost) mayShare() bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.responses >= minResponses && slices.ContainsFunc(h.conns, (*streamConn).hasRoom)
}

// reserve reserves a stream on the least busy of the oldest room connections. It returns nil if there is none, or if
// mayDial is set and there is room for another. Connections are shared only when they have run out, because a path that
// loses packets, or a server that limits the rate of each connection, would otherwise be slower than with HTTP/1.1.
func (h *streamHost) reserve(room int, mayDial bool) *streamConn {
	h.mu.Lock()
	defer h.mu.Unlock()
	if time.Now().Before(h.avoidUntil) { // HTTP/2 has failed while the request was dialing
		room = 0
	}
	var best *streamConn
	least := 0
	for _, c := range h.conns {
		if room == 0 || !c.hasRoom() {
			continue
		}
		room--
		if n := c.InFlight(); best == nil || n < least {
			best = c
			least = n
		}
	}
	prefersDial := mayDial && least > 0 && room > int(h.dialing.Load())
	if best != nil && !prefersDial && best.Reserve() == nil {
		return best
	}
	if mayDial {
		h.dialing.Add(1)
	}
	return nil
}
