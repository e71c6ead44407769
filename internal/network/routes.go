package network

import (
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"net/http"
	"net/url"
	"sync"

	"godwit/transfer/errcode"
	"godwit/transfer/place"
)

// maxRoutes is the maximum number of cached routes.
const maxRoutes = 64

// Routes selects the HTTP transports and proxy for each server, based on the request's network settings and the
// configuration. It reuses connections and is safe for concurrent use.
type Routes struct {
	// Logins tracks the logins at HTTP servers.
	Logins Logins

	config Config
	mu     sync.Mutex
	routes map[routeKey]*Route
	turns  turns
}

// New creates Routes. It fails with an *errcode.Error for an invalid proxy.
func New(config Config) (*Routes, error) {
	if e := Check(config.Network); e != nil {
		return nil, e
	}
	return &Routes{config: config.withDefaults(), routes: make(map[routeKey]*Route)}, nil
}

// Config returns the configuration, with every field set.
func (c *Routes) Config() Config { return c.config }

// Close closes idle connections. Open response bodies are not affected.
func (c *Routes) Close() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.closeIdle()
}

// routeKey holds the settings that requests must have in common to share connections.
type routeKey struct {
	// proxy is the proxy URL, or "" for a direct connection.
	proxy                         string
	authorities, certificate, key string
	insecure, proxyInsecure       bool
	digestOnly                    bool
}

// Route holds the HTTP transports for one set of network settings. Only small reads use HTTP/2. It would put all ranges
// of a file on one connection, take twice the CPU time per byte, and hide that a server has stopped reading an upload.
type Route struct {
	// Pooled reuses connections. Fresh opens a new connection for each request.
	Pooled, Fresh *http.Transport
	streams       streamHosts
	// Proxy is the proxy's host, or "" if there is no proxy. forwards is set if the proxy forwards plain HTTP requests
	// instead of tunneling them.
	Proxy    string
	forwards bool
	proxy    *proxyDialer
	nonces   digestCache
	// digestOnly prevents server credentials from being sent as Basic.
	digestOnly bool
}

// Check rejects invalid proxies and certificates. Its errors have the code network.invalid and do not quote the
// settings. Per-scheme proxies come from environment variables and are checked on use, so that an invalid one does not
// block unrelated transfers.
func Check(n place.Network) *errcode.Error {
	if _, e := parseProxy(n.Proxy); e != nil {
		return e
	}
	if n.Authorities == "" && n.Certificate == "" && n.Key == "" {
		return nil
	}
	_, e := tlsConfig(nil, routeKey{authorities: n.Authorities, certificate: n.Certificate, key: n.Key})
	return e
}

// routeTo returns the proxy and TLS settings to use for u.
func (c Config) routeTo(n place.Network, u *url.URL) (routeKey, *errcode.Error) {
	r := routeKey{
		authorities:   n.Authorities,
		certificate:   n.Certificate,
		key:           n.Key,
		insecure:      n.InsecureTLS,
		proxyInsecure: n.ProxyInsecure,
		digestOnly:    n.DigestOnly,
	}
	n.NoProxy = cmp.Or(n.NoProxy, c.Network.NoProxy)
	if proxySetting(n, u.Scheme) == "" {
		// The request has no proxy of its own, so use the operator's proxy settings. That includes certificate
		// verification, which a request must not turn off for a proxy that receives the operator's password.
		noProxy := n.NoProxy
		n = c.Network
		r.proxyInsecure = c.Network.ProxyInsecure
		n.NoProxy = noProxy
	}
	proxy, e := proxyOf(n, u)
	if proxy != nil {
		r.proxy = proxy.String()
	}
	return r, e
}

func badNetwork(message string) *errcode.Error {
	return &errcode.Error{Code: errcode.Network, Op: "configure", Field: "network", Message: message}
}

// tlsConfig returns a configuration that trusts the CAs of a route in addition to roots. A nil
// roots means the system's CAs.
func tlsConfig(roots *x509.CertPool, r routeKey) (*tls.Config, *errcode.Error) {
	config := &tls.Config{RootCAs: roots, MinVersion: tls.VersionTLS12, InsecureSkipVerify: r.insecure}
	if r.authorities != "" {
		pool, ok := WithAuthorities(roots, r.authorities)
		if !ok {
			return nil, badNetwork("CA file contains no PEM certificate")
		}
		config.RootCAs = pool
	}
	if r.certificate+r.key != "" {
		pair, err := tls.X509KeyPair([]byte(r.certificate), []byte(r.key))
		if err != nil {
			return nil, badNetwork("client certificate and key do not match or are not in PEM format")
		}
		config.Certificates = []tls.Certificate{pair}
		// With TLS 1.2, a server that needs the certificate only for some paths asks for it in a second handshake.
		config.Renegotiation = tls.RenegotiateOnceAsClient
	}
	return config, nil
}

// WithAuthorities returns a copy of roots with the certificates in pem added, and reports whether pem has any. A nil
// roots means the system's CAs.
func WithAuthorities(roots *x509.CertPool, pem string) (pool *x509.CertPool, ok bool) {
	if roots != nil {
		pool = roots.Clone()
	} else if system, err := x509.SystemCertPool(); err == nil {
		pool = system
	} else {
		pool = x509.NewCertPool()
	}
	return pool, pool.AppendCertsFromPEM([]byte(pem))
}

// Reach returns the Route to use for u. It returns an error if the egress policy forbids u.
func (c *Routes) Reach(n place.Network, u *url.URL) (*Route, error) {
	r, e := c.config.routeTo(n, u)
	if e != nil {
		return nil, e
	}
	if err := c.config.Policy.For(u.Scheme).Check(u, r.proxy != ""); err != nil {
		return nil, err
	}
	t, e := c.through(r)
	if e != nil {
		return nil, e
	}
	return t, nil
}

// SetHost applies the user's Host header, if any, to r. A forwarding proxy still receives the original host in the
// request URL.
func (t *Route) SetHost(r *http.Request, headers []place.Header) {
	for _, h := range headers {
		if h.Name != "Host" {
			continue
		}
		r.Host = h.Value
		if t.forwards && !place.SchemeNamed(r.URL.Scheme).TLS {
			r.URL.Opaque = "//" + r.URL.Host + r.URL.EscapedPath()
		}
	}
}

// through returns the cached Route for r, creating it if necessary.
func (c *Routes) through(r routeKey) (*Route, *errcode.Error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if t := c.routes[r]; t != nil {
		return t, nil
	}
	if len(c.routes) >= maxRoutes {
		c.closeIdle()
		clear(c.routes)
	}
	t, e := c.config.route(r, &c.turns)
	if e == nil {
		c.routes[r] = t
	}
	return t, e
}

func (c *Routes) closeIdle() {
	for _, t := range c.routes {
		t.Pooled.CloseIdleConnections()
		t.streams.closeIdle()
	}
}

func (c Config) route(r routeKey, turns *turns) (*Route, *errcode.Error) {
	d := httpDialer{dialer: &dialer{config: c}, route: r, turns: turns}
	var e *errcode.Error
	if d.tls, e = tlsConfig(c.RootCAs, r); e != nil {
		return nil, e
	}
	if d.proxy, e = newProxyDialer(d.dialer, r); e != nil {
		return nil, e
	}
	t := &Route{
		Pooled:     c.transport(d),
		Fresh:      c.transport(d),
		proxy:      d.proxy,
		digestOnly: r.digestOnly,
	}
	t.Fresh.MaxIdleConnsPerHost = -1
	if d.proxy != nil {
		t.Proxy = d.proxy.url.Host
		t.forwards = d.proxy.forwards()
	}
	return t, nil
}

// maxIdle returns the limit on idle connections across all hosts. Without it, a list with thousands of hosts would
// exhaust the process's file descriptors.
func (c Config) maxIdle() int {
	if c.OpenFiles <= 0 {
		return defaultIdlePerHost
	}
	return int(min(max(c.OpenFiles/filesPerIdle, 1), mostIdle))
}

// transport creates a transport without a response timeout, because each request has its own.
func (c Config) transport(d httpDialer) *http.Transport {
	t := &http.Transport{
		DialContext:            d.dialPlain,
		DialTLSContext:         d.dialTLS,
		ExpectContinueTimeout:  expectTimeout,
		MaxResponseHeaderBytes: c.MaxHeaderBytes,
		DisableCompression:     true,
		DisableKeepAlives:      c.OneRequest,
		MaxIdleConns:           c.maxIdle(),
		MaxIdleConnsPerHost:    c.MaxIdlePerHost,
		IdleConnTimeout:        c.IdleTimeout,
		Protocols:              new(http.Protocols),
	}
	if d.proxy != nil && d.proxy.forwards() {
		// Our dialer handles CONNECT tunnels and TLS to the proxy, so tell net/http about the proxy only for plain HTTP
		// requests.
		forwarder := &url.URL{Scheme: "http", Host: d.proxy.url.Host}
		t.Proxy = func(r *http.Request) (*url.URL, error) {
			if place.SchemeNamed(r.URL.Scheme).TLS {
				return nil, nil
			}
			return forwarder, nil
		}
	}
	t.Protocols.SetHTTP1(true)
	return t
}

// SetUserHeaders sets the user's headers, which replace the default headers. Headers that may
// contain credentials are sent only to the origin that they were given for. A header without a
// value removes the default header.
func SetUserHeaders(h http.Header, headers []place.Header, trusted bool) {
	for _, u := range headers {
		h[u.Name] = nil // prevents net/http from adding its own User-Agent
	}
	for _, u := range headers {
		if u.Value != "" && (trusted || !place.IsCredential(u.Name)) {
			h.Add(u.Name, u.Value)
		}
	}
}
