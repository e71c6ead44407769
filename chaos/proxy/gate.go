package proxy

import (
	"errors"
	"io"
	"log"
	"net"
	"net/http"
	"net/netip"
	"sync"
	"time"
)

// headerTimeout is the timeout for reading request headers.
const headerTimeout = time.Minute

// gate is the proxy's listener for one node. It can cut that node's connections.
type gate struct {
	addr   netip.AddrPort
	listen Listen
	server *http.Server

	mu    sync.Mutex // guards the fields below
	how   Cut
	conns map[*conn]bool
	// healed is closed when traffic is allowed again after being silently blocked, which wakes the connections that
	// were waiting.
	healed chan struct{}
	// listener is nil while connections are refused.
	listener net.Listener
	// incoming passes accepted connections to server.
	incoming chan net.Conn
	closed   chan struct{}
}

// Listen opens a port. If port is 0, it picks one that can be reopened after it is closed.
type Listen func(port int) (net.Listener, error)

// newGate opens a new port and starts serving on it.
func newGate(listen Listen, serve http.HandlerFunc) (*gate, error) {
	g := &gate{
		listen:   listen,
		how:      Open,
		conns:    map[*conn]bool{},
		incoming: make(chan net.Conn),
		closed:   make(chan struct{}),
		server:   &http.Server{Handler: serve, ReadHeaderTimeout: headerTimeout, ErrorLog: log.New(io.Discard, "", 0)},
	}
	var err error
	if g.listener, err = listen(0); err != nil {
		return nil, err
	}
	g.addr = netip.MustParseAddrPort(g.listener.Addr().String())
	go g.accept(g.listener)
	go func() { _ = g.server.Serve(g) }() // returns after close
	return g, nil
}

// accept passes connections to the server until the listener is closed.
func (g *gate) accept(l net.Listener) {
	for {
		raw, err := l.Accept()
		if err != nil {
			return
		}
		c := &conn{Conn: raw, gate: g}
		g.mu.Lock()
		refused := g.how == Refused
		if !refused {
			g.conns[c] = true
		}
		g.mu.Unlock()
		if refused {
			c.reset()
			continue
		}
		select {
		case g.incoming <- c:
		case <-g.closed:
			_ = c.Close() // the gate is closed
		}
	}
}

// Accept implements [net.Listener]. It keeps working when the underlying listener is replaced.
func (g *gate) Accept() (net.Conn, error) {
	select {
	case c := <-g.incoming:
		return c, nil
	case <-g.closed:
		return nil, net.ErrClosed
	}
}

// Addr implements [net.Listener].
func (g *gate) Addr() net.Addr { return net.TCPAddrFromAddrPort(g.addr) }

// Close implements [net.Listener].
func (g *gate) Close() error { return nil }

// close closes the gate permanently.
func (g *gate) close() error {
	err := g.set(Refused)
	close(g.closed)
	return errors.Join(err, g.server.Close())
}

// set cuts or restores the node's connections.
func (g *gate) set(how Cut) error {
	g.mu.Lock()
	defer g.mu.Unlock()
	if how == g.how {
		return nil
	}
	if how == Refused {
		g.listener.Close()
		g.listener = nil
		for c := range g.conns {
			c.reset()
		}
		clear(g.conns)
	} else if g.listener == nil {
		l, err := g.listen(int(g.addr.Port()))
		if err != nil {
			return err
		}
		g.listener = l
		go g.accept(l)
	}
	if g.how == Silent {
		close(g.healed)
	}
	if how == Silent {
		g.healed = make(chan struct{})
	}
	g.how = how
	return nil
}

// pass blocks while the gate is in the Silent state.
func (g *gate) pass() {
	for {
		g.mu.Lock()
		silent := g.how == Silent
		healed := g.healed
		g.mu.Unlock()
		if !silent {
			return
		}
		<-healed
	}
}

func (g *gate) forget(c *conn) {
	g.mu.Lock()
	defer g.mu.Unlock()
	delete(g.conns, c)
}

// conn is a connection accepted by a gate, which can block or reset it.
type conn struct {
	net.Conn
	gate *gate
}

func (c *conn) Read(b []byte) (int, error) {
	n, err := c.Conn.Read(b)
	c.gate.pass()
	return n, err
}

func (c *conn) Write(b []byte) (int, error) {
	c.gate.pass()
	return c.Conn.Write(b)
}

func (c *conn) Close() error {
	c.gate.forget(c)
	return c.Conn.Close()
}

// reset closes the connection so that the peer notices immediately.
func (c *conn) reset() {
	if tcp, ok := c.Conn.(*net.TCPConn); ok {
		_ = tcp.SetLinger(0) // on failure, fall back to a normal close
	}
	c.Conn.Close()
}
