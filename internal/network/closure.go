package network

import (
	"errors"
	"io"
	"net"
	"net/http"
	"sync/atomic"
)

// OpenEnded is the body of an HTTPS response that has neither a length nor chunks, and so ends with its
// connection.
type OpenEnded interface {
	io.ReadCloser
	// Confirmed reports, after Read has returned io.EOF, whether the server has sent the alert
	// close_notify. Without the alert the body may have been cut off (RFC 9112, section 9.8).
	Confirmed() bool
}

// underTLS is the connection below a TLS client. Package crypto/tls returns io.EOF with and without
// close_notify, but reads to the end of this connection only if the alert is missing.
type underTLS struct {
	net.Conn
	ended atomic.Bool
}

// Read implements io.Reader.
func (c *underTLS) Read(p []byte) (int, error) {
	n, err := c.Conn.Read(p)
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

// Delimited reports whether reading the body fails if the response is cut off, because its end is marked by a
// length or a last chunk.
func (x *Exchange) Delimited() bool {
	r := x.Response
	return r.ContentLength >= 0 || len(r.TransferEncoding) > 0
}

// markOpenEnded returns the body as an [OpenEnded] if it is one, and otherwise unchanged.
func (x *Exchange) markOpenEnded(body io.ReadCloser) io.ReadCloser {
	conn := x.underTLS.Load()
	r := x.Response
	if conn == nil || r.ContentLength >= 0 || len(r.TransferEncoding) > 0 || r.Body == http.NoBody {
		return body
	}
	return openEnded{body, conn}
}

// NetConn returns the wrapped connection.
func (c *underTLS) NetConn() net.Conn { return c.Conn }
