package network

import (
	"errors"
	"net/http"
	"net/http/httptrace"
	"net/url"

	"golang.org/x/net/http/httpproxy"

	"godwit/transfer/errcode"
	"godwit/transfer/place"
)

// FromVariables converts the proxy environment variables to network settings for object stores.
func FromVariables(env httpproxy.Config) place.Network {
	if env.CGI {
		env.HTTPProxy = "" // under CGI, a request header may have set it
	}
	return place.Network{HTTPProxy: env.HTTPProxy, HTTPSProxy: env.HTTPSProxy, NoProxy: env.NoProxy}
}

// ProxyFunc returns a value for [http.Transport.Proxy].
func ProxyFunc(n place.Network) func(*http.Request) (*url.URL, error) {
	return func(r *http.Request) (*url.URL, error) {
		proxy, e := proxyOf(n, r.URL)
		if e != nil {
			return nil, e
		}
		return proxy, nil
	}
}

// UseRoutesForProxy configures an object store's HTTP transport to send proxied requests through a [Route]. The proxy
// support in net/http would resend a rejected password with every request and report the rejection as a connection
// failure.
func UseRoutesForProxy(t *http.Transport, n place.Network) {
	if n.Proxy+n.HTTPProxy+n.HTTPSProxy == "" {
		return
	}
	config := Config{Policy: ForegroundPolicy(), Dial: t.DialContext, RootCAs: t.TLSClientConfig.RootCAs, IdleTimeout: t.IdleConnTimeout}
	routes, _ := New(config) // fails only for an invalid proxy, and config has none
	s := storeProxy{network: n, routes: routes}
	t.RegisterProtocol("http", s)
	t.RegisterProtocol("https", s)
}

// storeProxy sends an object store's proxied requests.
type storeProxy struct {
	network place.Network
	routes  *Routes
}

// RoundTrip implements [http.RoundTripper].
func (s storeProxy) RoundTrip(r *http.Request) (*http.Response, error) {
	if proxy, _ := proxyOf(s.network, r.URL); proxy == nil { // the transport reports an invalid proxy
		return nil, http.ErrSkipAltProtocol
	}
	route, err := s.routes.Reach(s.network, r.URL)
	if err != nil {
		return nil, err
	}
	x := new(Exchange) // the store client handles timeouts and host limits
	ctx := httptrace.WithClientTrace(r.Context(), &httptrace.ClientTrace{GotConn: func(info httptrace.GotConnInfo) { x.took(info.Conn) }})
	var auth Auth
	for {
		r = r.Clone(ctx)
		response, err := route.Send(x, route.Pooled, r, &auth)
		if err != nil || !auth.Repeat || (r.ContentLength != 0 && r.GetBody == nil) {
			return response, err
		}
		_ = response.Body.Close() // discard the challenge response
		if r.GetBody == nil {
			continue
		}
		if r.Body, err = r.GetBody(); err != nil {
			return nil, err
		}
	}
}

// Refusal returns the error if a request was blocked by the egress rules, the proxy settings or a proxy, and nil
// otherwise. Such a request never reached its server, and retrying would not help.
func Refusal(err error) *errcode.Error {
	e, ok := errors.AsType[*errcode.Error](err)
	if ok && (e.Code == errcode.Egress || e.Code == errcode.Network || e.Code == errcode.ProxyAuth) {
		return e
	}
	return nil
}
