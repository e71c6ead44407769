package network

import (
	"bufio"
	"context"
	"crypto/tls"
	"errors"
	"io"
	"net"
	"net/http"
	"net/url"
	"strings"

	"golang.org/x/net/proxy"

	"godwit/internal/network/framing"
	"godwit/internal/panics"
	"godwit/transfer/errcode"
)

// maxTunnelHeader is the maximum size of a CONNECT response header, in bytes.
const maxTunnelHeader = 32 << 10

// proxyDialer connects to a proxy, and through it to servers. The proxy resolves their names.
type proxyDialer struct {
	*dialer
	url *url.URL
	// tls is nil unless the proxy is an https:// URL.
	tls    *tls.Config
	nonces digestCache
}

// newProxyDialer returns the dialer for a route's proxy, or nil if it has none.
func newProxyDialer(d *dialer, r routeKey) (*proxyDialer, *errcode.Error) {
	u, e := parseProxy(r.proxy)
	if u == nil {
		return nil, e
	}
	p := &proxyDialer{dialer: d, url: u}
	if u.Scheme == "https" {
		// Verify the proxy's certificate with the same CAs as the server's. The client certificate and the -k flag
		// apply only to the server.
		if p.tls, e = tlsConfig(d.config.RootCAs, routeKey{authorities: r.authorities, insecure: r.proxyInsecure}); e != nil {
			return nil, e
		}
		p.tls.ServerName = u.Hostname()
	}
	return p, nil
}

// forwards reports whether p is an HTTP proxy, which forwards requests for http:// URLs without a tunnel.
func (p *proxyDialer) forwards() bool { return p.url.Scheme != "socks5" }

// authorize adds the proxy credentials, if any, to r.
func (p *proxyDialer) authorize(r *http.Request, request digestRequest, login *digestLogin) {
	if user := p.url.User; user != nil {
		request.Server = p.url.Host
		request.User = user.Username()
		request.Password, _ = user.Password()
		r.Header.Set("Proxy-Authorization", login.Credentials(&p.nonces, request))
	}
}

// open connects to the proxy itself, subject to the policy. Its signature matches [net.Dialer.DialContext], but it
// ignores the address.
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
	return nil, errcode.Errorf(errcode.TLSHandshake, "TLS handshake with proxy %s failed", p.url.Host)
}

// ErrNoTunnel is the cause of an error if an HTTP proxy does not support or allow CONNECT.
var ErrNoTunnel = errors.New("proxy did not open a tunnel")

func noTunnel(e *errcode.Error) error {
	e.Err = ErrNoTunnel
	return e
}

// errChallenged indicates that CONNECT must be retried with a response to the proxy's challenge.
var errChallenged = errors.New("proxy sent an authentication challenge")

// tunnel connects to host:port through the proxy, retrying after an authentication challenge.
func (p *proxyDialer) tunnel(ctx context.Context, network, address string) (conn net.Conn, err error) {
	attempt, e := p.beginLogin(ctx)
	if e != nil {
		return nil, e
	}
	defer func() { attempt.endAtProxy(conn != nil, err) }()
	var login digestLogin
	for {
		conn, err := p.open(ctx, network, "")
		if err != nil {
			return nil, err
		}
		soon, cancel := context.WithTimeout(ctx, p.config.ConnectTimeout)
		if p.forwards() {
			err = p.requestTunnel(soon, conn, address, &login)
		} else {
			err = p.requestSocks(soon, conn, address)
		}
		cancel()
		if err == nil {
			return conn, nil
		}
		_ = conn.Close()
		if !errors.Is(err, errChallenged) {
			return nil, err
		}
	}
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
		return errcode.Errorf(errcode.Internal, "SOCKS client is not available")
	}
	_, err = socks.DialWithConn(ctx, conn, "tcp", address)
	if IsSocksRefusal(err) {
		return errProxyAuth(p.url.Host, nil)
	}
	if err != nil && strings.Contains(err.Error(), "not allowed by ruleset") { // the SOCKS client has no typed errors
		return errcode.Errorf(errcode.Network, "proxy %s does not allow connections to %s; use another proxy, or exclude the host with --no-proxy", p.url.Host, address)
	}
	return err
}

// requestTunnel asks an HTTP proxy for a connection to host:port (RFC 9110, section 9.3.6).
func (p *proxyDialer) requestTunnel(ctx context.Context, conn net.Conn, address string, login *digestLogin) error {
	request := &http.Request{
		Method: http.MethodConnect,
		URL:    &url.URL{Opaque: address},
		Host:   address,
		Header: http.Header{"User-Agent": {p.config.UserAgent}},
	}
	p.authorize(request, digestRequest{Method: http.MethodConnect, Target: address}, login)
	stop := context.AfterFunc(ctx, panics.Guard(ctx, func() { _ = conn.Close() }))
	status := 0
	header := http.Header(nil)
	err := request.Write(conn)
	if err == nil {
		status, header, err = readTunnelResponse(conn)
	}
	switch {
	case !stop():
		return &net.OpError{Op: "proxyconnect", Net: "tcp", Err: ctx.Err()}
	case err != nil:
		return noTunnel(errcode.Errorf(errcode.Connect, "proxy %s sent an invalid response to CONNECT", p.url.Host))
	case status/100 == 2:
		return nil
	case status == http.StatusProxyAuthRequired && login.Refused(header.Values("Proxy-Authenticate")):
		return errChallenged
	case status == http.StatusProxyAuthRequired:
		return errProxyAuth(p.url.Host, header)
	case status == http.StatusForbidden, status == http.StatusMethodNotAllowed, status == http.StatusNotImplemented:
		return noTunnel(errcode.Errorf(errcode.Network, "proxy %s rejected CONNECT to %s (%d %s); use a proxy that allows this port, or exclude the host with --no-proxy",
			p.url.Host, address, status, http.StatusText(status)))
	}
	return errcode.Errorf(errcode.Connect, "proxy %s cannot connect to %s (%d %s)", p.url.Host, address, status, http.StatusText(status))
}

// readTunnelResponse reads the header of the response to CONNECT. It reads byte by byte and nothing
// beyond the header, because SSH and FTP servers send their greeting immediately.
func readTunnelResponse(conn io.Reader) (status int, header http.Header, err error) {
	responses := framing.NewReader(bytewise{conn}, 0, maxTunnelHeader)
	responses.Expect(true) // as after HEAD, no body is read
	response, err := http.ReadResponse(bufio.NewReader(responses), &http.Request{Method: http.MethodHead})
	if err != nil {
		return 0, nil, err
	}
	_ = response.Body.Close() // the body is empty
	return response.StatusCode, response.Header, nil
}

// bytewise reads one byte at a time.
type bytewise struct{ io.Reader }

func (r bytewise) Read(p []byte) (int, error) { return r.Reader.Read(p[:min(len(p), 1)]) }
