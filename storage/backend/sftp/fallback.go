package sftp

import (
	"errors"
	"io/fs"
	"maps"
	"time"
)

// fallbackLevel is how little a host is asked to do at a time. A failure raises it for limitMemory. Each level
// includes the previous one.
type fallbackLevel int

const (
	noFallback fallbackLevel = iota
	// oneChannel gives each session its own connection.
	oneChannel
	// fewRequests and oneRequest apply only to servers that are not ordered.
	fewRequests
	oneRequest
)

// pace returns the block size in bytes and the number of requests in flight for a server that is not ordered.
func (level fallbackLevel) pace() (block, requests int) {
	switch level {
	case fewRequests:
		return cautiousBlock, 16
	case oneRequest:
		return cautiousBlock, 1
	}
	return smallBlock, 64 // the defaults of OpenSSH's client, with which servers are tested
}

// hostFallback is the fallback level of a host, and when it expires.
type hostFallback struct {
	level fallbackLevel
	until time.Time
}

// fallbackOf returns the current fallback level for the host of an account. The caller holds the lock.
func (c *Client) fallbackOf(to account) fallbackLevel {
	if known := c.fallbacks[to.server()]; time.Now().Before(known.until) {
		return known.level
	}
	return noFallback
}

// raiseFallback sets the least fallback level for the host of an account.
func (c *Client) raiseFallback(to account, level fallbackLevel) {
	c.mu.Lock()
	defer c.mu.Unlock()
	now := time.Now()
	maps.DeleteFunc(c.fallbacks, func(_ serverName, h hostFallback) bool { return !now.Before(h.until) })
	if level > c.fallbackOf(to) {
		c.fallbacks[to.server()] = hostFallback{level: level, until: now.Add(limitMemory)}
	}
}

// isOutdated reports whether a new session would have another pace. The caller holds the lock.
func (c *Client) isOutdated(s *session) bool {
	return !s.ordered && max(s.fallback, oneChannel) != max(c.fallbackOf(s.conn.account), oneChannel)
}

// noteFailure raises the fallback level if the number or the size of the requests may be why reading or writing,
// which began at the offset from, has failed at the offset at.
func (s *sessionLease) noteFailure(err error, from, at int64) {
	next := min(max(s.fallback+1, fewRequests), oneRequest)
	switch {
	case s.ordered:
	case at-from > int64(s.maxSent*s.block): // the server has coped with this pace
	case errors.Is(err, errLost), errors.Is(err, errStalled):
		s.client.raiseFallback(s.conn.account, next)
	case !isRefusal(err), errors.Is(err, fs.ErrNotExist), errors.Is(err, fs.ErrPermission):
	case at > from:
		s.client.raiseFallback(s.conn.account, next)
	case from == 0: // a first request can only be too large; at other offsets the server may be unable to seek
		s.client.raiseFallback(s.conn.account, fewRequests)
	}
}
