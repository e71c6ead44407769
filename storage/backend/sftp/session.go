package sftp

import (
	"bytes"
	"context"
	"errors"
	"io"
	"io/fs"
	"net"
	"slices"
	"sync"
	"time"

	"github.com/pkg/sftp"
	"golang.org/x/crypto/ssh"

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
	// maxIdle is how many sessions are kept for an account.
	maxIdle = 16
	// window is how many bytes may be in flight in a channel. smallBlock is the message size that
	// every server supports. largeBlock is a more efficient size that OpenSSH supports.
	window     = 2 << 20
	smallBlock = 32 << 10
	largeBlock = 128 << 10
)

// link is a connection to a server.
type link struct {
	account account
	client  *connection
	// sessions counts the sessions that are open or being opened. full means that no more can be
	// opened.
	sessions int
	full     bool
}

// session reads one file at a time.
type session struct {
	link    *link
	channel *ssh.Session
	sftp    *sftp.Client
	// requests is the writer to which the sftp client sends its requests.
	requests *sequencer
	// openSSH is set if the server is known to be OpenSSH's SFTP server.
	openSSH bool
	// block is how many bytes are moved in one message; buffers are of that size.
	block   int
	buffers sync.Pool
	// idle ends the session unless it is reused in time.
	idle *time.Timer
}

// isOpenSSH reports whether a server is OpenSSH 8.6 or later with its own SFTP server. Other servers
// offer some of its extensions, and sshd can run another program for SFTP.
func isOpenSSH(conn *connection, s *sftp.Client) bool {
	_, limits := s.HasExtension("limits@openssh.com")
	_, lsetstat := s.HasExtension("lsetstat@openssh.com")
	return limits && lsetstat && bytes.HasPrefix(conn.ServerVersion(), []byte("SSH-2.0-OpenSSH_"))
}

// syncs reports whether the server supports syncing a file to disk.
func (s *session) syncs() bool {
	_, can := s.sftp.HasExtension("fsync@openssh.com")
	return can
}

// depth returns how many requests to keep pending: enough to fill the window, plus a few that wait
// for space in it.
func (s *session) depth() int { return window/s.block + 2 }

// session returns an idle session, which may have ended in the meantime, or opens a new one.
func (c *Client) session(ctx context.Context, to account) (s *session, kept bool, err error) {
	if s, kept := c.reuse(ctx, to); s != nil {
		return s, kept, nil
	}
	// Limit how many connections are opened at a time. A new connection has room for more than one
	// session, so waiting callers may be able to use it instead of opening their own.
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

// reuse returns a session on an existing connection, or nil if no connection has capacity.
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

// begin opens a session that is already included in the connection's count.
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
		s.sftp, err = sftp.NewClientPipe(answers, s.requests)
		if ctx.Err() != nil {
			_ = s.channel.Close() // nobody waits for it any more
		}
		if err != nil {
			return err
		}
		s.openSSH = isOpenSSH(l.client, s.sftp)
		if s.openSSH {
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

// within calls do, which takes no context, and waits until it returns or ctx ends. If ctx ends
// first, the result of do is ignored.
func within(ctx context.Context, do func() error) error {
	select {
	case err := <-panics.Start(ctx, do):
		return err
	case <-ctx.Done():
		return ctx.Err()
	}
}

// isLost reports whether a session has ended because its connection was lost. If a request cannot
// be sent, the library returns the connection's error.
func isLost(err error) bool {
	var broken *net.OpError
	return errors.Is(err, sftp.ErrSSHFxConnectionLost) || errors.Is(err, io.EOF) || errors.As(err, &broken)
}

// leave removes a session from its connection's count, and closes the connection after the last
// session.
func (c *Client) leave(l *link, full bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	l.sessions--
	l.full = l.full || full
	if l.sessions > 0 {
		return
	}
	// Nothing more will be written, so a failure does not matter.
	_ = l.client.Close()
	c.links[l.account] = slices.DeleteFunc(c.links[l.account], func(other *link) bool { return other == l })
	if len(c.links[l.account]) == 0 {
		delete(c.links, l.account)
	}
}

// end closes a session. Pending calls return when the server has seen the close, or when the
// connection ends.
func (c *Client) end(s *session) {
	_ = s.channel.Close()
	c.leave(s.link, false)
}

// give adds a session to the idle list, to be reused for the next file.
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

// expire ends a session that was not reused in time.
func (c *Client) expire(s *session) {
	c.mu.Lock()
	kept := c.forget(s)
	c.mu.Unlock()
	if kept {
		c.end(s)
	}
}

// forget removes a session from the idle list, and reports whether it was there. The caller holds
// the lock.
func (c *Client) forget(s *session) bool {
	s.idle.Stop()
	to := s.link.account
	i := slices.Index(c.idle[to], s)
	if i < 0 {
		return false
	}
	c.idle[to] = slices.Delete(c.idle[to], i, i+1)
	if len(c.idle[to]) == 0 {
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

// isRefusal reports whether the server has responded to a request with an error status.
func isRefusal(err error) bool {
	if _, own := errors.AsType[*errcode.Error](err); own {
		return false
	}
	_, status := errors.AsType[*sftp.StatusError](err)
	return status || errors.Is(err, fs.ErrPermission) || errors.Is(err, fs.ErrNotExist)
}

// optional filters the error of a request that the server is allowed to refuse. It returns nil for
// a refusal, and any other error unchanged.
func optional(err error) error {
	if isRefusal(err) {
		return nil
	}
	return err
}
