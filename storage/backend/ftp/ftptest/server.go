// Package ftptest runs a small FTP server for tests.
package ftptest

import (
	"cmp"
	"fmt"
	"io"
	"net"
	"net/textproto"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"godwit/internal/faulttest"
)

// User and Password are the credentials that every Server accepts.
const (
	User     = "bob"
	Password = "sesame"
)

// Server is an FTP server that serves a folder to a single user. The test fails if a Refuse, Sending or
// [Server.Rewrite] hook is installed but never takes effect.
type Server struct {
	// Addr is host:port.
	Addr string
	// Accepted counts control connections.
	Accepted atomic.Int32
	// Listing must be set before the server is used.
	Listing Listing
	// Moved is the total number of file bytes sent to clients.
	Moved atomic.Int64
	// NoRest makes the server reject REST as unknown. PasvHost, if not "", is the comma-separated
	// address that the server announces for data connections. Set both before the server is used.
	NoRest   bool
	PasvHost string
	// Modes enables STAT and SITE CHMOD, and makes new files readable by everyone. Set it before the server is used.
	Modes bool
	// Stored is the total number of file bytes received from clients.
	Stored atomic.Int64
	// Refuse, if not nil, returns an error reply for a command, or "" to let the command run. It must be set before the
	// server is used.
	Refuse func(command, argument string) string
	// Sending, if not nil, wraps the data connection on which a file is sent. Set it before the
	// server is used.
	Sending func(name string, data io.Writer) io.Writer

	rewrite  atomic.Pointer[func(reply string) string]
	hits     *faulttest.Counter
	dir      string
	listen   func(addr string) (net.Listener, error)
	listener net.Listener
	mu       sync.Mutex // guards open
	open     map[net.Conn]bool
	served   sync.WaitGroup
}

// New starts a server for the given folder and stops it when the test ends.
func New(t testing.TB, dir string) *Server {
	t.Helper()
	return NewOn(t, dir, func(addr string) (net.Listener, error) { return net.Listen("tcp", addr) })
}

// NewOn is like New, but uses the given listen function, which allows running on a simulated network.
func NewOn(t testing.TB, dir string, listen func(addr string) (net.Listener, error)) *Server {
	t.Helper()
	listener, err := listen("127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	s := &Server{Addr: listener.Addr().String(), dir: dir, listen: listen, listener: listener, open: map[net.Conn]bool{}}
	s.hits = faulttest.ExpectField(t, &s.Refuse)
	faulttest.ExpectField(t, &s.Sending)
	s.served.Go(s.accept)
	t.Cleanup(func() {
		_ = listener.Close()
		s.Cut()
		s.served.Wait()
	})
	return s
}

// Rewrite installs a function that can modify each reply, including the greeting, before it is sent.
func (s *Server) Rewrite(change func(reply string) string) {
	s.hits.Expect(change)
	s.rewrite.Store(&change)
}

// Cut closes all control connections.
func (s *Server) Cut() {
	s.mu.Lock()
	defer s.mu.Unlock()
	for c := range s.open {
		_ = c.Close()
	}
}

func (s *Server) accept() {
	for {
		c, err := s.listener.Accept()
		if err != nil {
			return
		}
		s.Accepted.Add(1)
		s.mu.Lock()
		s.open[c] = true
		s.mu.Unlock()
		s.served.Go(func() {
			v := &visit{server: s, text: textproto.NewConn(c)}
			v.serve()
			_ = c.Close()
			s.mu.Lock()
			delete(s.open, c)
			s.mu.Unlock()
		})
	}
}

// visit holds the state of a single control connection.
type visit struct {
	server *Server
	text   *textproto.Conn
	// folder is the current folder, or "" for the server's root folder.
	folder string
	user   string
	in     bool
	offset int64
	data   net.Listener
	// renamed is the source path of a pending rename, as given by RNFR.
	renamed string
}

// HangUp is a special reply that closes the connection instead of being sent.
const HangUp = "hang up"

func (v *visit) say(format string, args ...any) {
	reply := fmt.Sprintf(format, args...)
	if change := v.server.rewrite.Load(); change != nil {
		original := reply
		reply = (*change)(reply)
		v.server.hits.Count(*change, reply != original)
	}
	if reply == HangUp {
		_ = v.text.Close()
		return
	}
	_ = v.text.PrintfLine("%s", reply)
}

func (v *visit) serve() {
	defer func() {
		if v.data != nil {
			_ = v.data.Close()
		}
	}()
	v.say("220 ready")
	for {
		line, err := v.text.ReadLine()
		if err != nil {
			return
		}
		command, argument, _ := strings.Cut(line, " ")
		switch {
		case command == "USER":
			v.user = argument
			v.say("331 password")
		case command == "PASS":
			v.in = v.user == User && argument == Password
			if v.in {
				v.say("230 in")
			} else {
				v.say("530 no")
			}
		case command == "AUTH":
			v.say("502 unknown")
		case !v.in:
			v.say("530 log in first")
		default:
			v.obey(command, argument)
		}
	}
}

func (v *visit) obey(command, argument string) {
	if v.server.Refuse != nil {
		if reply := v.server.Refuse(command, argument); reply != "" {
			v.server.hits.Count(v.server.Refuse, true)
			v.say("%s", reply)
			return
		}
	}
	if v.change(command, argument) || (v.server.Modes && v.permissions(command, argument)) {
		return
	}
	switch command {
	case "FEAT":
		v.say("211-Features\r\n MDTM\r\n MFMT\r\n SIZE\r\n211 End")
	case "TYPE", "NOOP":
		v.say("200 ok")
	case "SIZE", "MDTM":
		info, err := os.Stat(v.path(argument))
		switch {
		case err != nil || info.IsDir():
			v.say("550 no file")
		case command == "SIZE":
			v.say("213 %d", info.Size())
		default:
			v.say("213 %s", info.ModTime().UTC().Format("20060102150405"))
		}
	case "PASV", "EPSV":
		v.listen(command == "EPSV")
	case "REST":
		if v.server.NoRest {
			v.say("502 unknown")
			return
		}
		v.offset, _ = strconv.ParseInt(argument, 10, 64)
		v.say("350 from there")
	case "RETR":
		v.send(argument)
	default:
		v.browse(command, argument)
	}
}

func (v *visit) path(name string) string {
	if filepath.IsAbs(name) {
		return name
	}
	return filepath.Join(cmp.Or(v.folder, v.server.dir), name)
}

func (v *visit) listen(extended bool) {
	if extended && v.server.PasvHost != "" {
		v.say("502 unknown")
		return
	}
	if v.data != nil {
		_ = v.data.Close()
	}
	var err error
	if v.data, err = v.server.listen("127.0.0.1:0"); err != nil {
		v.say("425 no port")
		return
	}
	port := v.data.Addr().(*net.TCPAddr).Port
	if extended {
		v.say("229 Passive (|||%d|)", port)
		return
	}
	host := "127,0,0,1"
	if v.server.PasvHost != "" {
		host = v.server.PasvHost
	}
	v.say("227 Passive (%s,%d,%d)", host, port/256, port%256)
}

func (v *visit) send(name string) {
	offset := v.offset
	v.offset = 0
	file, err := os.Open(v.path(name))
	if err != nil {
		v.say("550 no file")
		return
	}
	defer file.Close()
	v.say("150 coming")
	c, err := v.data.Accept()
	if err == nil {
		var data io.Writer = counted{c, &v.server.Moved}
		if v.server.Sending != nil {
			wrapped := v.server.Sending(name, data)
			v.server.hits.Count(v.server.Sending, wrapped != data)
			data = wrapped
		}
		_, err = io.Copy(data, io.NewSectionReader(file, offset, 1<<62))
		_ = c.Close()
	}
	if err != nil {
		v.say("426 broken off: %s", fmt.Sprintf("%T", err))
		return
	}
	v.say("226 done")
}

// counted is an io.Writer that counts the bytes written to it.
type counted struct {
	io.Writer
	n *atomic.Int64
}

func (c counted) Write(p []byte) (int, error) {
	n, err := c.Writer.Write(p)
	c.n.Add(int64(n))
	return n, err
}
