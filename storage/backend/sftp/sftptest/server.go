// Package sftptest runs a small SFTP server for tests.
package sftptest

import (
	"crypto/ed25519"
	"errors"
	"io"
	"net"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/pkg/sftp"
	"golang.org/x/crypto/ssh"
	"golang.org/x/crypto/ssh/knownhosts"

	"godwit/internal/faulttest"
)

// User and Password are the credentials that every Server accepts.
const (
	User     = "bob"
	Password = "sesame"
)

// Server is an SFTP server that gives a single user read and write access to a folder.
type Server struct {
	// Addr is host:port.
	Addr string
	// HostKey is the key that the server presents.
	HostKey ssh.PublicKey
	// Logins counts the connections that logged in, and Accepted counts all connections.
	Logins, Accepted atomic.Int32
	// Forwarded counts the connections that the server has opened as a jump host.
	Forwarded atomic.Int32
	// Moved is the total number of bytes sent and received on all connections.
	Moved atomic.Int64
	// CutAfter, if not 0, is the number of bytes after which each connection breaks.
	CutAfter atomic.Int64
	// AskForPassword makes the server accept the password only through keyboard-interactive
	// authentication.
	AskForPassword atomic.Bool
	// NoSync hides the extension fsync@openssh.com from new sessions.
	NoSync atomic.Bool
	// LikeOpenSSH makes new connections send OpenSSH's banner. OpenSSHExtensions makes new sessions announce the
	// extensions that identify OpenSSH's SFTP server.
	LikeOpenSSH, OpenSSHExtensions atomic.Bool
	// LikeProFTPD makes new connections send ProFTPD's banner.
	LikeProFTPD atomic.Bool
	// Software, if not nil, is the software name to send in the banner on new connections.
	Software atomic.Pointer[string]
	// IgnoresCase makes relative paths match existing files regardless of ASCII case.
	IgnoresCase atomic.Bool
	// MaxConnections limits the number of open connections, and MaxHandles limits the number of open files and folders
	// per session. Zero means no limit.
	MaxConnections, MaxHandles atomic.Int32
	// HandleRefusal is the status returned when MaxHandles is exceeded. The default is Failure.
	HandleRefusal atomic.Uint32
	// OneChannel makes the server reject a second session on a connection. If DropsForChannel is also set, it closes
	// the connection instead.
	OneChannel, DropsForChannel atomic.Bool
	// MaxChannels, if nonzero, limits the total number of sessions that can be opened on a connection.
	MaxChannels atomic.Int32
	// AnnouncedBlock is the maximum read and write size reported by the limits@openssh.com extension, or 0.
	AnnouncedBlock atomic.Uint64

	interceptor  atomic.Pointer[Interceptor]
	deleteOnRead atomic.Pointer[DeleteOnRead]

	hits     *faulttest.Counter
	dir      string
	config   *ssh.ServerConfig
	listener net.Listener
	rtt      time.Duration
	mu       sync.Mutex // guards open
	open     map[net.Conn]bool
	served   sync.WaitGroup
}

// New starts a server for dir and stops it when the test ends. If allowed is not nil, that public key may log in. The
// options modify the SSH server configuration.
func New(t testing.TB, dir string, allowed ssh.PublicKey, options ...func(*ssh.ServerConfig)) *Server {
	t.Helper()
	s, err := Start(dir, allowed, options...)
	if err != nil {
		t.Fatal(err)
	}
	s.hits = faulttest.For(t)
	t.Cleanup(s.Close)
	return s
}

// Start is like New, but the caller must call Close.
func Start(dir string, allowed ssh.PublicKey, options ...func(*ssh.ServerConfig)) (*Server, error) {
	s, err := newServer(dir, allowed, options)
	if err != nil {
		return nil, err
	}
	if s.listener, err = net.Listen("tcp", "127.0.0.1:0"); err != nil {
		return nil, err
	}
	s.Addr = s.listener.Addr().String()
	s.served.Go(func() { s.accept(s.listener) })
	return s, nil
}

func newServer(dir string, allowed ssh.PublicKey, options []func(*ssh.ServerConfig)) (*Server, error) {
	_, private, err := ed25519.GenerateKey(nil)
	if err != nil {
		return nil, err
	}
	signer, err := ssh.NewSignerFromKey(private)
	if err != nil {
		return nil, err
	}
	s := &Server{HostKey: signer.PublicKey(), dir: dir, open: map[net.Conn]bool{}}
	s.config = &ssh.ServerConfig{
		PasswordCallback: func(c ssh.ConnMetadata, password []byte) (*ssh.Permissions, error) {
			return s.admit(c, string(password), s.AskForPassword.Load())
		},
		KeyboardInteractiveCallback: func(c ssh.ConnMetadata, ask ssh.KeyboardInteractiveChallenge) (*ssh.Permissions, error) {
			answers, err := ask("", "", []string{"Password: "}, []bool{false})
			if err != nil || len(answers) != 1 {
				return nil, errRefused
			}
			return s.admit(c, answers[0], false)
		},
		PublicKeyCallback: func(_ ssh.ConnMetadata, key ssh.PublicKey) (*ssh.Permissions, error) {
			if allowed == nil || string(key.Marshal()) != string(allowed.Marshal()) {
				return nil, errRefused
			}
			return nil, nil
		},
	}
	s.config.AddHostKey(signer)
	for _, change := range options {
		change(s.config)
	}
	return s, nil
}

// Close ends the server.
func (s *Server) Close() {
	if s.listener != nil {
		_ = s.listener.Close()
	}
	s.Cut()
	s.served.Wait()
}

var errRefused = errors.New("refused")

func (s *Server) admit(c ssh.ConnMetadata, password string, refuse bool) (*ssh.Permissions, error) {
	if refuse || c.User() != User || password != Password {
		return nil, errRefused
	}
	return nil, nil
}

// KnownHost returns a known_hosts line for the server.
func (s *Server) KnownHost() string { return knownhosts.Line([]string{s.Addr}, s.HostKey) + "\n" }

// OpenConnections returns the number of open connections.
func (s *Server) OpenConnections() int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return len(s.open)
}

// Cut breaks all connections.
func (s *Server) Cut() {
	s.mu.Lock()
	defer s.mu.Unlock()
	for c := range s.open {
		_ = c.Close()
	}
}

func (s *Server) accept(l net.Listener) {
	for {
		c, err := l.Accept()
		if err != nil {
			return
		}
		s.handle(c)
	}
}

func (s *Server) handle(c net.Conn) {
	s.Accepted.Add(1)
	s.mu.Lock()
	defer s.mu.Unlock()
	if most := int(s.MaxConnections.Load()); most > 0 && len(s.open) >= most {
		_ = c.Close()
		return
	}
	s.open[c] = true
	s.served.Go(func() {
		s.serve(&countedConn{Conn: c, server: s})
		_ = c.Close()
		s.mu.Lock()
		delete(s.open, c)
		s.mu.Unlock()
	})
}

func (s *Server) serve(c net.Conn) {
	config := *s.config
	if s.LikeOpenSSH.Load() {
		config.ServerVersion = "SSH-2.0-OpenSSH_9.2"
	}
	if s.LikeProFTPD.Load() {
		config.ServerVersion = "SSH-2.0-mod_sftp"
	}
	if name := s.Software.Load(); name != nil {
		config.ServerVersion = "SSH-2.0-" + *name
	}
	conn, channels, requests, err := ssh.NewServerConn(c, &config)
	if err != nil {
		return
	}
	defer conn.Close()
	s.Logins.Add(1)
	s.served.Go(func() { ssh.DiscardRequests(requests) })
	sessions := 0
	for offered := range channels {
		if offered.ChannelType() == "direct-tcpip" {
			s.served.Go(func() { s.forward(offered) })
			continue
		}
		sessions++
		if most := int(s.MaxChannels.Load()); most > 0 && sessions > most {
			_ = offered.Reject(ssh.ConnectionFailed, "too many channels")
			continue
		}
		if sessions > 1 && s.OneChannel.Load() {
			if s.DropsForChannel.Load() {
				return
			}
			_ = offered.Reject(ssh.ResourceShortage, "one channel only")
			continue
		}
		channel, requests, err := offered.Accept()
		if err != nil {
			return
		}
		s.served.Go(func() { s.session(channel, requests) })
	}
}

// forward acts as a jump host, for servers on 127.0.0.1 only.
func (s *Server) forward(offered ssh.NewChannel) {
	var to struct {
		Host string
		Port uint32
		Rest []byte `ssh:"rest"`
	}
	if ssh.Unmarshal(offered.ExtraData(), &to) != nil || to.Host != "127.0.0.1" {
		_ = offered.Reject(ssh.Prohibited, "only 127.0.0.1")
		return
	}
	far, err := net.Dial("tcp", net.JoinHostPort(to.Host, strconv.Itoa(int(to.Port))))
	if err != nil {
		_ = offered.Reject(ssh.ConnectionFailed, "no connection")
		return
	}
	defer far.Close()
	channel, requests, err := offered.Accept()
	if err != nil {
		return
	}
	s.Forwarded.Add(1)
	s.served.Go(func() { ssh.DiscardRequests(requests) })
	s.served.Go(func() {
		_, _ = io.Copy(channel, far)
		_ = channel.Close()
	})
	_, _ = io.Copy(far, channel)
}

func (s *Server) session(channel ssh.Channel, requests <-chan *ssh.Request) {
	defer channel.Close()
	for r := range requests {
		isSFTP := r.Type == "subsystem" && string(r.Payload[4:]) == "sftp"
		if err := r.Reply(isSFTP, nil); err != nil || !isSFTP {
			continue
		}
		near, far := net.Pipe()
		server, err := sftp.NewServer(far, sftp.WithServerWorkingDirectory(s.dir))
		if err != nil {
			return
		}
		s.served.Go(func() {
			_ = server.Serve() // until the client has gone
			_ = far.Close()
		})
		s.served.Go(func() {
			s.relay(channel, near)
			_ = near.Close()
			_ = channel.Close()
		})
	}
}

// countedConn is a connection that breaks after Server.CutAfter bytes.
type countedConn struct {
	net.Conn
	server *Server
	moved  atomic.Int64
}

// Read implements net.Conn.
func (c *countedConn) Read(p []byte) (int, error) {
	n, err := c.Conn.Read(p)
	if c.full(n) {
		return 0, io.ErrClosedPipe
	}
	return n, err
}

// Write implements net.Conn.
func (c *countedConn) Write(p []byte) (int, error) {
	if c.full(len(p)) {
		return 0, io.ErrClosedPipe
	}
	return c.Conn.Write(p)
}

// full adds n bytes to the count, and breaks the connection if the count exceeds the limit.
func (c *countedConn) full(n int) bool {
	c.server.Moved.Add(int64(n))
	most := c.server.CutAfter.Load()
	if most == 0 || c.moved.Add(int64(n)) <= most {
		return false
	}
	_ = c.Conn.Close()
	return true
}
