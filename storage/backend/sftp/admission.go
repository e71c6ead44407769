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

// admissionTimeout is how long a caller waits for an account's other users when none of them finishes. They may be
// transferring large files.
const admissionTimeout = 5 * time.Second

// suspicionPause is how long permission errors are accepted as final after a caller timed out waiting for exclusive
// access, unless the server is known to limit open files. Otherwise, while a large file is being transferred, every
// forbidden file would block the account.
const suspicionPause = time.Minute

// logoutDelay is how long a server may still count a connection that was closed.
const logoutDelay = time.Second

// admission counts the concurrent operations (users) on an account. A server may limit the open files per session,
// connection or login name, and reject further files with "permission denied". That error is therefore final only if
// the operation had exclusive access to the account. The fields are guarded by the pool's lock.
type admission struct {
	// admitted is the number of active users. queued is the number of callers waiting for exclusive access.
	admitted, queued int
	// reserved is true while a user has exclusive access and has not opened its file yet.
	reserved bool
	// departed is when a user last finished. disconnected is when a connection was last closed.
	departed, disconnected time.Time
	// gaveUp is when a caller last timed out waiting for exclusive access.
	gaveUp time.Time
}

// sourceKey marks the context in which an upload reads its source. The read is not counted as a separate user, because
// it would deadlock with the upload.
type sourceKey struct{}

// admit waits until the account has capacity for another user or, if sole is set, until it has no users. After
// admissionTimeout, it admits a non-exclusive user anyway. The caller must hold the lock, which is released while
// waiting.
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

// suspectedLimit records a failure to open a file or folder that may have been caused by the account's other open
// files.
type suspectedLimit struct {
	// refusal is the error to report if there is no such limit.
	refusal error
	users   int
}

// limitsFiles reports whether the server is known to limit the open files of an account. The caller holds
// the lock.
func (c *Client) limitsFiles(to account) bool { return c.limitsOf(to).files < math.MaxInt }

// unresolved returns the error to report if exclusive access could not be obtained. Unless the server is known to limit
// open files, the permission error is taken at face value. The caller must hold the lock.
func (c *Client) unresolved(to account, suspected *suspectedLimit) error {
	if !c.limitsFiles(to) {
		return suspected.refusal
	}
	const text = "permission denied, possibly because too many files are open"
	return errcode.Errorf(errcode.StatusRetry, "%s%s", text, serverText(suspected.refusal))
}

// awaitCloses waits until the server has closed the files of users that already finished.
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

// endOtherConnections closes all other idle connections to a ProFTPD server for a user with exclusive access, because
// MaxTransfersPerUser counts idle connections as transfers.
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

// ownHandle is like handle, for the file or folder that the lease was acquired for. If a permission error may be due to
// an open file limit, it records that in the lease. If a retry with exclusive access succeeds, it limits the account to
// half the number of users that were active when the open failed.
func (r caller) ownHandle(opening *call) (string, error) {
	handle, err := r.handle(opening)
	c := r.client
	to := r.conn.account
	c.mu.Lock()
	defer c.mu.Unlock()
	g := c.groups[to]
	// A finished user's file may still be open in another session.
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

// repeated returns the use with which to retry after the server rejected a request.
func (u use) repeated() use {
	if u == useAlone {
		return useAlone
	}
	return useRepeat
}
