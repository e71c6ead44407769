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

// admissionTimeout is how long a caller waits for the account's other operations if none of them finishes. The timeout
// restarts whenever one does. The wait is limited because they may be transferring large files.
const admissionTimeout = 5 * time.Second

// suspicionPause limits how often a "permission denied" error is double-checked by retrying while no other operation is
// using the account. If waiting for the others times out, such errors are accepted as genuine for this long, unless the
// server is known to limit open files. Otherwise each permission error during a large transfer would stall all other
// operations on the account.
const suspicionPause = time.Minute

// logoutDelay is how long a server may keep counting a connection toward its limits after the connection is closed.
const logoutDelay = time.Second

// admission counts the concurrent operations (users) on an account. A server may limit the open files per session,
// connection or login name, and reject further files with "permission denied". That error is therefore final only if
// the operation had exclusive access to the account. The fields are guarded by the pool's lock.
type admission struct {
	// admitted is the number of active operations. queued is the number of callers waiting for exclusive access.
	admitted, queued int
	// reserved is true while an operation has exclusive access to the account but has not yet opened its file.
	reserved bool
	// departed is when an operation last finished. disconnected is when a connection was last closed.
	departed, disconnected time.Time
	// gaveUp is when a caller last timed out waiting for exclusive access.
	gaveUp time.Time
}

// sourceKey is the context key that marks an upload's reads from its source. Such reads do not count as separate
// operations on the account, because they could then deadlock waiting for the upload itself.
type sourceKey struct{}

// admit waits until the account has capacity for another operation or, if sole is set, until no other operation is
// active. If sole is not set, the operation is admitted after admissionTimeout regardless. The caller must hold the
// lock, which is released while waiting.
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

// depart records that an operation started by admit has finished, and wakes those waiting for their turn. The caller
// holds the lock.
func (g *group) depart(sole bool) {
	g.admitted--
	g.reserved = g.reserved && !sole
	g.departed = time.Now()
	g.notify()
}

// suspectedLimit records a failure to open a file or folder that may have been caused by a server limit on open files.
type suspectedLimit struct {
	// refusal is the original error, which is reported if the server turns out to have no open file limit.
	refusal error
	users   int
}

// limitsFiles reports whether the server is known to limit the open files of an account. The caller holds
// the lock.
func (c *Client) limitsFiles(to account) bool { return c.limitsOf(to).files < math.MaxInt }

// unresolved returns the error to report when a permission error could not be double-checked, because other operations
// kept using the account. That is a temporary error if the server is known to limit open files, and the original error
// otherwise. The caller must hold the lock.
func (c *Client) unresolved(to account, suspected *suspectedLimit) error {
	if !c.limitsFiles(to) {
		return suspected.refusal
	}
	const text = "permission denied, possibly because too many files are open"
	return errcode.Errorf(errcode.StatusRetry, "%s%s", text, serverText(suspected.refusal))
}

// awaitCloses waits for the server to acknowledge any CLOSE requests left outstanding by finished operations.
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
		_ = other.await(ctx, c, 0) // a failed session's files are closed too
	}
}

// endOtherConnections closes the account's other idle connections if the server is ProFTPD, whose MaxTransfersPerUser
// limit counts idle connections as transfers. It is called by an operation with exclusive access to the account.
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

// ownHandle is like handle, but for the operation's main file or folder, and also detects a server limit on open files.
// If a permission error may be due to such a limit, it marks the lease so that the operation is retried with no others
// running. If that retry succeeds, it limits the account to half as many concurrent operations as were active at the
// time of the failure.
func (r caller) ownHandle(opening *call) (string, error) {
	handle, err := r.handle(opening)
	c := r.client
	to := r.conn.account
	c.mu.Lock()
	defer c.mu.Unlock()
	g := c.groups[to]
	// Determine whether other files may have been open at the same time. Any other session counts, because it may still
	// have a file open from a finished operation.
	beside := opening.users > 1 || g.admitted > 1 || len(g.sessions) > 1
	maySuspect := r.resolves == nil && r.among > 0 && (c.limitsFiles(to) || time.Since(g.gaveUp) > suspicionPause)
	switch {
	case r.resolves != nil && err == nil:
		c.changeLimits(to, func(l *limits) { l.files = min(l.files, max(r.resolves.users/2, 1)) })
		r.resolves = nil
		g.reserved = false
		g.notify()
	case maySuspect && beside && isRefusal(err) && errors.Is(err, fs.ErrPermission):
		r.suspected = &suspectedLimit{refusal: err, users: max(r.among, g.admitted)}
	}
	return handle, err
}

// repeated returns the kind of session to use for retrying a request that the server rejected.
func (u use) repeated() use {
	if u == useAlone {
		return useAlone
	}
	return useRepeat
}
