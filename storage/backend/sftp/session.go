package sftp

import (
	"bytes"
	"context"
	"errors"
	"io"
	"net"
	"slices"
	"sync"
	"time"

	"github.com/pkg/sftp"
	"golang.org/x/crypto/ssh"

	"godwit/panics"
	"godwit/transfer/errcode"
)

const (
	// maxSessions share a connection: each has a window of its own, and costs less to
	// begin than a connection. More would only share the window of TCP.
	maxSessions = 2
	// maxLogins is how many connections to a server are made at a time: many servers
	// drop some when more than ten are not logged in yet.
	maxLogins = 3
	// maxIdle is how many sessions are kept for an account.
	maxIdle = 16
	// window is how many bytes may be on their way in a channel. Every server moves
	// smallBlock in one message; OpenSSH moves largeBlock, which costs less.
	window     = 2 << 20
	smallBlock = 32 << 10
	largeBlock = 128 << 10
)

// link is a connection to a server.
type link struct {
	account account
	client  *connection
	// sessions are those open or being opened. Full: there can be no more.
	sessions int
	full     bool
}

// session reads one file at a time.
type session struct {
	link    *link
	channel *ssh.Session
	sftp    *sftp.Client
	// requests is where sftp writes.
	requests *sequencer
	// openSSH: the server is known to be that of OpenSSH.
	openSSH bool
	// block is how many bytes are moved in one message; buffers are of that size.
	block   int
	buffers sync.Pool
	// idle ends it when nobody takes it.
	idle *time.Timer
}

// isOpenSSH reports whether a server is OpenSSH 8.6 or later with its own SFTP server. Other servers
// offer some of its extensions, and sshd can run another program for SFTP.
func isOpenSSH(conn *connection, s *sftp.Client) bool {
	_, limits := s.HasExtension("limits@openssh.com")
	_, lsetstat := s.HasExtension("lsetstat@openssh.com")
	return limits && lsetstat && bytes.HasPrefix(conn.ServerVersion(), []byte("SSH-2.0-OpenSSH_"))
}

// syncs reports whether the server offers to write a file to its disk.
func (s *session) syncs() bool {
	_, can := s.sftp.HasExtension("fsync@openssh.com")
	return can
}

// depth is how many requests fill the window, with some more that wait for room in it.
func (s *session) depth() int { return window/s.block + 2 }

// session returns one that was kept, which may have ended meanwhile, or begins one.
func (c *Client) session(ctx context.Context, to account) (s *session, kept bool, err error) {
	if s, kept := c.reuse(ctx, to); s != nil {
		return s, kept, nil
	}
	// Few connections are made at a time: they have room for others who wait for theirs.
	turn := c.turn(net.JoinHostPort(to.host, to.port))
	select {
	case turn <- struct{}{}:
		defer func() { <-turn }()
	case <-ctx.Done():
		return nil, false, ctx.Err()
	}
	if s, kept := c.reuse(ctx, to); s != nil {
		return s, kept, nil
	}
	client, err := c.connect(ctx, to)
	if err != nil {
		return nil, false, err
	}
	l := &link{account: to, client: client, sessions: 1}
	c.mu.Lock()
	c.links[to] = append(c.links[to], l)
	c.mu.Unlock()
	s, err = c.begin(ctx, l)
	return s, false, err
}

func (c *Client) turn(address string) chan struct{} {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.turns[address] == nil {
		c.turns[address] = make(chan struct{}, maxLogins)
	}
	return c.turns[address]
}

// reuse returns a session on a connection that there is, nil where there is no room.
func (c *Client) reuse(ctx context.Context, to account) (s *session, kept bool) {
	c.mu.Lock()
	if n := len(c.idle[to]); n > 0 {
		s := c.idle[to][n-1]
		c.forget(s)
		c.mu.Unlock()
		return s, true
	}
	i := slices.IndexFunc(c.links[to], func(l *link) bool { return !l.full && l.sessions < maxSessions })
	if i < 0 {
		c.mu.Unlock()
		return nil, false
	}
	l := c.links[to][i]
	l.sessions++
	c.mu.Unlock()
	s, err := c.begin(ctx, l)
	if err != nil {
		return nil, false
	}
	return s, false
}

// begin begins a session for which the connection has counted one already.
func (c *Client) begin(ctx context.Context, l *link) (*session, error) {
	s := &session{link: l, block: smallBlock}
	s.buffers.New = func() any {
		b := make([]byte, s.block)
		return &b
	}
	err := within(ctx, func() (err error) {
		if s.channel, err = l.client.NewSession(); err != nil {
			return err
		}
		requests, err := s.channel.StdinPipe()
		if err != nil {
			return err
		}
		answers, err := s.channel.StdoutPipe()
		if err != nil {
			return err
		}
		if err := s.channel.RequestSubsystem("sftp"); err != nil {
			return &errcode.Error{Code: errcode.StatusRetry, Message: "the server lets the user in, but offers no SFTP"}
		}
		s.requests = newSequencer(requests)
		if s.sftp, err = sftp.NewClientPipe(answers, s.requests); ctx.Err() != nil {
			_ = s.channel.Close() // nobody waits for it any more
		}
		if err != nil {
			return err
		}
		if s.openSSH = isOpenSSH(l.client, s.sftp); s.openSSH {
			s.block = largeBlock
		}
		return sftp.MaxPacketUnchecked(s.block)(s.sftp)
	})
	if err != nil {
		c.leave(l, true)
		return nil, err
	}
	return s, nil
}

// within waits for something that knows no context; what it does then has no effect.
func within(ctx context.Context, do func() error) error {
	select {
	case err := <-panics.Start(ctx, do):
		return err
	case <-ctx.Done():
		return ctx.Err()
	}
}

// isLost tells that a session has ended with its connection. Where that is noticed by a request
// that cannot be sent, the library passes on the error of the connection.
func isLost(err error) bool {
	var broken *net.OpError
	return errors.Is(err, sftp.ErrSSHFxConnectionLost) || errors.Is(err, io.EOF) || errors.As(err, &broken)
}

// leave ends a session's part in its connection, which ends with the last one.
func (c *Client) leave(l *link, full bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	l.sessions--
	l.full = l.full || full
	if l.sessions > 0 {
		return
	}
	// Nothing is to be written any more, so that no failure matters.
	_ = l.client.Close()
	c.links[l.account] = slices.DeleteFunc(c.links[l.account], func(other *link) bool { return other == l })
	if len(c.links[l.account]) == 0 {
		delete(c.links, l.account)
	}
}

// end ends a session. Whoever still waits for it is answered when the server has seen
// that, or when the connection ends.
func (c *Client) end(s *session) {
	_ = s.channel.Close()
	c.leave(s.link, false)
}

// give keeps a session for the next file.
func (c *Client) give(s *session) {
	c.mu.Lock()
	to := s.link.account
	keep := len(c.idle[to]) < maxIdle
	if keep {
		s.idle = time.AfterFunc(c.transport.Config().IdleTimeout, panics.Guard(context.Background(), func() { c.expire(s) }))
		c.idle[to] = append(c.idle[to], s)
	}
	c.mu.Unlock()
	if !keep {
		c.end(s)
	}
}

// expire ends a session that nobody has taken.
func (c *Client) expire(s *session) {
	c.mu.Lock()
	kept := c.forget(s)
	c.mu.Unlock()
	if kept {
		c.end(s)
	}
}

// forget takes a session from those that are kept, and tells whether it was there. The
// caller holds the lock.
func (c *Client) forget(s *session) bool {
	s.idle.Stop()
	to := s.link.account
	i := slices.Index(c.idle[to], s)
	if i < 0 {
		return false
	}
	if c.idle[to] = slices.Delete(c.idle[to], i, i+1); len(c.idle[to]) == 0 {
		delete(c.idle, to)
	}
	return true
}

// Close ends the sessions that are idle. Bodies that are open stay open.
func (c *Client) Close() {
	c.mu.Lock()
	var idle []*session
	for _, kept := range c.idle {
		idle = append(idle, kept...)
	}
	c.mu.Unlock()
	for _, s := range idle {
		c.expire(s)
	}
}
