package network

import (
	"errors"
	"io"
	"net"
	"net/http"
	"sync/atomic"
)

// OpenEnded is an HTTPS response body that has no length and is not chunked, so it ends when the connection closes.
type OpenEnded interface {
	io.ReadCloser
	// Confirmed reports, after Read returns io.EOF, whether the server sent a close_notify alert. Without it, the body
	// may be truncated (RFC 9112, section 9.8).
	Confirmed() bool
}

// underTLS wraps the raw connection beneath a TLS client in order to detect a missing close_notify alert. Package
// crypto/tls returns io.EOF either way, but it reads the raw connection to EOF only if the alert is missing.
type underTLS struct {
	net.Conn
	ended atomic.Bool
	// received is set by each read that returns bytes.
	received atomic.Bool
}

// Read implements io.Reader.
func (c *underTLS) Read(p []byte) (int, error) {
	n, err := c.Conn.Read(p)
	if n > 0 {
		c.received.Store(true)
	}
	if n == 0 && errors.Is(err, io.EOF) {
		c.ended.Store(true)
	}
	return n, err
}

type openEnded struct {
	io.ReadCloser
	conn *underTLS
}

// Confirmed implements [OpenEnded].
func (b openEnded) Confirmed() bool { return !b.conn.ended.Load() }

// Delimited reports whether the body has a length, is chunked or is an HTTP/2 stream, so that truncation causes a read error.
func (x *Exchange) Delimited() bool {
	r := x.Response
	return r.ContentLength >= 0 || len(r.TransferEncoding) > 0 || r.ProtoMajor == 2
}

// markOpenEnded returns the body as an [OpenEnded] if it is one, and otherwise unchanged.
func (x *Exchange) markOpenEnded(body io.ReadCloser) io.ReadCloser {
	conn := x.underTLS.Load()
	if conn == nil || x.Delimited() || x.Response.Body == http.NoBody {
		return body
	}
	return openEnded{body, conn}
}

// NetConn returns the wrapped connection.
func (c *underTLS) NetConn() net.Conn { return c.Conn }
