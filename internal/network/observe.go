package network

import (
	"cmp"
	"context"
	"crypto/tls"
	"net"
	"net/http"
	"net/url"

	"godwit/internal/panics"
	"godwit/transfer/place"
)

// Target describes a connection's destination, so that any node can test it using its own network settings. It contains
// no secrets.
type Target struct {
	// Address is host:port.
	Scheme, Address string
	// NoProxy is set if the configured proxy does not apply.
	NoProxy bool
	// OwnStore is set for an object store configured by the operator. Such connections bypass the egress policy and the
	// proxy.
	OwnStore bool
}

// An Observer calls dial and returns its result. It may wrap the connection, provided that the wrapper has a NetConn
// method like [tls.Conn].
type Observer func(ctx context.Context, to Target, dial func() (net.Conn, error)) (net.Conn, error)

type dialFunc = func(ctx context.Context, address string) (net.Conn, error)

// OwnStore wraps dial so that o observes its connections. If o is nil, it returns dial unchanged.
func (o Observer) OwnStore(dial dialFunc) dialFunc {
	if o == nil {
		return dial
	}
	return func(ctx context.Context, address string) (net.Conn, error) {
		return o(ctx, Target{Address: address, OwnStore: true}, func() (net.Conn, error) { return dial(ctx, address) })
	}
}

// observe calls dial through the configured Observer, if any. r holds the network settings that dial uses.
func (c *Config) observe(ctx context.Context, r routeKey, to Target, dial func() (net.Conn, error)) (net.Conn, error) {
	if c.Observer == nil {
		return dial()
	}
	configured, _ := c.routeTo(place.Network{}, to.url())
	to.NoProxy = r.proxy != configured.proxy
	if own, _ := parseProxy(r.proxy); own != nil && to.NoProxy {
		// The job uses its own proxy, whose credentials must not be shared with other nodes. Have them test the
		// connection to the proxy instead of to the server. That is enough, because the path beyond the proxy is the
		// same for all nodes.
		to.Scheme = "http"
		to.Address = net.JoinHostPort(own.Hostname(), proxyPort(own))
	}
	return c.Observer(ctx, to, dial)
}

func (to Target) url() *url.URL { return &url.URL{Scheme: to.Scheme, Host: to.Address} }

// withForwarded returns a copy of r that tells the dialer which server the proxy forwards it to.
func withForwarded(r *http.Request) *http.Request {
	to := &Target{Scheme: "http", Address: net.JoinHostPort(r.URL.Hostname(), portOf(r.URL))}
	return r.WithContext(withScope(r.Context(), func(s *scope) { s.forwarded = to }))
}

// TryConnect opens and closes a connection to a target, which must not have OwnStore set. The Observer is not notified.
func (c Config) TryConnect(ctx context.Context, to Target) error {
	if to.NoProxy {
		c.Network = place.Network{}
	}
	t := NewTransport(c, to.Scheme)
	r, e := t.config.routeTo(place.Network{}, to.url())
	if e != nil {
		return e
	}
	if err := t.config.Policy.Check(to.url(), r.proxy != ""); err != nil {
		return err
	}
	proxy, e := newProxyDialer(&dialer{config: t.config}, r)
	if e != nil {
		return e
	}
	scheme := place.SchemeNamed(to.Scheme)
	if proxy != nil && proxy.forwards() && scheme.OverHTTP() && !scheme.TLS {
		if err := proxy.tryRequest(ctx, to.url()); err != nil {
			return failure{err: &net.OpError{Op: "proxyconnect", Err: err}, proxy: proxy.url.Host}.classify()
		}
		return nil
	}
	conn, err := t.dialRoute(ctx, r, to.Address, t.config.Policy)
	if err != nil {
		return err
	}
	defer conn.Close()
	if scheme.OverHTTP() && scheme.TLS {
		// Attempt a TLS handshake, which hangs if the network drops large packets. Any other outcome, even an error,
		// shows that the server responded.
		_ = tls.Client(conn, &tls.Config{ServerName: to.url().Hostname(), MinVersion: tls.VersionTLS12}).HandshakeContext(ctx)
	}
	return ctx.Err()
}

// tryRequest checks that the proxy is responsive by sending an OPTIONS request with Max-Forwards: 0 (RFC 9110, section
// 7.6.2). Any status is accepted. CONNECT is not used because many proxies reject it for plain HTTP ports.
func (p *proxyDialer) tryRequest(ctx context.Context, u *url.URL) error {
	conn, err := p.open(ctx, "tcp", "")
	if err != nil {
		return err
	}
	defer conn.Close()
	defer context.AfterFunc(ctx, panics.Guard(ctx, func() { _ = conn.Close() }))()
	header := http.Header{"Max-Forwards": {"0"}, "User-Agent": {p.config.UserAgent}}
	request := &http.Request{Method: http.MethodOptions, URL: u, Header: header}
	if err := request.WriteProxy(conn); err != nil {
		return err
	}
	_, _, err = readTunnelResponse(conn)
	return cmp.Or(ctx.Err(), err)
}
