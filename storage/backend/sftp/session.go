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
	// maxSessions is how many sessions share a connection. Each session has its own window and is
	// cheaper to open than a connection. More sessions would only share the TCP window.
	maxSessions = 2
	// maxLogins is how many connections to a server are opened at a time. Many servers drop
	// connections when more than ten have not logged in yet.
	maxLogins = 3
	// window is how many bytes may be in flight in a channel. smallBlock is the message size that
	// every server should support. largeBlock is a more efficient size that OpenSSH supports.
	window     = 2 << 20
	smallBlock = 32 << 10
	largeBlock = 128 << 10
	// cautiousBlock is for servers whose packets may have only 16 or 32 KiB, including the header.
	cautiousBlock = 15 << 10
)

// errNoChannel means that a session needs another connection.
var errNoChannel = errors.New("server allows no more channels on this connection")

// sharedConn is a connection to a server that sessions share.
type sharedConn struct {
	account account
	// client is valid once ready is closed, and nil if the login has failed.
	client *connection
	ready  chan struct{}
	// counted is valid then too. It lets the gate of the host close the connection while no session has a user.
	counted *hostgate.Conn
	// loginTime is how long it took until then.
	loginTime time.Duration
	// writing is held while a request is written, unless the server is sshd; see [wholeWriter].
	writing chan struct{}
	// sessions counts the sessions that are open or being opened. full means that no more can be
	// opened.
	sessions int
	full     bool
	// channels counts the channels that were ever requested.
	channels atomic.Int32
}

// writerFor returns the writer for the requests of one of the connection's channels.
func (conn *sharedConn) writerFor(channel io.Writer, sshd bool) *bufio.Writer {
	if sshd {
		return bufio.NewWriterSize(channel, smallBlock)
	}
	return bufio.NewWriterSize(wholeWriter{channel, conn.writing}, 1) // no request fits, so each is one Write
}

// wholeWriter keeps the channels of a connection from writing at the same time. A request may need
// several SSH messages. ProFTPD, whose banner can be changed, collects them in one buffer for all
// channels, and would take the request of one channel for the content of another.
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

// session is an SFTP channel of a connection.
type session struct {
	*mux
	serverKind
	conn       *sharedConn
	channel    *ssh.Session
	extensions map[string]bool
	// limits is the request for the limits of the server, or nil.
	limits *call
	// fallback is that of the host when the session was opened.
	fallback fallbackLevel
	// dismissed is the last CLOSE whose response was not awaited, or nil.
	dismissed atomic.Pointer[call]

	// The remaining fields are changed under the lock of the pool.

	// users counts the leases.
	users atomic.Int32
	// exclusive means that the session takes no further users until one of its leases is given up, and
	// retired that it never does.
	exclusive, retired bool
	// extra means that the connection has more than maxSessions with this one, which ends after its burst.
	extra bool
	// repeating means that the session counts as full, because it has a user with useRepeat.
	repeating bool
	// idle ends the session unless it is reused in time. idleAt is the number of responses when it was
	// last reused.
	idle   *time.Timer
	idleAt uint64
}

// syncs reports whether the server supports syncing a file to disk.
func (s *session) syncs() bool { return s.extensions[extensionSync] }

// depth returns how many requests for one file to keep pending: those that fill the window, and a few that wait
// for space in it.
func (s *session) depth() int { return min(s.blocksIn(window), s.maxSent) + 2 }

// blocksIn returns how many requests move so many bytes, or fewer if the server allows only tiny blocks.
func (s *session) blocksIn(size int) int { return size / max(s.blockSize(), cautiousBlock) }

// openSession returns a lease in a new session, or in one that has become idle meanwhile.
func (c *Client) openSession(ctx context.Context, to account, u use) (*sessionLease, error) {
	permits := c.permits(to.server())
	hasPermit := false
	defer func() {
		if hasPermit {
			<-permits
		}
	}()
	for ctx.Err() == nil {
		s, conn, isNew := c.findCapacity(to, u, hasPermit)
		switch {
		case s != nil:
			return s, nil
		case isNew:
			if err := c.logIn(ctx, conn); err != nil {
				return nil, err
			}
			if s, err := c.begin(ctx, conn, u); !errors.Is(err, errNoChannel) {
				return s, err
			}
			continue
		case conn != nil:
			if s, err := c.begin(ctx, conn, u); err == nil {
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

// findCapacity returns a lease in an idle session, or else a connection whose count includes another
// session. The login of that connection may be under way. If none has room and mayAdd is set, findCapacity
// adds one, for which the caller logs in.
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
func (c *Client) logIn(ctx context.Context, conn *sharedConn) error {
	defer close(conn.ready)
	conn.counted = passOf(ctx).NewConn()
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

// begin opens a session that is already included in the connection's count.
func (c *Client) begin(ctx context.Context, conn *sharedConn, u use) (*sessionLease, error) {
	s := &session{conn: conn}
	opened := panics.Start(ctx, func() error { return c.openChannel(ctx, s) })
	var err error
	select {
	case err = <-opened:
	case <-ctx.Done():
		err = ctx.Err()
		panics.Go(ctx, func() { // it ends with the connection at the latest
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
	return c.join(s, u), nil
}

// openChannel opens a session after the login of its connection, and learns from a refusal. Some servers refuse
// a second channel by ending the connection.
func (c *Client) openChannel(ctx context.Context, s *session) error {
	conn := s.conn
	<-conn.ready
	if conn.client == nil || !passOf(ctx).Use(conn.counted) {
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
	if refused && crowded { // the server may still allow the usual number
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

// hasLostSession reports whether a session of a connection has ended, and so perhaps the connection. The caller
// holds the lock.
func (c *Client) hasLostSession(conn *sharedConn) bool {
	g := c.groups[conn.account]
	return g != nil && slices.ContainsFunc(g.sessions, func(s *session) bool {
		_, alive := s.state()
		return s.conn == conn && !alive
	})
}

// open opens the channel, and starts SFTP in it.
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

// close ends the channel. The server closes the files that are still open.
func (s *session) close() {
	s.fail(errLost)
	select {
	case s.conn.writing <- struct{}{}: // no part of a request is left behind
		defer func() { <-s.conn.writing }()
	case <-time.After(drainTimeout):
	}
	_ = s.channel.Close() // nobody waits for a response
}

// leave removes a session from its connection's count, and closes the connection after the last
// session.
func (c *Client) leave(conn *sharedConn, full bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	conn.sessions--
	conn.full = conn.full || full
	if conn.sessions > 0 {
		return
	}
	// Nothing more will be written, so a failure does not matter.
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
