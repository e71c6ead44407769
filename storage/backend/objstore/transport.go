package objstore

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"io"
	"net"
	"net/http"
	"net/url"
	"time"

	"godwit/internal/network"
	"godwit/transfer/hostlimit"
)

// Transport timeouts and limits. No operation may wait forever for an unresponsive server.
const (
	dialTimeout = 10 * time.Second
	// idleTimeout is shorter than what servers use (minio 30 s, AWS about
	// 20 s), so that we close an idle connection before they do.
	idleTimeout = 15 * time.Second
	// idlePerHost is the number of idle connections kept per host. The host limiter already caps how many are opened; a
	// lower value here would force requests to open new connections.
	idlePerHost = hostlimit.MaxConnections
	// writePiece is the size in bytes of a single write to the socket.
	writePiece = 256 << 10
	// maxResponseHeader is the maximum size of the response headers in bytes.
	maxResponseHeader = 256 << 10
)

// Dialer opens a connection to host:port.
type Dialer = func(ctx context.Context, address string) (net.Conn, error)

// NewTransport returns an HTTP transport for an object store. It has no response timeout, because the right value
// depends on the operation; callers set one through the context. The proxy and roots arguments may be nil.
func NewTransport(dial Dialer, proxy func(*http.Request) (*url.URL, error), roots *x509.CertPool) *http.Transport {
	return &http.Transport{
		Proxy: proxy,
		DialContext: func(ctx context.Context, _, addr string) (net.Conn, error) {
			c, err := dial(ctx, addr)
			if err != nil {
				return nil, err
			}
			return &bodyConn{Conn: network.WithStallTimeout(c)}, nil
		},
		TLSClientConfig:        &tls.Config{MinVersion: tls.VersionTLS12, RootCAs: roots},
		TLSHandshakeTimeout:    dialTimeout,
		MaxIdleConnsPerHost:    idlePerHost,
		IdleConnTimeout:        idleTimeout,
		MaxResponseHeaderBytes: maxResponseHeader,
		DisableCompression:     true,
		ReadBufferSize:         8 << 10, // larger reads bypass it
		WriteBufferSize:        8 << 10,
	}
}

// Direct returns a Dialer for servers specified by the operator or by the user running a command. It adds a timeout to
// dial, or to the default object store dialer if dial is nil.
func Direct(dial Dialer) Dialer {
	if dial == nil {
		dial = network.StoreDialer()
	}
	return func(ctx context.Context, address string) (net.Conn, error) {
		ctx, cancel := context.WithTimeout(ctx, dialTimeout)
		defer cancel()
		return dial(ctx, address)
	}
}

// bodyConn is a connection that sends in-memory request bodies without copying them.
type bodyConn struct{ net.Conn }

// NetConn returns the wrapped connection.
func (c *bodyConn) NetConn() net.Conn { return c.Conn }

// ReadFrom is called by net/http with the request body.
func (c *bodyConn) ReadFrom(r io.Reader) (int64, error) {
	if limited, ok := r.(*io.LimitedReader); ok {
		if body, ok := limited.R.(*payloadReader); ok && int64(len(body.unread)) <= limited.N {
			n, err := body.WriteTo(c)
			limited.N -= n
			return n, err
		}
	}
	return io.Copy(struct{ io.Writer }{c}, r)
}
