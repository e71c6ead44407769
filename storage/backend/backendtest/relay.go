package backendtest

import (
	"fmt"
	"net"
	"regexp"
	"sync"
	"testing"
)

// Relay is a TCP proxy that drops its connections on demand. It also proxies the data connections that a plaintext FTP
// server offers in its EPSV replies.
type Relay struct {
	// Addr is the host:port that clients connect to.
	Addr string

	running sync.WaitGroup

	mu        sync.Mutex // guards the fields below
	budget    int64
	conns     map[net.Conn]bool
	listeners []net.Listener
	closed    bool
}

// NewRelay relays to a server on 127.0.0.1 until the test ends.
func NewRelay(t *testing.T, server string) *Relay {
	t.Helper()
	r := &Relay{budget: -1, conns: map[net.Conn]bool{}}
	addr, err := r.listen(server, false)
	must(t, err)
	r.Addr = addr.String()
	t.Cleanup(func() {
		r.mu.Lock()
		r.closed = true
		for _, l := range r.listeners {
			_ = l.Close()
		}
		r.mu.Unlock()
		r.cut()
		r.running.Wait()
	})
	return r
}

// CutAfter arranges for all connections to be dropped once, after n more bytes have been relayed in either direction. A
// negative n cancels a pending drop.
func (r *Relay) CutAfter(n int64) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.budget = n
}

// listen opens a new port and relays its connections to server. If once is set, only the first
// connection is relayed.
func (r *Relay) listen(server string, once bool) (*net.TCPAddr, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.closed {
		return nil, net.ErrClosed
	}
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return nil, err
	}
	r.listeners = append(r.listeners, l)
	r.running.Go(func() {
		defer func() { _ = l.Close() }()
		for {
			client, err := l.Accept()
			if err != nil {
				return
			}
			r.running.Go(func() { r.relay(client, server) })
			if once {
				return
			}
		}
	})
	return l.Addr().(*net.TCPAddr), nil
}

func (r *Relay) relay(client net.Conn, addr string) {
	defer func() { _ = client.Close() }()
	server, err := net.Dial("tcp", addr)
	if err != nil {
		return
	}
	defer func() { _ = server.Close() }()
	r.mu.Lock()
	r.conns[client] = true
	r.conns[server] = true
	closed := r.closed
	r.mu.Unlock()
	if closed {
		return
	}
	var both sync.WaitGroup
	both.Go(func() { r.pass(server, client) })
	r.pass(client, server)
	both.Wait()
}

var passiveReply = regexp.MustCompile(`(?m)^(229 .*\(\|\|\|)(\d+)\|`)

// pass relays data in one direction between two connections.
func (r *Relay) pass(to, from net.Conn) {
	defer func() { _ = to.(*net.TCPConn).CloseWrite() }()
	buffer := make([]byte, 32<<10)
	for {
		n, readErr := from.Read(buffer)
		block := buffer[:n]
		if n < 200 {
			block = passiveReply.ReplaceAllFunc(block, r.relayData)
		}
		n, cut := r.spend(len(block))
		if _, err := to.Write(block[:n]); err != nil {
			_ = from.Close()
			return
		}
		if cut {
			r.cut()
		}
		if cut || readErr != nil {
			return
		}
	}
}

// disarm cancels the cut scheduled by CutAfter, and reports whether the cut has already happened.
func (r *Relay) disarm() (cut bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	cut = r.budget < 0
	r.budget = -1
	return cut
}

// relayData rewrites an EPSV reply so that the data connection also goes through the relay.
func (r *Relay) relayData(reply []byte) []byte {
	match := passiveReply.FindSubmatch(reply)
	addr, err := r.listen("127.0.0.1:"+string(match[2]), true)
	if err != nil {
		return reply
	}
	return fmt.Appendf(nil, "%s%d|", match[1], addr.Port)
}

// spend returns how many of the next n bytes may be relayed, and whether the connections must be
// cut after those bytes.
func (r *Relay) spend(n int) (int, bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	switch left := r.budget; {
	case left < 0:
	case int64(n) > left:
		r.budget = -1
		return int(left), true
	default:
		r.budget -= int64(n)
	}
	return n, false
}

func (r *Relay) cut() {
	r.mu.Lock()
	defer r.mu.Unlock()
	for c := range r.conns {
		_ = c.Close()
	}
	clear(r.conns)
}
