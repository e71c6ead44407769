package network

import (
	"context"
	"crypto/tls"
	"io"
	"net"
	"net/http/httptrace"

	"godwit/internal/hostgate"
	"godwit/internal/network/framing"
)

// httpDialer opens the connections of an [net/http.Transport]. It does the TLS handshake itself, so
// that responses pass through a [framing.Reader].
type httpDialer struct {
	*dialer
	route routeKey
	// proxy is nil for direct connections.
	proxy *proxyDialer
	tls   *tls.Config
	turns *turns
}

// dialPlain opens a connection for an http:// URL, either to the server or to the proxy that forwards its requests.
func (d *httpDialer) dialPlain(ctx context.Context, network, address string) (net.Conn, error) {
	connect := d.reach
	if d.proxy != nil && d.proxy.forwards() {
		connect = d.proxy.open
	}
	to := Target{Scheme: "http", Address: address}
	if forwarded := scopeOf(ctx).forwarded; forwarded != nil {
		to = *forwarded
	}
	return d.openCounted(ctx, address, func() (net.Conn, error) {
		return d.config.observe(ctx, d.route, to, func() (net.Conn, error) { return connect(ctx, network, address) })
	})
}

// dialTLS connects to the server of an https:// URL.
func (d *httpDialer) dialTLS(ctx context.Context, network, address string) (net.Conn, error) {
	return d.openCounted(ctx, address, func() (net.Conn, error) { return d.secure(ctx, network, address) })
}

// httpPool identifies a pool of interchangeable connections.
type httpPool struct {
	dialer  *httpDialer
	address string
}

// openCounted calls connect once the host limiter allows another connection.
func (d *httpDialer) openCounted(ctx context.Context, address string, connect func() (net.Conn, error)) (net.Conn, error) {
	counted, err := passOf(ctx).AwaitConn(ctx, httpPool{d, address})
	if err != nil {
		return nil, err
	}
	place := d.turns.join(ctx, address)
	conn, err := connect()
	if err != nil {
		place.leave()
		if isRefusal(err) && counted.Refused() {
			return nil, refusedError{err}
		}
		counted.Closed()
		return nil, err
	}
	secured, isTLS := conn.(*tls.Conn)
	if isTLS {
		counted.Accepted()
	}
	if host := offerOf(ctx); host != nil && isTLS && secured.ConnectionState().NegotiatedProtocol == "h2" {
		place.leave()
		host.adopt(ctx, &d.config, address, countedTLS{secured, counted})
		return nil, errUseStream
	}
	c := &httpConn{
		Conn:      conn,
		place:     place,
		counted:   counted,
		accepted:  isTLS,
		responses: framing.NewReader(conn, d.config.ReadBuffer, int(d.config.MaxHeaderBytes)),
	}
	place.connected(c)
	counted.Opened(Socket(conn))
	return c, nil
}

func (d *httpDialer) reach(ctx context.Context, network, address string) (net.Conn, error) {
	if d.proxy != nil {
		return d.proxy.tunnel(ctx, network, address)
	}
	return d.dial(ctx, network, address)
}

func (d *httpDialer) secure(ctx context.Context, network, address string) (net.Conn, error) {
	to := Target{Scheme: "https", Address: address}
	conn, err := d.config.observe(ctx, d.route, to, func() (net.Conn, error) { return d.reach(ctx, network, address) })
	if err != nil {
		return nil, err
	}
	config := d.tls.Clone()
	config.ServerName, _, _ = net.SplitHostPort(address) // reach already validated the address
	if offerOf(ctx) != nil {
		config.NextProtos = []string{"h2", "http/1.1"}
	}
	ctx, cancel := context.WithTimeout(ctx, d.config.TLSTimeout)
	defer cancel()
	secured := tls.Client(&underTLS{Conn: conn}, config)
	if err = secured.HandshakeContext(ctx); err == nil {
		return secured, nil
	}
	_ = conn.Close()
	if trace := httptrace.ContextClientTrace(ctx); trace != nil && trace.TLSHandshakeDone != nil {
		trace.TLSHandshakeDone(tls.ConnectionState{}, err)
	}
	return nil, err
}

// httpConn is an HTTP/1 client connection.
type httpConn struct {
	net.Conn
	responses *framing.Reader
	place     *dialState
	counted   *hostgate.Conn
	// accepted is set once the server has sent something. A firewall may complete the TCP handshake first, and only
	// then refuse a connection.
	accepted bool
}

// NetConn returns the wrapped connection.
func (c *httpConn) NetConn() net.Conn { return c.Conn }

// expect prepares the connection for a request. If the connection has already been selected for closing as idle, expect
// closes it now, so that the request is not sent on it.
func (c *httpConn) expect(pass *hostgate.Pass, isHEAD bool) {
	c.responses.Expect(isHEAD)
	if !c.place.requested() || !pass.Use(c.counted) {
		_ = c.Close() // before anything is written, so that the server does not get the request twice
	}
}

// Read implements io.Reader.
func (c *httpConn) Read(p []byte) (int, error) {
	n, err := c.responses.Read(p)
	if n > 0 {
		c.place.received(c.responses.Complete())
	}
	switch {
	case c.accepted:
	case n > 0:
		c.accepted = true
		c.counted.Accepted()
	case isRefusal(err) && c.place.awaiting.Load():
		c.counted.Refused() // the request is not sent again, because the server may have executed it
	}
	return n, err
}

// ReadFrom copies a request body using a larger buffer than net/http's default of 32 KiB. This matters for files, where
// each chunk costs three system calls: a read, a check that the file is unchanged, and a write.
func (c *httpConn) ReadFrom(r io.Reader) (int64, error) {
	buffer := bulkBuffers.Get().(*[bulkSize]byte)
	defer bulkBuffers.Put(buffer)
	return io.CopyBuffer(struct{ io.Writer }{c.Conn}, r, buffer[:])
}

// Close implements io.Closer.
func (c *httpConn) Close() error {
	defer c.counted.Closed()
	c.place.leave()
	return c.Conn.Close()
}
