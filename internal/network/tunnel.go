package network

import (
	"bufio"
	"bytes"
	"context"
	"crypto/tls"
	"encoding/base64"
	"io"
	"net"
	"net/http"
	"net/url"

	"golang.org/x/net/proxy"

	"godwit/panics"
	"godwit/transfer/errcode"
)

// maxTunnelHeader is the largest response to CONNECT, in bytes.
const maxTunnelHeader = 32 << 10

// proxyDialer connects to a proxy, and through it to servers. The proxy resolves their names.
type proxyDialer struct {
	*dialer
	url *url.URL
	// tls is nil unless the proxy is an https:// URL.
	tls *tls.Config
}

// newProxyDialer returns the dialer for the proxy of a route, nil if the route has none.
func newProxyDialer(d *dialer, r routeKey) (*proxyDialer, *errcode.Error) {
	u, e := parseProxy(r.proxy)
	if u == nil {
		return nil, e
	}
	p := &proxyDialer{dialer: d, url: u}
	if u.Scheme == "https" {
		// The proxy shares the CAs with the server, but neither the client certificate nor -k.
		if p.tls, e = tlsConfig(d.config.RootCAs, routeKey{authorities: r.authorities, insecure: r.proxyInsecure}); e != nil {
			return nil, e
		}
		p.tls.ServerName = u.Hostname()
	}
	return p, nil
}

// open connects to the proxy itself, as the policy allows. It has the signature of a transport's
// hook, and ignores the address.
func (p *proxyDialer) open(ctx context.Context, network, _ string) (net.Conn, error) {
	conn, err := p.dial(ctx, network, net.JoinHostPort(p.url.Hostname(), proxyPort(p.url)))
	if err != nil || p.tls == nil {
		return conn, err
	}
	ctx, cancel := context.WithTimeout(ctx, p.config.TLSTimeout)
	defer cancel()
	secured := tls.Client(conn, p.tls)
	if err = secured.HandshakeContext(ctx); err == nil {
		return secured, nil
	}
	_ = conn.Close()
	if e := certificateError(err, "the proxy"); e != nil {
		e.Subject = p.url.Host
		return nil, e
	}
	if ctx.Err() != nil {
		return nil, &net.OpError{Op: "proxyconnect", Net: network, Err: ctx.Err()}
	}
	return nil, errcode.Errorf(errcode.TLSHandshake, "the TLS handshake with the proxy %s failed", p.url.Host)
}

// tunnel connects to host:port through the proxy. It has the signature of a transport's hook:
// net/http would wait for a SOCKS proxy without a timeout.
func (p *proxyDialer) tunnel(ctx context.Context, network, address string) (net.Conn, error) {
	conn, err := p.open(ctx, network, "")
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, p.config.ConnectTimeout)
	defer cancel()
	handshake := p.requestTunnel
	if p.url.Scheme == "socks5" {
		handshake = p.requestSocks
	}
	if err := handshake(ctx, conn, address); err != nil {
		_ = conn.Close()
		return nil, err
	}
	return conn, nil
}

// requestSocks asks a SOCKS5 proxy (RFC 1928) for a connection to host:port.
func (p *proxyDialer) requestSocks(ctx context.Context, conn net.Conn, address string) error {
	var auth *proxy.Auth
	if user := p.url.User; user != nil {
		auth = &proxy.Auth{User: user.Username()}
		auth.Password, _ = user.Password()
	}
	made, err := proxy.SOCKS5("tcp", p.url.Host, auth, nil)
	socks, ok := made.(interface {
		DialWithConn(ctx context.Context, c net.Conn, network, address string) (net.Addr, error)
	})
	if err != nil || !ok {
		return errcode.Errorf(errcode.Internal, "the SOCKS client is not available")
	}
	_, err = socks.DialWithConn(ctx, conn, "tcp", address)
	return err
}

// requestTunnel asks an HTTP proxy for a connection to host:port (RFC 9110, section 9.3.6).
func (p *proxyDialer) requestTunnel(ctx context.Context, conn net.Conn, address string) error {
	request := &http.Request{
		Method: http.MethodConnect, URL: &url.URL{Opaque: address}, Host: address,
		Header: http.Header{"User-Agent": {p.config.UserAgent}},
	}
	if user := p.url.User; user != nil {
		password, _ := user.Password()
		request.Header.Set("Proxy-Authorization", "Basic "+base64.StdEncoding.EncodeToString([]byte(user.Username()+":"+password)))
	}
	stop := context.AfterFunc(ctx, panics.Guard(ctx, func() { _ = conn.Close() }))
	status, err := 0, request.Write(conn)
	if err == nil {
		status, err = readTunnelStatus(conn)
	}
	switch {
	case !stop():
		return &net.OpError{Op: "proxyconnect", Net: "tcp", Err: ctx.Err()}
	case err != nil:
		return errcode.Errorf(errcode.Connect, "the proxy %s sent no valid response to CONNECT", p.url.Host)
	case status/100 == 2:
		return nil
	case status == http.StatusProxyAuthRequired:
		return errProxyAuth()
	case status == http.StatusForbidden, status == http.StatusMethodNotAllowed, status == http.StatusNotImplemented:
		return errcode.Errorf(errcode.Network, "the proxy %s refuses CONNECT to %s (%d %s); use a proxy that allows this port, or exclude the host with --no-proxy",
			p.url.Host, address, status, http.StatusText(status))
	}
	return errcode.Errorf(errcode.Connect, "the proxy %s cannot connect to %s (%d %s)", p.url.Host, address, status, http.StatusText(status))
}

// readTunnelStatus reads the response to CONNECT. It reads byte by byte and nothing beyond the
// header, because SSH and FTP servers send their greeting at once.
func readTunnelStatus(r io.Reader) (int, error) {
	r = io.LimitReader(r, maxTunnelHeader)
	var header []byte
	for b := make([]byte, 1); !bytes.HasSuffix(header, []byte("\n\r\n")) && !bytes.HasSuffix(header, []byte("\n\n")); {
		if _, err := io.ReadFull(r, b); err != nil {
			return 0, err
		}
		header = append(header, b[0])
		if prefix := []byte("HTTP/"); len(header) == len(prefix) && !bytes.Equal(header, prefix) {
			break // another protocol: the end of a header may never come
		}
	}
	response, err := http.ReadResponse(bufio.NewReader(bytes.NewReader(header)), &http.Request{Method: http.MethodConnect})
	if err != nil {
		return 0, err
	}
	_ = response.Body.Close() // a body is not part of header
	return response.StatusCode, nil
}
