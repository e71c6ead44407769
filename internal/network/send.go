package network

import (
	"errors"
	"net/http"
	"net/url"
	"time"

	"godwit/transfer/errcode"
	"godwit/transfer/place"
)

// Auth holds the server and proxy authentication state for a request and its retries. The zero value is ready to use.
type Auth struct {
	server, proxy digestLogin
	// Repeat is set if the last response was an authentication challenge that can be answered. The caller should then
	// resend the request with the same Auth.
	Repeat bool
}

// Withheld reports whether the last attempt omitted a deferred login; see [place.DeferredLoginHeader].
func (a *Auth) Withheld() bool { return a.server.withheld }

// Send sends a request, switching from Basic to Digest authentication if the server requires it. It returns an error if the proxy
// rejects its credentials, or if the server offers only Basic when Digest is required.
func (t *Route) Send(x *Exchange, transport *http.Transport, r *http.Request, auth *Auth) (response *http.Response, err error) {
	login := digestRequest{Method: r.Method, Target: r.URL.EscapedPath(), HasBody: r.ContentLength != 0}
	if r.URL.RawQuery != "" || r.URL.ForceQuery {
		login.Target += "?" + r.URL.RawQuery
	}
	if user, password, ok := r.BasicAuth(); ok {
		own := login
		own.Server = r.URL.Scheme + "://" + r.URL.Host
		own.User = user
		own.Password = password
		own.NoBasic = t.digestOnly
		scheme := place.SchemeNamed(r.URL.Scheme)
		own.Deferred = scheme.OverHTTP() && !scheme.TLS && place.IsDeferredLogin(r.Header.Get("Authorization"))
		r.Header.Del("Authorization")
		if credentials := auth.server.Credentials(&t.nonces, own); credentials != "" {
			r.Header.Set("Authorization", credentials)
		}
	}
	if t.forwards && !place.SchemeNamed(r.URL.Scheme).TLS {
		attempt, e := t.proxy.beginLogin(r.Context())
		if e != nil {
			return nil, e
		}
		// A proxy may reject a request before checking the password, so only a successful response confirms it.
		defer func() { attempt.endAtProxy(response != nil && response.StatusCode < http.StatusBadRequest, err) }()
		t.proxy.authorize(r, login, &auth.proxy)
		r = withForwarded(r)
	}
	if !place.SchemeNamed(r.URL.Scheme).OverHTTP() {
		if !t.forwards {
			return nil, errcode.Errorf(errcode.Internal, "%s:// URLs require an HTTP proxy for this request", r.URL.Scheme)
		}
		// net/http proxies only http:// URLs. To send another scheme, pass the real URL in Opaque, which is written unchanged.
		r.URL = &url.URL{Scheme: "http", Host: r.URL.Host, Opaque: r.URL.String()}
	}
	x.isHEAD.Store(r.Method == http.MethodHead)
	auth.Repeat = false
	pass := x.pass.Load()
	var via http.RoundTripper = transport
	if pass != nil && place.SchemeNamed(r.URL.Scheme).TLS && (x.mayStream || isRead(r)) { // all reads show the host's sizes
		via = streamer{x: x, host: t.streams.get(r.URL.Host), pooled: transport}
	}
	response, err = RoundTrip(pass, via, r)
	if err != nil {
		_, x.refused = errors.AsType[refusedError](err)
		return nil, err
	}
	switch response.StatusCode {
	case http.StatusUnauthorized:
		values := response.Header.Values("Www-Authenticate")
		auth.Repeat = auth.server.Refused(values)
		if auth.server.request.NoBasic && !offers(parseChallenges(values), "digest") {
			_ = response.Body.Close()
			e := StatusError(http.StatusUnauthorized, nil, time.Time{})
			e.Message += " and does not offer Digest, so the password was not sent; omit --digest to send it as Basic"
			return nil, e
		}
	case http.StatusProxyAuthRequired:
		auth.Repeat = auth.proxy.Refused(response.Header.Values("Proxy-Authenticate"))
		if !auth.Repeat {
			_ = response.Body.Close()
			return nil, errProxyAuth(t.Proxy, response.Header)
		}
	}
	return response, nil
}
