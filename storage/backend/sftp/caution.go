package sftp

import (
	"errors"
	"io/fs"
	"maps"
	"time"
)

// caution is how little a host is asked to do at a time. A failure raises it for limitMemory. Each level
// includes the previous one.
type caution int

const (
	noCaution caution = iota
	// oneChannel gives each session its own connection.
	oneChannel
	// fewRequests and oneRequest apply only to servers that are not ordered.
	fewRequests
	oneRequest
)

// pace returns the block size in bytes and the number of requests in flight for a server that is not ordered.
func (level caution) pace() (block, requests int) {
	switch level {
	case fewRequests:
		return cautiousBlock, 16
	case oneRequest:
		return cautiousBlock, 1
	}
	return smallBlock, 64 // the defaults of OpenSSH's client, with which servers are tested
}

// hostCaution is the caution of a host, and when it expires.
type hostCaution struct {
	level caution
	until time.Time
}

// cautionOf returns the current caution for the host of an account. The caller holds the lock.
func (c *Client) cautionOf(to account) caution {
	if known := c.cautions[to.server()]; time.Now().Before(known.until) {
		return known.level
	}
	return noCaution
}

// raiseCaution sets the least caution for the host of an account.
func (c *Client) raiseCaution(to account, level caution) {
	c.mu.Lock()
	defer c.mu.Unlock()
	now := time.Now()
	maps.DeleteFunc(c.cautions, func(_ serverName, h hostCaution) bool { return !now.Before(h.until) })
	if level > c.cautionOf(to) {
		c.cautions[to.server()] = hostCaution{level: level, until: now.Add(limitMemory)}
	}
}

// isOutdated reports whether a new session would have another pace. The caller holds the lock.
func (c *Client) isOutdated(s *session) bool {
	return !s.ordered && max(s.caution, oneChannel) != max(c.cautionOf(s.conn.account), oneChannel)
}

// noteFailure raises the caution if the number or the size of the requests may be why reading or writing,
// which began at the offset from, has failed at the offset at.
func (s *sessionLease) noteFailure(err error, from, at int64) {
	next := min(max(s.caution+1, fewRequests), oneRequest)
	switch {
	case s.ordered:
	case at-from > int64(s.maxSent*s.block): // the server has coped with this pace
	case errors.Is(err, errLost), errors.Is(err, errStalled):
		s.client.raiseCaution(s.conn.account, next)
	case !isRefusal(err), errors.Is(err, fs.ErrNotExist), errors.Is(err, fs.ErrPermission):
	case at > from:
		s.client.raiseCaution(s.conn.account, next)
	case from == 0: // a first request can only be too large; at other offsets the server may be unable to seek
		s.client.raiseCaution(s.conn.account, fewRequests)
	}
}
