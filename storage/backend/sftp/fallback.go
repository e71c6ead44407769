package sftp

import (
	"errors"
	"io/fs"
	"maps"
	"time"
)

// fallbackLevel determines how much concurrency is reduced for a host. A failure raises the level for the duration of
// limitMemory. Each level includes the restrictions of the previous one.
type fallbackLevel int

const (
	noFallback fallbackLevel = iota
	// oneChannel gives each session its own connection.
	oneChannel
	// fewRequests and oneRequest further reduce the number of requests in flight. They apply only to servers that are
	// not known to process requests in order.
	fewRequests
	oneRequest
)

// pace returns the block size in bytes and the maximum number of in-flight requests for a server that is not known to
// process requests in order.
func (level fallbackLevel) pace() (block, requests int) {
	switch level {
	case fewRequests:
		return cautiousBlock, 16
	case oneRequest:
		return cautiousBlock, 1
	}
	return smallBlock, 64 // OpenSSH client defaults, which servers are tested against
}

// hostFallback holds a host's fallback level and its expiry time.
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

// raiseFallback raises the fallback level of the account's host to at least level.
func (c *Client) raiseFallback(to account, level fallbackLevel) {
	c.mu.Lock()
	defer c.mu.Unlock()
	now := time.Now()
	maps.DeleteFunc(c.fallbacks, func(_ serverName, h hostFallback) bool { return !now.Before(h.until) })
	if level > c.fallbackOf(to) {
		c.fallbacks[to.server()] = hostFallback{level: level, until: now.Add(limitMemory)}
	}
}

// isOutdated reports whether the host's fallback level has changed since session s was opened, so that s uses the wrong
// block size or request limit. The caller must hold the lock.
func (c *Client) isOutdated(s *session) bool {
	return !s.ordered && max(s.fallback, oneChannel) != max(c.fallbackOf(s.conn.account), oneChannel)
}

// noteFailure raises the fallback level if a failed read or write may have been caused by too many or too large
// requests. from is the offset where the operation started, and at is where it failed.
func (s *sessionLease) noteFailure(err error, from, at int64) {
	next := min(max(s.fallback+1, fewRequests), oneRequest)
	switch {
	case s.ordered:
	case at-from > int64(s.maxSent*s.block): // the server already handled a full window
	case errors.Is(err, errLost), errors.Is(err, errStalled):
		s.client.raiseFallback(s.conn.account, next)
	case !isRefusal(err), errors.Is(err, fs.ErrNotExist), errors.Is(err, fs.ErrPermission):
	case at > from:
		s.client.raiseFallback(s.conn.account, next)
	case from == 0: // at offset 0 the request size is the only suspect; elsewhere the server may be unable to seek
		s.client.raiseFallback(s.conn.account, fewRequests)
	}
}
