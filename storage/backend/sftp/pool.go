package sftp

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"math"
	"net/url"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"godwit/internal/hostgate"
	"godwit/internal/network"
	"godwit/internal/panics"
	"godwit/storage/backend"
	"godwit/transfer/errcode"
	"godwit/transfer/hostlimit"
	"godwit/transfer/place"
)

const (
	// maxShared limits the sessions that are opened for sharing. No more are opened once an account has this many
	// sessions of any kind.
	maxShared = 8
	// maxIdle is the maximum number of idle sessions per account.
	maxIdle = 16
	// maxUsers is how many concurrent operations (users) may share a session on a server that processes requests in
	// order. Other servers get maxUsersUnordered, because they may be backed by an object store and keep a buffer for
	// each open file.
	maxUsers          = 128
	maxUsersUnordered = 16
	// A new session is opened once every existing session has this many concurrent operations. The limit is lower for
	// slow requests such as fsync, because a server may execute a session's requests one at a time.
	spreadFast = 32
	spreadSlow = 4
	// limitMemory is how long to remember a limit that was observed on a server.
	limitMemory = 10 * time.Minute
)

// use is the purpose for which a session is acquired.
type use int

const (
	// useAlone is for files that may be large. Each gets an exclusive session, because it needs the whole SSH channel
	// window and would delay other transfers.
	useAlone use = iota
	// The following kinds of operations share sessions: useRead reads a small file or sends a single request, useWrite
	// uploads a small file, and useList lists a folder.
	useRead
	useWrite
	useList
	// useRepeat retries requests that the server rejected while other operations shared their session, to find out
	// whether sharing was the cause. It gets exclusive use of one of the shared sessions.
	useRepeat
)

// pool holds the state shared by all backends returned by [Client.Bind].
type pool struct {
	mu sync.Mutex // guards the fields below
	// groups holds all sessions, and conns holds all connections. loginPermits holds a semaphore for each server that
	// limits concurrent connection attempts.
	groups       map[account]*group
	conns        map[account][]*sharedConn
	loginPermits map[serverName]chan struct{}
	limits       map[account]limits
	// fallbacks holds the hosts that recently failed under normal load.
	fallbacks map[serverName]hostFallback
	// inOrder holds the accounts for which an upload with several streams has failed. Later uploads
	// to them use one stream.
	inOrder map[account]bool
	// pinnedTypes holds, for each server, the type of the host key that matched a fingerprint.
	pinnedTypes map[string]string
	// retained holds the files that are kept open because further ranges may be requested.
	retained map[download][]*handle
}

// limits holds the limits observed on a server: concurrent operations per session, shared sessions per account, and
// open files per account.
type limits struct {
	users, sessions int
	files           int
	until           time.Time
	// keyOnly is true if the server rejected the password but accepted a key.
	keyOnly bool
}

// group holds an account's sessions. It exists as long as it has sessions or callers.
type group struct {
	admission

	sessions []*session
	// callers is the number of acquire calls in progress. opening counts those that are opening a session, and
	// openingShared those that are opening a shared one.
	callers, opening, openingShared int
	// burstEnd is when the initial burst of small files ends, or zero if it has not started; see burst.go.
	burstEnd time.Time
	// changed, if not nil, is closed to wake waiting callers when the group's state changes.
	changed chan struct{}
	// failure is the error from failing to open the only shared session. Callers that were waiting for that session
	// fail with it too.
	failure *errcode.Error
}

// sessionLease allows a single operation, called a user of the session, to send requests in that session.
type sessionLease struct {
	*session
	client *Client
	pass   *hostgate.Pass
	// alone is true if the lease has exclusive use of the session.
	alone bool
	// kept is true if the session was taken from the idle pool and has not responded since, so the server may have
	// closed it.
	kept bool
	// repeats is true if the operation is retrying rejected requests with the session to itself; see useRepeat.
	repeats bool
	// refusedAmong is the number of operations that were sharing the session when the server last rejected a request,
	// or 0 if that never happened.
	refusedAmong atomic.Int32
	// among is the number of operations that were active on the account when this operation was admitted, including
	// itself. It is 0 if this operation does not count toward the account's limit.
	among int
	// suspected is set if this operation failed to open a file, possibly because the server limits open files. resolves
	// is set on the retry of such an operation, which runs with no others on the account to find out whether that limit
	// exists.
	suspected, resolves *suspectedLimit
}

// takesUsers reports whether the session can accept another operation.
func (s *session) takesUsers() bool {
	_, alive := s.state()
	return alive && !s.exclusive && !s.retired
}

// load returns the number of operations using the session. A session reserved for a retry counts as full.
func (s *session) load() int {
	if s.repeating {
		return maxUsers + 1
	}
	return int(s.users.Load())
}

// spread returns the number of concurrent operations at which s counts as busy, so that a further operation of kind u
// should get a new session.
func (s *session) spread(u use) int {
	if u == useRead && s.ordered {
		return spreadFast
	}
	return spreadSlow
}

// leastUsed returns the least loaded session that accepts new operations, or nil.
func (g *group) leastUsed() (least *session) {
	for _, s := range g.sessions {
		if s.takesUsers() && (least == nil || s.load() < least.load()) {
			least = s
		}
	}
	return least
}

func (g *group) count(counts func(*session) bool) (n int) {
	for _, s := range g.sessions {
		if counts(s) {
			n++
		}
	}
	return n
}

// choose selects a session for a new operation. If it returns nil, the caller should open a new session if open is
// true, and wait otherwise.
func (g *group) choose(u use, most limits) (s *session, open bool) {
	s = g.leastUsed()
	if s == nil {
		return nil, u == useAlone || g.openingShared == 0
	}
	if u == useRead || u == useWrite {
		g.noteSmallFile(s, u)
	}
	users := s.load()
	shared := g.count((*session).takesUsers)
	mayOpen := len(g.sessions)+g.opening < most.sessions
	switch {
	case users == 0:
		return s, false
	case !s.sharesSessions():
		needsOwnSession := u == useAlone && shared == 1
		return nil, mayOpen || needsOwnSession
	case u == useRepeat, u == useAlone && !mayOpen && shared > 1:
		if s.repeating {
			return nil, mayOpen
		}
		return s, false
	case u == useAlone:
		return nil, true
	}
	mayOpen = mayOpen && shared+g.openingShared < g.mostShared(u, most)
	fullWithoutOrder := !s.ordered && users >= maxUsersUnordered
	if users >= most.users || fullWithoutOrder {
		return nil, mayOpen
	}
	if users >= s.spread(u) && u != useList && mayOpen && g.openingShared == 0 {
		return nil, true
	}
	return s, false
}

// notify wakes all waiting callers.
func (g *group) notify() {
	if g.changed != nil {
		close(g.changed)
		g.changed = nil
	}
}

// acquire returns a lease, which the caller must release. Opening a session may take up to timeout. Waiting for a lease
// has no timeout of its own, because lease holders only ever wait for the server. If suspected is not nil, the lease
// has exclusive access to the account.
func (c *Client) acquire(ctx context.Context, to account, u use, timeout time.Duration, suspected *suspectedLimit) (*sessionLease, error) {
	pass, err := hostgate.Enter(ctx, hostgate.Request{Multiplexed: u != useAlone})
	if err != nil {
		return nil, err
	}
	r := leaseRequest{to: to, use: u, timeout: timeout, pass: pass}
	c.sweep(to)
	s, err := c.enter(ctx, r, suspected)
	for err == nil && !pass.Use(s.conn.counted) { // the host limiter just closed the idle connection
		s.release(true)
		s, err = c.enter(ctx, r, suspected)
	}
	if err != nil {
		pass.Leave()
		return nil, err
	}
	pass.Report(hostlimit.Served)
	s.pass = pass
	if !s.sharesSessions() {
		backend.NoteUnshared(ctx, to.network.SFTPMode == place.SFTPMailbox)
	}
	isSmall := u == useRead || u == useWrite
	if isSmall && s.ordered && s.sharesSessions() {
		pass.AllowStreams(hostlimit.ServerStreams) // so that the scheduler starts more small transfers
	}
	if u != useAlone && u != useRepeat {
		return s, nil
	}
	s.awaitOthers(ctx, timeout)
	if suspected != nil {
		s.awaitCloses(ctx)
		s.endOtherConnections(ctx)
	}
	if err := ctx.Err(); err != nil {
		s.release(false)
		return nil, err
	}
	return s, nil
}

// leaseRequest is a request for a lease that the host limiter has admitted.
type leaseRequest struct {
	to      account
	use     use
	timeout time.Duration  // for opening a session
	pass    *hostgate.Pass // nil without a host limiter
}

// enter admits an operation to an account and returns its session lease.
func (c *Client) enter(ctx context.Context, r leaseRequest, suspected *suspectedLimit) (s *sessionLease, err error) {
	to := r.to
	c.mu.Lock()
	defer c.mu.Unlock()
	g := c.groups[to]
	if g == nil {
		g = &group{}
		c.groups[to] = g
	}
	g.callers++
	defer c.forgetEmpty(to)
	defer func() { g.callers-- }()
	if ctx.Value(sourceKey{}) == any(to) {
		return c.findLease(ctx, g, r)
	}
	if !c.admit(ctx, g, to, suspected != nil) {
		return nil, cmp.Or(ctx.Err(), c.unresolved(to, suspected))
	}
	among := g.admitted
	defer func() {
		if s == nil {
			g.depart(suspected != nil)
			return
		}
		s.among = among
		s.resolves = suspected
	}()
	return c.findLease(ctx, g, r)
}

// findLease waits for a lease or opens a session. The caller must hold the lock, which is released while waiting.
func (c *Client) findLease(ctx context.Context, g *group, r leaseRequest) (*sessionLease, error) {
	for earlier := g.failure; ctx.Err() == nil; {
		s, open := g.choose(r.use, c.limitsOf(r.to))
		switch {
		case s != nil:
			return c.join(s, r.use), nil
		case g.failure != earlier && r.use != useAlone:
			return nil, new(*g.failure)
		case !open:
			c.awaitChange(ctx, g)
			continue
		}
		opened, err := c.grow(ctx, g, r)
		if err == nil || r.use == useAlone || ctx.Err() != nil || panics.From(err) != nil {
			return opened, err
		}
		if g.leastUsed() == nil {
			// Don't share a login failure with other waiters, because only some callers are allowed to retry a login.
			if e := network.Describe(ctx, err, r.to.host); e.Code != errcode.Login {
				g.failure = new(*e)
			}
			return nil, err
		}
		// The server may be at its connection limit.
		c.changeLimits(r.to, func(l *limits) { l.sessions = min(l.sessions, len(g.sessions)) })
	}
	return nil, ctx.Err()
}

// grow opens a session. The caller must hold the lock, which is released while opening.
func (c *Client) grow(ctx context.Context, g *group, r leaseRequest) (*sessionLease, error) {
	shared := 1
	if r.use == useAlone {
		shared = 0
	}
	g.opening++
	g.openingShared += shared
	c.mu.Unlock()
	defer func() {
		c.mu.Lock()
		g.opening--
		g.openingShared -= shared
		g.notify()
	}()
	ctx, cancel := context.WithTimeout(ctx, r.timeout)
	defer cancel()
	return c.openSession(ctx, r)
}

// awaitChange waits until g changes or ctx is done. The caller must hold the lock, which is released while waiting.
func (c *Client) awaitChange(ctx context.Context, g *group) {
	if g.changed == nil {
		g.changed = make(chan struct{})
	}
	changed := g.changed
	c.mu.Unlock()
	defer c.mu.Lock()
	select {
	case <-changed:
	case <-ctx.Done():
	}
}

// awaitOthers waits up to timeout for the other operations in the session to finish. On a slow link they may take
// longer, in which case the caller proceeds concurrently with them.
func (s *sessionLease) awaitOthers(ctx context.Context, timeout time.Duration) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	c := s.client
	c.mu.Lock()
	defer c.mu.Unlock()
	for s.users.Load() > 1 && ctx.Err() == nil {
		c.awaitChange(ctx, c.groups[s.conn.account])
	}
}

// join adds an operation to a session. The caller must hold the lock.
func (c *Client) join(s *session, u use) *sessionLease {
	responses, _ := s.state()
	reused := s.idle != nil
	if s.users.Add(1) == 1 && reused {
		s.idle.Stop()
		s.idleAt = responses
	}
	s.conn.counted.Hold() // a retained file's lease outlives its request
	s.exclusive = u == useAlone
	s.repeating = u == useRepeat
	return &sessionLease{session: s, client: c, alone: s.exclusive, repeats: s.repeating, kept: reused && s.idleAt == responses}
}

// release releases the lease. broken indicates that a request may still be outstanding or a file may still be open. In
// that case the session accepts no new operations, and is closed once the remaining ones finish.
func (s *sessionLease) release(broken bool) {
	defer s.pass.Leave()
	defer s.conn.counted.Release()
	c := s.client
	to := s.conn.account
	c.mu.Lock()
	g := c.groups[to]
	if s.among > 0 {
		g.depart(s.resolves != nil)
	}
	s.exclusive = s.exclusive && !s.alone
	s.repeating = s.repeating && !s.repeats
	s.retired = s.retired || broken || c.isOutdated(s.session)
	if s.extra && !s.retired {
		s.retired = !g.inBurst()
	}
	if s.users.Add(-1) == 0 {
		s.retired = s.retired || g.count(func(s *session) bool { return s.users.Load() == 0 }) > maxIdle
		s.idle = time.AfterFunc(c.transport.Config().IdleTimeout, panics.Guard(context.Background(), func() {
			c.endIdle(to, func(idle *session) bool { return idle == s.session })
		}))
	}
	g.notify()
	c.mu.Unlock()
	c.sweep(to)
}

// sweep closes the account's idle sessions that cannot be reused.
func (c *Client) sweep(to account) {
	c.endIdle(to, func(s *session) bool { return !s.takesUsers() || c.isOutdated(s) })
}

// endIdle closes the idle sessions for which ends returns true.
func (c *Client) endIdle(to account, ends func(*session) bool) {
	var ended []*session
	c.mu.Lock()
	if g := c.groups[to]; g != nil {
		g.sessions = slices.DeleteFunc(g.sessions, func(s *session) bool {
			if s.users.Load() > 0 || !ends(s) {
				return false
			}
			s.idle.Stop()
			ended = append(ended, s)
			g.notify()
			return true
		})
		c.forgetEmpty(to)
	}
	c.mu.Unlock()
	for _, s := range ended {
		s.close()
		c.leave(s.conn, false)
	}
}

// forgetEmpty deletes the account's group if it has no sessions or callers. The caller must hold the lock.
func (c *Client) forgetEmpty(to account) {
	if g := c.groups[to]; len(g.sessions) == 0 && g.callers == 0 {
		delete(c.groups, to)
	}
}

// Close closes idle sessions. Open bodies are not affected.
func (c *Client) Close() {
	c.mu.Lock()
	accounts := slices.Collect(maps.Keys(c.groups))
	c.mu.Unlock()
	for _, to := range accounts {
		c.endIdle(to, func(*session) bool { return true })
	}
}

// HasSharedSession reports whether a shareable session is open for the location, on a server that is known not to
// delete files on read. If so, many small downloads can start at once without a login.
func (c *Client) HasSharedSession(at backend.Location) bool {
	u, err := url.Parse(at.URL())
	if err != nil {
		return false
	}
	to := c.accountFor(at.Request(), u)
	c.mu.Lock()
	defer c.mu.Unlock()
	g := c.groups[to]
	return g != nil && slices.ContainsFunc(g.sessions, func(s *session) bool { return s.takesUsers() && s.keepsFiles })
}

// limitsOf returns the current limits of an account. The caller holds the lock.
func (c *Client) limitsOf(to account) limits {
	if known := c.limits[to]; time.Now().Before(known.until) {
		return known
	}
	return limits{users: maxUsers, sessions: maxShared, files: math.MaxInt}
}

// changeLimits records what was observed about an account, and keeps its limits for another limitMemory. The caller
// must hold the lock.
func (c *Client) changeLimits(to account, change func(*limits)) {
	now := time.Now()
	maps.DeleteFunc(c.limits, func(_ account, l limits) bool { return !now.Before(l.until) })
	known := c.limitsOf(to)
	change(&known)
	known.until = now.Add(limitMemory)
	c.limits[to] = known
}

// limitUsers lowers the account's limit on concurrent operations per session.
func (s *sessionLease) limitUsers(users int) {
	s.client.mu.Lock()
	defer s.client.mu.Unlock()
	s.client.changeLimits(s.conn.account, func(l *limits) { l.users = min(l.users, users) })
}

// blameSharing is called when requests that the server rejected in a shared session succeed on their own, which
// suggests that too many operations shared it. It lowers the limit per session to half of refusedAmong, the number that
// were sharing it. It does nothing if refusedAmong is 0.
func (s *sessionLease) blameSharing(refusedAmong int) {
	if refusedAmong > 0 {
		s.limitUsers(refusedAmong / 2)
	}
}

// stopSharing is called when sharing a session may have caused a rejection, but the request cannot simply be repeated.
// It limits the account to one operation per session, and returns a temporary error so that the caller starts a new
// attempt.
func (s *sessionLease) stopSharing() error {
	s.limitUsers(1)
	return tooManyUsers()
}

// withLease runs requests in a session and returns the lease if they succeed. It retries if an idle session turns out
// to be closed, or if too many operations were sharing the session. Requests rejected in a shared session are retried
// in an exclusive one; if they then succeed, the limit on operations per session is lowered.
func (c *Client) withLease(ctx context.Context, to account, u use, requests func(caller) error) (*sessionLease, error) {
	refusedAmong := 0
	var suspected *suspectedLimit
	for {
		s, err := c.acquire(ctx, to, u, to.timeout(), suspected)
		if err != nil {
			return nil, err
		}
		err = panics.Call(ctx, func() error {
			ctx, cancel := context.WithCancel(ctx)
			defer cancel()
			return requests(caller{sessionLease: s, ctx: ctx, timeout: to.timeout()})
		})
		if err == nil {
			s.blameSharing(refusedAmong)
			return s, nil
		}
		crowded := errors.Is(err, errCrowded)
		s.release(!crowded && !isRefusal(err))
		if s.suspected != nil {
			suspected = s.suspected
			suspected.refusal = err
			u = u.repeated()
			continue
		}
		if users := int(s.refusedAmong.Load()); users > 0 && isRefusal(err) {
			if s.repeats {
				return nil, s.stopSharing() // the other users did not finish in time
			}
			refusedAmong = users
			u = useRepeat
			continue
		}
		stale := s.kept && errors.Is(err, errLost)
		if !crowded && !stale {
			return nil, err
		}
	}
}

// inSession is like withLease, for requests that leave no file open.
func (c *Client) inSession(ctx context.Context, to account, requests func(caller) error) error {
	s, err := c.withLease(ctx, to, useRead, requests)
	if err == nil {
		s.release(false)
	}
	return err
}
