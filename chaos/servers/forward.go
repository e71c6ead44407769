package servers

import (
	"io"
	"log"
	"net"
	"net/http"
	"time"
)

// ForwardProxy is an HTTP proxy for one node. It calls the servers' handlers directly, so that injected faults reach
// the node unchanged. It is not safe for concurrent use.
type ForwardProxy struct {
	// Listen opens the given port, or any free port if port is 0.
	Listen func(port int) (net.Listener, error)
	// Servers maps host:port to handlers.
	Servers map[string]http.Handler

	addr   net.TCPAddr
	server *http.Server
}

// Start starts the proxy. After Stop, it uses the same port again.
func (p *ForwardProxy) Start() error {
	l, err := p.Listen(p.addr.Port)
	if err != nil {
		return err
	}
	p.addr = *l.Addr().(*net.TCPAddr)
	server := &http.Server{Handler: p, ReadHeaderTimeout: time.Minute, ErrorLog: log.New(io.Discard, "", 0)}
	p.server = server
	go func() { _ = server.Serve(l) }() // returns after Stop
	return nil
}

// Stop closes the port and all connections.
func (p *ForwardProxy) Stop() { _ = p.server.Close() }

// Addr returns the host and port of the proxy.
func (p *ForwardProxy) Addr() string { return p.addr.String() }

// ServeHTTP implements [http.Handler].
func (p *ForwardProxy) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if r.Header.Get("Max-Forwards") == "0" {
		return // the request is for the proxy itself
	}
	server := p.Servers[r.Host]
	if server == nil {
		http.Error(w, "the harness has no such server", http.StatusBadGateway)
		return
	}
	server.ServeHTTP(w, r)
}
