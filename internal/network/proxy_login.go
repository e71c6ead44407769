package network

import (
	"context"
	"errors"
	"net"
	"net/http"
	"net/url"
	"strings"

	"godwit/transfer/errcode"
)

// This file prevents a rejected proxy password from being sent again. It is often the user's company-wide login, which
// is locked after a few failed attempts.

// beginLogin starts a login attempt at the proxy, or returns the cached error if the proxy recently rejected the
// password. The attempt is nil if there are no credentials. The caller must finish it with [LoginAttempt.endAtProxy].
func (p *proxyDialer) beginLogin(ctx context.Context) (*LoginAttempt, *errcode.Error) {
	if p.url.User == nil {
		return nil, nil
	}
	return p.config.proxyLogins.begin(ctx, p.url.String(), "", loginWait)
}

// endAtProxy finishes a proxy login attempt. passed is true if the proxy served the request.
func (a *LoginAttempt) endAtProxy(passed bool, err error) {
	if e, ok := errors.AsType[*errcode.Error](err); ok && e.Code == errcode.ProxyAuth {
		a.refusedAtLogin(e)
	} else if passed {
		a.accepted()
	}
	a.End()
}

// errProxyAuth returns the error for a failed proxy authentication. h is the proxy's response header, or nil.
func errProxyAuth(proxy string, h http.Header) error {
	subject := strings.TrimSpace("the proxy " + proxy)
	if what := unsupportedDigest(h.Values("Proxy-Authenticate")); what != "" {
		return errcode.Errorf(errcode.ProxyAuth, "%s requires authentication with %s, which godwit does not support; use a local relay such as Px or Cntlm as the proxy", subject, what)
	}
	return errcode.Errorf(errcode.ProxyAuth, "%s requires a valid user name and password", subject)
}

// IsSocksRefusal reports whether err is a SOCKS authentication failure. The SOCKS client has no typed errors for this.
func IsSocksRefusal(err error) bool {
	op, ok := errors.AsType[*net.OpError](err)
	return ok && (strings.Contains(op.Err.Error(), "authentication method") || strings.Contains(op.Err.Error(), "username/password"))
}

// CheckTunnel can be used as [http.Transport.OnProxyConnectResponse]. It converts a 407 response to an
// errcode.ProxyAuth error.
func CheckTunnel(_ context.Context, proxy *url.URL, _ *http.Request, response *http.Response) error {
	if response.StatusCode == http.StatusProxyAuthRequired {
		return errProxyAuth(proxy.Host, nil)
	}
	return nil
}
