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

// This file keeps a proxy's refused password from being sent again. That password is often the user's login for the
// whole company, which a few wrong attempts lock.

// beginLogin begins a use of the proxy's password, or returns the error with which the proxy has just refused it.
// The attempt is nil if there is no login. The caller ends it with [LoginAttempt.endAtProxy].
func (p *proxyDialer) beginLogin(ctx context.Context) (*LoginAttempt, *errcode.Error) {
	if p.url.User == nil {
		return nil, nil
	}
	return p.config.proxyLogins.begin(ctx, p.url.String(), "", loginWait)
}

// endAtProxy ends an attempt. The argument passed reports that the proxy has served the request.
func (a *LoginAttempt) endAtProxy(passed bool, err error) {
	if e, ok := errors.AsType[*errcode.Error](err); ok && e.Code == errcode.ProxyAuth {
		a.refusedAtLogin(e)
	} else if passed {
		a.accepted()
	}
	a.End()
}

// errProxyAuth returns the error for a proxy that wants another login. The header is that of its response, if any.
func errProxyAuth(proxy string, h http.Header) error {
	subject := strings.TrimSpace("the proxy " + proxy)
	if what := unsupportedDigest(h.Values("Proxy-Authenticate")); what != "" {
		return errcode.Errorf(errcode.ProxyAuth, "%s requires authentication with %s, which godwit does not support; use a local relay such as Px or Cntlm as the proxy", subject, what)
	}
	return errcode.Errorf(errcode.ProxyAuth, "%s requires a valid user name and password", subject)
}

// IsSocksRefusal reports whether a SOCKS proxy has refused a login, or wants one. The client has no types for these errors.
func IsSocksRefusal(err error) bool {
	op, ok := errors.AsType[*net.OpError](err)
	return ok && (strings.Contains(op.Err.Error(), "authentication method") || strings.Contains(op.Err.Error(), "username/password"))
}

// CheckTunnel is a value for [http.Transport.OnProxyConnectResponse]. It gives the refusal of a login its code.
func CheckTunnel(_ context.Context, proxy *url.URL, _ *http.Request, response *http.Response) error {
	if response.StatusCode == http.StatusProxyAuthRequired {
		return errProxyAuth(proxy.Host, nil)
	}
	return nil
}
