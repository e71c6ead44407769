package network

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"io"
	"net"
	"net/http"
	"net/url"
	"strconv"

	"godwit/internal/hostgate"
	"godwit/internal/panics"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
)

// Transport gives clients of protocols other than HTTP the policy, proxies, logins and timeouts of
// [Routes].
type Transport struct {
	// Logins tracks the logins at the transport's servers.
	Logins Logins

	scheme string
	config Config
}

// NewTransport returns a Transport for the given URL scheme. Its egress policy allows the scheme's default port.
func NewTransport(config Config, scheme string) *Transport {
	config = config.withDefaults()
	config.Policy = config.Policy.For(scheme)
	return &Transport{scheme: scheme, config: config}
}

// Config returns the configuration, with every field set.
func (t *Transport) Config() Config { return t.config }

// Dial connects to host:port, through the proxy of the request or of the configuration.
func (t *Transport) Dial(ctx context.Context, n place.Network, address string) (net.Conn, error) {
	r, e := t.config.routeTo(n, &url.URL{Scheme: t.scheme, Host: address})
	if e != nil {
		return nil, e
	}
	to := Target{Scheme: t.scheme, Address: address}
	return t.config.observe(ctx, r, to, func() (net.Conn, error) { return t.dialRoute(ctx, r, address, t.config.Policy) })
}

// Admit validates a bare host:port address and returns its canonical form. If relayed is set, meaning that another
// server will make the connection, Admit also checks the address against the egress policy, as it would for a proxied
// request.
func (t *Transport) Admit(address string, relayed bool) (string, error) {
	canonical, e := place.NormalizeRemote(t.scheme+"://"+address+"/f", "network")
	if e != nil {
		return "", e
	}
	u, err := url.Parse(canonical)
	if err != nil || u.Path != "/f" {
		return "", errcode.Errorf(errcode.URLHost, "invalid address %.100q: expected host:port", address)
	}
	if relayed {
		err = t.config.Policy.Check(u, true)
	}
	return net.JoinHostPort(u.Hostname(), cmp.Or(u.Port(), strconv.Itoa(place.SchemeNamed(t.scheme).Port))), err
}

// DialBeside opens a second connection to the server at address (host:port) on a different port, as FTP does for data.
// It uses the same IP address and proxy as control, the existing connection to that server.
func (t *Transport) DialBeside(ctx context.Context, n place.Network, control net.Conn, address, port string) (net.Conn, error) {
	r, e := t.config.routeTo(n, &url.URL{Scheme: t.scheme, Host: address})
	if e != nil {
		return nil, e
	}
	to := Target{Scheme: t.scheme, Address: address}
	if r.proxy == "" {
		address = control.RemoteAddr().String()
	}
	host, _, err := net.SplitHostPort(address)
	if err != nil {
		return nil, err
	}
	return t.config.observe(ctx, r, to, func() (net.Conn, error) {
		return t.dialRoute(ctx, r, net.JoinHostPort(host, port), t.config.Policy.AnyPort())
	})
}

func (t *Transport) dialRoute(ctx context.Context, r routeKey, address string, policy Policy) (net.Conn, error) {
	if err := policy.Check(&url.URL{Scheme: t.scheme, Host: address}, r.proxy != ""); err != nil {
		return nil, err
	}
	d := &dialer{config: t.config}
	d.config.Policy = policy
	proxy, e := newProxyDialer(d, r)
	if e != nil {
		return nil, e
	}
	if proxy == nil {
		return d.dial(ctx, "tcp", address)
	}
	conn, err := proxy.tunnel(ctx, "tcp", address)
	if err != nil && ctx.Err() == nil {
		return nil, failure{err: err, host: address, proxy: proxy.url.Host}.classify()
	}
	return conn, err
}

// TLS returns the TLS configuration for connections to a host.
func (t *Transport) TLS(n place.Network, host string) (*tls.Config, error) {
	config, e := tlsConfig(t.config.RootCAs, routeKey{
		authorities: n.Authorities,
		certificate: n.Certificate,
		key:         n.Key,
		insecure:    n.InsecureTLS,
	})
	if e != nil {
		return nil, e
	}
	config.ServerName = host
	return config, nil
}

// Login returns the credentials for u. The credentials in headers belong to the URL home and are used only if u has the
// same origin. Otherwise Login returns the credentials configured on the node for u's host.
func (t *Transport) Login(home string, headers []place.Header, u *url.URL) (name, password string, ok bool) {
	own, e := url.Parse(home)
	if e == nil && SameOrigin(own, u) {
		if name, password, ok = place.BasicLogin(headers); ok {
			return name, password, ok
		}
	}
	if t.config.Login == nil {
		return "", "", false
	}
	return t.config.Login(u.Hostname())
}

// Stream is content read from a connection. Abort interrupts a blocked read, and has no effect after Close.
type Stream interface {
	io.ReadCloser
	Abort(cause error)
}

// Watch wraps a stream of length bytes so that it is monitored like an HTTP body and aborted when ctx is done.
func (t *Transport) Watch(ctx context.Context, host string, length int64, s Stream) io.ReadCloser {
	x := NewExchange(ctx, host, "")
	x.Response = &http.Response{Body: hostgate.Latest(ctx).Watch(s)}
	context.AfterFunc(x.Context, panics.Guard(ctx, func() { s.Abort(context.Cause(x.Context)) }))
	return x.Body(length, t.config)
}

// Describe converts a failure to open a resource at a host to an *errcode.Error.
func Describe(ctx context.Context, err error, host string) *errcode.Error {
	e, ok := errors.AsType[*errcode.Error](err)
	if !ok {
		e = failure{err: err, cause: context.Cause(ctx), host: host}.classify()
	}
	return OpenError(e, &url.URL{Host: host})
}
