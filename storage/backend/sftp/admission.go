package sftp

import (
	"context"
	"errors"
	"io/fs"
	"math"
	"time"

	"godwit/internal/retry"
	"godwit/transfer/errcode"
)

// admissionTimeout is how long a user waits for the other users of an account if none of them leaves.
// They may have large files.
const admissionTimeout = 5 * time.Second

// suspicionPause is how long refusals are final after a caller has waited in vain, unless the server is known to
// limit open files. Otherwise each forbidden file beside a large one would hold up the account.
const suspicionPause = time.Minute

// logoutDelay is how long a server may still count a connection that was closed.
const logoutDelay = time.Second

// admission counts the users of an account. A server may limit the open files of a session, a connection
// or a login name, and refuse further files as forbidden. Such a refusal is final only for the sole user.
// The lock of the pool guards the fields.
type admission struct {
	// admitted counts the users, and queued the callers that wait to be the sole user.
	admitted, queued int
	// reserved means that there is a sole user, who has not opened a file yet.
	reserved bool
	// departed is when a user last left, and disconnected when a connection was last closed.
	departed, disconnected time.Time
	// gaveUp is when a caller last waited in vain to be the sole user.
	gaveUp time.Time
}

// sourceKey marks the context in which an upload reads its source. That is not counted as another user,
// because the two would wait for each other.
type sourceKey struct{}

// admit waits until the account has room for a user, or has no users if sole is set. After admissionTimeout,
// it admits an ordinary user anyway. The caller holds the lock, which is released meanwhile.
func (c *Client) admit(ctx context.Context, g *group, to account, sole bool) bool {
	hasRoom := func() bool { return g.queued == 0 && !g.reserved && g.admitted < c.limitsOf(to).files }
	if sole {
		hasRoom = func() bool { return g.admitted == 0 }
		g.queued++
		defer g.notify()
		defer func() { g.queued-- }()
	}
	for began := time.Now(); !hasRoom() && ctx.Err() == nil; {
		left := admissionTimeout - min(time.Since(began), time.Since(g.departed))
		if left <= 0 {
			break
		}
		waiting, cancel := context.WithTimeout(ctx, left)
		c.awaitChange(waiting, g)
		cancel()
	}
	if sole && !hasRoom() {
		g.gaveUp = time.Now()
		return false
	}
	g.admitted++
	g.reserved = g.reserved || sole
	return true
}

// depart undoes admit. The caller holds the lock.
func (g *group) depart(sole bool) {
	g.admitted--
	g.reserved = g.reserved && !sole
	g.departed = time.Now()
	g.notify()
}

// suspectedLimit is a refusal to open a file or a folder that may be due to the other users of the account.
type suspectedLimit struct {
	// refusal is the error to report if there is no such limit.
	refusal error
	users   int
}

// limitsFiles reports whether the server is known to limit the open files of an account. The caller holds
// the lock.
func (c *Client) limitsFiles(to account) bool { return c.limitsOf(to).files < math.MaxInt }

// unresolved returns the error to report if the other users do not leave. On most servers a refusal means
// what it says. The caller holds the lock.
func (c *Client) unresolved(to account, suspected *suspectedLimit) error {
	if !c.limitsFiles(to) {
		return suspected.refusal
	}
	const text = "permission denied, possibly because too many files are open"
	return errcode.Errorf(errcode.StatusRetry, "%s%s", text, serverText(suspected.refusal))
}

// awaitCloses waits until the server has closed the files of the users that have left.
func (s *sessionLease) awaitCloses(ctx context.Context) {
	closes := map[*session]*call{}
	s.client.mu.Lock()
	for _, other := range s.client.groups[s.conn.account].sessions {
		if c := other.dismissed.Load(); c != nil {
			closes[other] = c
		}
	}
	s.client.mu.Unlock()
	ctx, cancel := context.WithTimeout(ctx, closeTimeout)
	defer cancel()
	for other, c := range closes {
		_ = other.await(ctx, c, 0) // the files of a failed session are closed too
	}
}

// endOtherConnections leaves the sole user of ProFTPD with the only connection, because MaxTransfersPerUser counts
// idle connections as transfers.
func (s *sessionLease) endOtherConnections(ctx context.Context) {
	if !s.conn.isProFTPD() {
		return
	}
	c := s.client
	c.endIdle(s.conn.account, func(idle *session) bool { return idle.conn != s.conn })
	c.mu.Lock()
	left := time.Until(c.groups[s.conn.account].disconnected.Add(logoutDelay))
	c.mu.Unlock()
	_ = retry.Sleep(ctx, max(left, 0)) // the caller checks ctx
}

// ownHandle is like handle, for the file or the folder that the lease is for. It notes a suspicious refusal
// in the lease. If the sole user succeeds, the account gets half the users among which it was refused.
func (r caller) ownHandle(opening *call) (string, error) {
	handle, err := r.handle(opening)
	c := r.client
	to := r.conn.account
	c.mu.Lock()
	defer c.mu.Unlock()
	g := c.groups[to]
	// In another session, a file may be open although its user has left.
	beside := opening.users > 1 || g.admitted > 1 || len(g.sessions) > 1
	maySuspect := r.resolves == nil && r.among > 0 && (c.limitsFiles(to) || time.Since(g.gaveUp) > suspicionPause)
	switch {
	case r.resolves != nil && err == nil:
		c.lower(to, math.MaxInt, math.MaxInt)
		known := c.limits[to]
		known.files = min(known.files, max(r.resolves.users/2, 1))
		c.limits[to] = known
		r.resolves = nil
		g.reserved = false
		g.notify()
	case maySuspect && beside && isRefusal(err) && errors.Is(err, fs.ErrPermission):
		r.suspected = &suspectedLimit{refusal: err, users: max(r.among, g.admitted)}
	}
	return handle, err
}

// repeated returns the use for which requests are repeated after a refusal.
func (u use) repeated() use {
	if u == useAlone {
		return useAlone
	}
	return useRepeat
}
