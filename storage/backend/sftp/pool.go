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
	// maxShared is the number of sessions of an account beyond which none is opened for sharing.
	maxShared = 8
	// maxIdle is how many sessions without users are kept for an account.
	maxIdle = 16
	// maxUsers is how many users share a session of an ordered server. Other servers get maxUsersUnordered,
	// because they may be in front of an object store, with a buffer for each open file.
	maxUsers          = 128
	maxUsersUnordered = 16
	// Another session is opened when each has this many users. A server may execute the requests of a
	// session one at a time, which matters if they are slow, as flushes are.
	spreadFast = 32
	spreadSlow = 4
	// limitMemory is how long a limit applies after a server has shown it.
	limitMemory = 10 * time.Minute
)

// use is what a session is needed for.
type use int

const (
	// useAlone is for a file that may be large. It needs the whole window, and would delay other users.
	useAlone use = iota
	// The other users share sessions. useRead is for a small file or a single request, useWrite for the
	// upload of a small file, and useList for a folder.
	useRead
	useWrite
	useList
	// useRepeat is for requests that were refused in a shared session. It has one of those sessions to itself.
	useRepeat
)

// pool is what the results of [Client.Bind] share.
type pool struct {
	mu sync.Mutex // guards what follows
	// groups holds all sessions, and conns all connections. turns holds one semaphore for each address,
	// which limits how many connections are being opened at a time.
	groups       map[account]*group
	conns        map[account][]*sharedConn
	loginPermits map[serverName]chan struct{}
	limits       map[account]limits
	// fallbacks holds the hosts that have lately failed under the usual load.
	fallbacks map[serverName]hostFallback
	// inOrder holds the accounts for which an upload with several streams has failed. Later uploads
	// to them use one stream.
	inOrder map[account]bool
	// pinnedTypes are the types of the host keys that have matched a fingerprint.
	pinnedTypes map[string]string
	// retained holds the files that are kept open because further ranges may be requested.
	retained map[download][]*handle
}

// limits are the most users of a session and the most sessions for sharing that a server copes with,
// and the most users of the whole account.
type limits struct {
	users, sessions int
	files           int
	until           time.Time
	// keyOnly means that the server has refused the password and accepted a key.
	keyOnly bool
}

// group holds the sessions of an account. It exists while it has sessions or callers.
type group struct {
	admission

	sessions []*session
	// callers counts the calls of acquire. opening counts those that open a session, and openingShared
	// those among them that will share it.
	callers, opening, openingShared int
	// burstEnd is zero until the burst begins; see burst.go.
	burstEnd time.Time
	// changed, if not nil, is closed when a caller that waits should look again.
	changed chan struct{}
	// failure is why the only session for sharing could not be opened. The callers that were waiting
	// for it fail too.
	failure *errcode.Error
}

// sessionLease is the right of one user to send requests in a session.
type sessionLease struct {
	*session
	client *Client
	pass   *hostgate.Pass
	// alone means that the lease makes the session exclusive.
	alone bool
	// kept means that the session has not responded since it was idle, and may have ended meanwhile.
	kept bool
	// repeats means that the lease is for useRepeat.
	repeats bool
	// refusedAmong is how many users the session had at the last refusal that was met beside others, or 0.
	refusedAmong atomic.Int32
	// among is how many users the account had with this one, or 0 if this one is not counted.
	among int
	// suspected is a refusal that the user has met. resolves is the one for which it is the sole user.
	suspected, resolves *suspectedLimit
}

// takesUsers reports whether the session may get another user.
func (s *session) takesUsers() bool {
	_, alive := s.state()
	return alive && !s.exclusive && !s.retired
}

// load returns how many leases of the session count as taken.
func (s *session) load() int {
	if s.repeating {
		return maxUsers + 1
	}
	return int(s.users.Load())
}

// spread returns the number of users from which another session is better for a use.
func (s *session) spread(u use) int {
	if u == useRead && s.ordered {
		return spreadFast
	}
	return spreadSlow
}

// leastUsed returns the session with the fewest users among those that take users, or nil.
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

// choose returns the session for a new user. If that is nil, the user opens a session or waits.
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
		return nil, mayOpen || (u == useAlone && shared == 1)
	case u == useRepeat, u == useAlone && !mayOpen && shared > 1:
		if s.repeating {
			return nil, mayOpen
		}
		return s, false
	case u == useAlone:
		return nil, true
	}
	mayOpen = mayOpen && shared+g.openingShared < g.mostShared(u, most)
	if users >= most.users || (!s.ordered && users >= maxUsersUnordered) {
		return nil, mayOpen
	}
	if users >= s.spread(u) && u != useList && mayOpen && g.openingShared == 0 {
		return nil, true
	}
	return s, false
}

// notify wakes the callers that wait.
func (g *group) notify() {
	if g.changed != nil {
		close(g.changed)
		g.changed = nil
	}
}

// acquire returns a lease, which the caller must release. Opening a session may take up to timeout.
// Waiting for a lease has no limit of its own, because the users that have one wait only for the server.
// With a suspected limit, it returns a lease for the sole user of the account.
func (c *Client) acquire(ctx context.Context, to account, u use, timeout time.Duration, suspected *suspectedLimit) (*sessionLease, error) {
	pass, err := hostgate.Enter(ctx, hostgate.Request{Multiplexed: u != useAlone})
	if err != nil {
		return nil, err
	}
	ctx = context.WithValue(ctx, passKey{}, pass)
	c.sweep(to)
	s, err := c.enter(ctx, to, u, timeout, suspected)
	for err == nil && !pass.Use(s.conn.counted) { // the gate has just closed the idle connection
		s.release(true)
		s, err = c.enter(ctx, to, u, timeout, suspected)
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

type passKey struct{}

// passOf returns the pass of the user for whom a session is opened, or nil.
func passOf(ctx context.Context) *hostgate.Pass {
	pass, _ := ctx.Value(passKey{}).(*hostgate.Pass)
	return pass
}

// enter admits a user to an account, and finds a lease.
func (c *Client) enter(ctx context.Context, to account, u use, timeout time.Duration, suspected *suspectedLimit) (s *sessionLease, err error) {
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
		return c.findLease(ctx, g, to, u, timeout)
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
	return c.findLease(ctx, g, to, u, timeout)
}

// findLease waits for a lease or opens a session. The caller holds the lock, which is released meanwhile.
func (c *Client) findLease(ctx context.Context, g *group, to account, u use, timeout time.Duration) (*sessionLease, error) {
	for earlier := g.failure; ctx.Err() == nil; {
		s, open := g.choose(u, c.limitsOf(to))
		switch {
		case s != nil:
			return c.join(s, u), nil
		case g.failure != earlier && u != useAlone:
			return nil, new(*g.failure)
		case !open:
			c.awaitChange(ctx, g)
			continue
		}
		opened, err := c.grow(ctx, g, to, u, timeout)
		if err == nil || u == useAlone || ctx.Err() != nil || panics.From(err) != nil {
			return opened, err
		}
		if g.leastUsed() == nil {
			// A refused login is not passed on, because only some callers may retry it.
			if e := network.Describe(ctx, err, to.host); e.Code != errcode.Login {
				g.failure = new(*e)
			}
			return nil, err
		}
		c.lower(to, math.MaxInt, len(g.sessions)) // the server may allow no more connections
	}
	return nil, ctx.Err()
}

// grow opens a session. The caller holds the lock, which is released meanwhile.
func (c *Client) grow(ctx context.Context, g *group, to account, u use, timeout time.Duration) (*sessionLease, error) {
	shared := 1
	if u == useAlone {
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
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	return c.openSession(ctx, to, u)
}

// awaitChange waits until a group changes or ctx ends. The caller holds the lock, which is released
// meanwhile.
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

// awaitOthers waits until the earlier users of a session have left. On a slow link they may
// need more than the timeout, and then finish beside the new user.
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

// join adds a user to a session. The caller holds the lock.
func (c *Client) join(s *session, u use) *sessionLease {
	responses, _ := s.state()
	reused := s.idle != nil
	if s.users.Add(1) == 1 && reused {
		s.idle.Stop()
		s.idleAt = responses
	}
	s.conn.counted.Hold() // the lease of a retained file outlasts its request
	s.exclusive = u == useAlone
	s.repeating = u == useRepeat
	return &sessionLease{session: s, client: c, alone: s.exclusive, repeats: s.repeating, kept: reused && s.idleAt == responses}
}

// release gives up a lease. broken means that the user may have left a request without a response or a
// file open. The session then gets no further users, and ends when the others have finished.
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
	s.retired = s.retired || broken || c.isOutdated(s.session) || (s.extra && !g.inBurst())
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

// sweep ends the sessions of an account that have no users and can get none.
func (c *Client) sweep(to account) {
	c.endIdle(to, func(s *session) bool { return !s.takesUsers() || c.isOutdated(s) })
}

// endIdle ends the sessions without users that ends selects.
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

// forgetEmpty removes the group of an account if nothing needs it. The caller holds the lock.
func (c *Client) forgetEmpty(to account) {
	if g := c.groups[to]; len(g.sessions) == 0 && g.callers == 0 {
		delete(c.groups, to)
	}
}

// Close ends the sessions that are idle. Bodies that are open stay open.
func (c *Client) Close() {
	c.mu.Lock()
	accounts := slices.Collect(maps.Keys(c.groups))
	c.mu.Unlock()
	for _, to := range accounts {
		c.endIdle(to, func(*session) bool { return true })
	}
}

// HasSharedSession reports whether a session is open for a location, on a server that is known to keep its files.
// Many small downloads can then start at once, without a login.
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

// lower lowers the limits of an account. The caller holds the lock.
func (c *Client) lower(to account, users, sessions int) {
	now := time.Now()
	maps.DeleteFunc(c.limits, func(_ account, l limits) bool { return !now.Before(l.until) })
	known := c.limitsOf(to)
	known.users = min(known.users, users)
	known.sessions = min(known.sessions, sessions)
	known.until = now.Add(limitMemory)
	c.limits[to] = known
}

// limitUsers lets at most so many users share a session of the account.
func (s *sessionLease) limitUsers(users int) {
	s.client.mu.Lock()
	defer s.client.mu.Unlock()
	s.client.lower(s.conn.account, users, math.MaxInt)
}

// blameSharing halves the users of a session after requests have succeeded that were refused among so
// many users. It does nothing if that number is 0.
func (s *sessionLease) blameSharing(refusedAmong int) {
	if refusedAmong > 0 {
		s.limitUsers(refusedAmong / 2)
	}
}

// stopSharing gives each user a session, for a refusal that can be repeated only by another attempt. It
// returns the error to report.
func (s *sessionLease) stopSharing() error {
	s.limitUsers(1)
	return tooManyUsers()
}

// withLease runs requests in a session, and returns the lease if they succeed. They are repeated if an idle
// session turns out to have ended, or if a session had too many users. A refusal that was met
// beside other users is repeated alone; if they were its cause, fewer users share a session.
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
				return nil, s.stopSharing() // the others have not left in time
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
