package sftp

import (
	"bufio"
	"context"
	"errors"
	"io"
	"math"
	"slices"
	"sync/atomic"
	"time"

	"golang.org/x/crypto/ssh"

	"godwit/internal/hostgate"
	"godwit/internal/panics"
	"godwit/transfer/errcode"
)

const (
	// maxSessions is the number of sessions per connection. Each session has its own SSH flow control window and is
	// cheaper to open than a connection. More would not help, because they all share one TCP window.
	maxSessions = 2
	// maxLogins limits concurrent connection attempts per server. Many servers drop connections when more than ten are
	// still unauthenticated.
	maxLogins = 3
	// window is how many bytes may be in flight in a channel. smallBlock is the message size that
	// every server should support. largeBlock is a more efficient size that OpenSSH supports.
	window     = 2 << 20
	smallBlock = 32 << 10
	largeBlock = 128 << 10
	// cautiousBlock is the block size for servers that limit packets to 16 or 32 KiB, including the header.
	cautiousBlock = 15 << 10
)

// errNoChannel indicates that the session must be opened on another connection.
var errNoChannel = errors.New("server allows no more channels on this connection")

// sharedConn is a connection to a server that sessions share.
type sharedConn struct {
	account account
	// client is valid once ready is closed. It is nil if the login failed.
	client *connection
	ready  chan struct{}
	// counted is the connection's registration with the host limiter, which may close the connection while all its
	// sessions are idle. It is valid once ready is closed.
	counted *hostgate.Conn
	// loginTime is how long it took to connect and log in.
	loginTime time.Duration
	// writing prevents the requests of different channels from being interleaved, which some servers cannot handle; see
	// [wholeWriter]. It is not used if the server is OpenSSH's sshd.
	writing chan struct{}
	// sessions counts the sessions that are open or being opened. full means that no more can be
	// opened.
	sessions int
	full     bool
	// channels is the total number of channels requested on this connection.
	channels atomic.Int32
}

// writerFor returns the request writer for one of the connection's channels.
func (conn *sharedConn) writerFor(channel io.Writer, sshd bool) *bufio.Writer {
	if sshd {
		return bufio.NewWriterSize(channel, smallBlock)
	}
	return bufio.NewWriterSize(wholeWriter{channel, conn.writing}, 1) // a 1-byte buffer makes each request a single Write
}

// wholeWriter serializes writes across a connection's channels. A request may span several SSH messages, and ProFTPD
// reassembles them in one buffer for all channels, so it would mix up interleaved requests. ProFTPD cannot be detected
// reliably, because its banner is configurable.
type wholeWriter struct {
	channel io.Writer
	writing chan struct{}
}

// Write implements io.Writer.
func (w wholeWriter) Write(p []byte) (int, error) {
	w.writing <- struct{}{}
	defer func() { <-w.writing }()
	return w.channel.Write(p)
}

// session is an SFTP channel on a connection.
type session struct {
	*mux
	serverKind
	conn       *sharedConn
	channel    *ssh.Session
	extensions map[string]bool
	// limits is the request for the server's limits, or nil.
	limits *call
	// fallback is the host's fallback level at the time the session was opened.
	fallback fallbackLevel
	// dismissed is the most recent CLOSE request that was sent without waiting for its response, or nil.
	dismissed atomic.Pointer[call]

	// The remaining fields are modified only while holding the pool's lock.

	// users is the number of active leases.
	users atomic.Int32
	// exclusive is true if the session accepts no new operations until its exclusive lease is released. retired is true
	// if it will never accept any again.
	exclusive, retired bool
	// extra is true if this session was opened in excess of maxSessions during a burst of small files. It is closed
	// when the burst ends.
	extra bool
	// repeating is true while the session has a useRepeat lease, and so counts as full.
	repeating bool
	// idle is the timer that closes the session unless it is reused in time. idleAt is the response count at the time
	// it was last reused.
	idle   *time.Timer
	idleAt uint64
}

// syncs reports whether the server supports syncing a file to disk.
func (s *session) syncs() bool { return s.extensions[extensionSync] }

// depth returns how many requests to keep pending per file: enough to fill the window, plus a few queued behind them.
func (s *session) depth() int { return min(s.blocksIn(window), s.maxSent) + 2 }

// blocksIn returns the number of requests needed to transfer size bytes. The result is capped for servers that allow
// only tiny blocks.
func (s *session) blocksIn(size int) int { return size / max(s.blockSize(), cautiousBlock) }

// openSession returns a lease in a new session, or in an existing one that became idle in the meantime.
func (c *Client) openSession(ctx context.Context, r leaseRequest) (*sessionLease, error) {
	permits := c.permits(r.to.server())
	hasPermit := false
	defer func() {
		if hasPermit {
			<-permits
		}
	}()
	for ctx.Err() == nil {
		s, conn, isNew := c.findCapacity(r.to, r.use, hasPermit)
		switch {
		case s != nil:
			return s, nil
		case isNew:
			if err := c.logIn(ctx, conn, r.pass); err != nil {
				return nil, err
			}
			if s, err := c.begin(ctx, conn, r); !errors.Is(err, errNoChannel) {
				return s, err
			}
			continue
		case conn != nil:
			if s, err := c.begin(ctx, conn, r); err == nil {
				return s, nil
			}
			continue // the connection is now full
		}
		// Limit how many connections are opened at a time.
		select {
		case permits <- struct{}{}:
			hasPermit = true
		case <-ctx.Done():
		}
	}
	return nil, ctx.Err()
}

func (c *Client) permits(address serverName) chan struct{} {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.loginPermits[address] == nil {
		c.loginPermits[address] = make(chan struct{}, maxLogins)
	}
	return c.loginPermits[address]
}

// findCapacity returns a lease in an idle session or, failing that, reserves a session on a connection and returns that
// connection, which may still be logging in. If no connection has capacity and mayAdd is set, it adds a new one, and
// the caller must log in.
func (c *Client) findCapacity(to account, u use, mayAdd bool) (s *sessionLease, conn *sharedConn, isNew bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if idle := c.groups[to].leastUsed(); idle != nil && idle.users.Load() == 0 {
		return c.join(idle, u), nil, false
	}
	for _, conn := range c.conns[to] {
		if !conn.full && conn.sessions < c.groups[to].sessionsPerConnection() && c.fallbackOf(to) < oneChannel {
			conn.sessions++
			return nil, conn, false
		}
	}
	if !mayAdd {
		return nil, nil, false
	}
	conn = &sharedConn{account: to, ready: make(chan struct{}), writing: make(chan struct{}, 1), sessions: 1}
	c.conns[to] = append(c.conns[to], conn)
	return nil, conn, true
}

// logIn opens a new connection.
func (c *Client) logIn(ctx context.Context, conn *sharedConn, pass *hostgate.Pass) error {
	defer close(conn.ready)
	conn.counted = pass.NewConn()
	began := time.Now()
	err := panics.Call(ctx, func() (err error) {
		conn.client, err = c.connect(ctx, conn.account)
		conn.loginTime = time.Since(began)
		return err
	})
	if err != nil {
		c.leave(conn, true)
		return err
	}
	conn.counted.Opened(conn.client.socket)
	return nil
}

// begin opens a new session on conn and returns a lease for it. The caller must already have counted the session in
// conn.sessions.
func (c *Client) begin(ctx context.Context, conn *sharedConn, r leaseRequest) (*sessionLease, error) {
	s := &session{conn: conn}
	opened := panics.Start(ctx, func() error { return c.openChannel(ctx, s, r.pass) })
	var err error
	select {
	case err = <-opened:
	case <-ctx.Done():
		err = ctx.Err()
		panics.Go(ctx, func() { // exits at the latest when the connection closes
			if <-opened == nil {
				s.close()
			}
		})
	}
	if err != nil {
		c.leave(conn, true)
		return nil, err
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	g := c.groups[conn.account]
	s.extra = g.count(func(other *session) bool { return other.conn == conn && !other.extra }) >= maxSessions
	g.sessions = append(g.sessions, s)
	return c.join(s, r.use), nil
}

// openChannel waits for the connection's login and opens a session on it. If the server rejects the channel, it adjusts
// the host's fallback level. Some servers reject a second channel by closing the connection.
func (c *Client) openChannel(ctx context.Context, s *session, pass *hostgate.Pass) error {
	conn := s.conn
	<-conn.ready
	if conn.client == nil || !pass.Use(conn.counted) {
		return errLost
	}
	c.mu.Lock()
	s.fallback = c.fallbackOf(conn.account)
	wasLost := c.hasLostSession(conn)
	crowded := conn.sessions > maxSessions
	c.mu.Unlock()
	if conn.channels.Add(1) > 1 && s.fallback >= oneChannel {
		return errNoChannel
	}
	err := s.open(ctx)
	if err == nil || wasLost || ctx.Err() != nil || errcode.Has(err, errcode.Protocol) {
		return err
	}
	refusal, refused := errors.AsType[*ssh.OpenChannelError](err)
	if refused && crowded { // the server may still allow maxSessions
		return errNoChannel
	}
	if conn.channels.Load() > 1 && s.fallback < oneChannel {
		c.raiseFallback(conn.account, oneChannel)
		reportRefusal(ctx)
		return errNoChannel
	}
	if refused {
		reportRefusal(ctx)
		return errcode.Errorf(errcode.StatusRetry, "authenticated, but the server rejected the session (%.200q); "+
			"if this persists, ask the server's operator about this user's session limit", refusal.Message)
	}
	return err
}

// hasLostSession reports whether any of conn's sessions is dead, which suggests that the connection is too. The caller
// must hold the lock.
func (c *Client) hasLostSession(conn *sharedConn) bool {
	g := c.groups[conn.account]
	return g != nil && slices.ContainsFunc(g.sessions, func(s *session) bool {
		_, alive := s.state()
		return s.conn == conn && !alive
	})
}

// open opens the channel and starts the SFTP subsystem.
func (s *session) open(ctx context.Context) (err error) {
	if s.channel, err = s.conn.client.NewSession(); err != nil {
		return err
	}
	defer func() {
		if err != nil {
			_ = s.channel.Close() // nothing was written
		}
	}()
	input, err := s.channel.StdinPipe()
	if err != nil {
		return err
	}
	requests := s.conn.writerFor(input, s.conn.isSSHD())
	output, err := s.channel.StdoutPipe()
	if err != nil {
		return err
	}
	if err := s.channel.RequestSubsystem("sftp"); err != nil {
		return &errcode.Error{Code: errcode.StatusRetry, Message: "authenticated, but SFTP is unavailable"}
	}
	responses := bufio.NewReader(output)
	if s.extensions, err = handshake(requests, responses); err != nil {
		return err
	}
	s.serverKind = s.identify()
	block, maxSent := s.fallback.pace()
	if s.ordered {
		block = smallBlock
		maxSent = math.MaxInt
	}
	if s.openSSH {
		block = largeBlock
	}
	s.mux = newMux(requests, responses, block, maxSent)
	return s.askLimits(ctx)
}

// close closes the channel. The server closes any files that are still open.
func (s *session) close() {
	s.fail(errLost)
	select {
	case s.conn.writing <- struct{}{}: // don't leave a partial request on the connection
		defer func() { <-s.conn.writing }()
	case <-time.After(drainTimeout):
	}
	_ = s.channel.Close() // no one is waiting for a response
}

// leave decrements the connection's session count, and closes the connection when it reaches zero.
func (c *Client) leave(conn *sharedConn, full bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	conn.sessions--
	conn.full = conn.full || full
	if conn.sessions > 0 {
		return
	}
	// Ignore the error from Close, since there is nothing left to write.
	_ = conn.client.Close()
	conn.counted.Closed()
	if g := c.groups[conn.account]; g != nil {
		g.disconnected = time.Now()
	}
	c.conns[conn.account] = slices.DeleteFunc(c.conns[conn.account], func(other *sharedConn) bool { return other == conn })
	if len(c.conns[conn.account]) == 0 {
		delete(c.conns, conn.account)
	}
}
