package webtest

import (
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"io"
	"log"
	"net"
	"net/http"
	"runtime"
	"sync"
	"syscall"
	"testing"
	"time"
)

// Server is the common base of all test servers: a local address, and optionally TLS.
type Server struct {
	listener net.Listener
	server   *http.Server
	scheme   string
	roots    *x509.CertPool
	closed   chan struct{}
	once     sync.Once
	done     sync.WaitGroup
}

// StartFor calls start to create a server, and closes the server when the test ends.
func StartFor[O any, S interface{ Close() }](tb testing.TB, opts O, start func(O) (S, error)) S {
	tb.Helper()
	s, err := start(opts)
	if errors.Is(err, syscall.EADDRNOTAVAIL) && runtime.GOOS != "linux" {
		tb.Skipf("the test needs a second loopback address, as Linux has: %v", err)
	}
	if err != nil {
		tb.Fatal(err)
	}
	tb.Cleanup(s.Close)
	return s
}

// Listen starts server with the address and settings in opts.
func (f *Server) Listen(server *http.Server, opts Options) error {
	server.ErrorLog = log.New(io.Discard, "", 0)
	server.ReadHeaderTimeout = time.Minute
	server.Protocols = new(http.Protocols)
	server.Protocols.SetHTTP1(true)
	f.server = server
	f.scheme = "http"
	f.closed = make(chan struct{})
	if opts.TLS {
		cert, leaf, err := certificate(opts.Cert)
		if err != nil {
			return err
		}
		f.scheme = "https"
		f.roots = x509.NewCertPool()
		f.roots.AddCert(leaf)
		server.TLSConfig = &tls.Config{Certificates: []tls.Certificate{cert}, MinVersion: tls.VersionTLS12}
		server.Protocols.SetHTTP2(opts.HTTP2)
	}
	listen := opts.Listen
	if listen == nil {
		listen = func(addr string) (net.Listener, error) { return net.Listen("tcp", addr) }
	}
	var err error
	if f.listener, err = listen(cmp.Or(opts.Addr, "127.0.0.1:0")); err != nil {
		return err
	}
	f.done.Go(func() {
		// Ignore the error: Serve always returns one when Close is called.
		if opts.TLS {
			_ = server.ServeTLS(f.listener, "", "")
			return
		}
		_ = server.Serve(f.listener)
	})
	return nil
}

// Close closes all connections and stops the server.
func (f *Server) Close() {
	f.once.Do(func() {
		close(f.closed)
		_ = f.server.Close()
	})
	f.done.Wait()
}

// URL returns the server's URL for path, which must begin with a slash.
func (f *Server) URL(path string) string { return f.scheme + "://" + f.Addr() + path }

// Addr is host:port.
func (f *Server) Addr() string { return f.listener.Addr().String() }

// RootCAs returns a pool with the server's CA, or nil without TLS.
func (f *Server) RootCAs() *x509.CertPool { return f.roots }

// reset ends a connection with RST, so that bytes in flight may be lost.
func reset(conn net.Conn) {
	if c, ok := conn.(*tls.Conn); ok {
		conn = c.NetConn()
	}
	if c, ok := conn.(*net.TCPConn); ok {
		_ = c.SetLinger(0)
	}
	_ = conn.Close()
}
