package web

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"godwit/storage/backend"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
)

// loginFor returns the credentials to send in place of the user's Authorization header. They come from the redirect URL
// or, after a redirect to another host, from the user's stored logins for that host.
func (c *Client) loginFor(h *hop) (login place.Header, ok bool) {
	name, password, ok := strings.Cut(h.login, ":")
	if !ok && h.trusted {
		return place.Header{}, false
	}
	if c.config.Login != nil && password == "" {
		if stored, secret, found := c.config.Login(h.url.Hostname()); found && (!ok || stored == name) {
			return place.DeferredLoginHeader(stored + ":" + secret), true
		}
	}
	return place.LoginHeader(h.login), ok
}

// followOnce is like follow, but does not resend a password that the server recently rejected. The entire redirect
// chain counts as one login attempt, because a server may redirect before checking the password.
func (c *Client) followOnce(ctx context.Context, req *backend.Request, h hop) (*backend.Response, *errcode.Error) {
	// A login server may redirect back to the original server. Starting a second attempt for that origin would deadlock
	// waiting for the first.
	origin := h.origin()
	if slices.Contains(h.attempted, origin) {
		return c.follow(ctx, req, h)
	}
	var headers []place.Header
	if login, ok := c.loginFor(&h); ok {
		headers = []place.Header{login}
	} else if h.trusted {
		headers = req.Headers
	}
	attempt, e := c.routes.Logins.Request(ctx, h.method, h.url, headers, req.Network, c.OneLogin)
	if e != nil {
		return nil, e
	}
	if attempt == nil {
		return c.follow(ctx, req, h)
	}
	defer attempt.End()
	h.attempted = append(slices.Clip(h.attempted), origin)
	r, e := c.follow(attempt.Context(ctx), req, h)
	if e == nil {
		attempt.Responded(http.StatusOK, nil)
	} else if e.Subject == h.url.Host {
		attempt.Responded(e.Status, func() *errcode.Error { return e })
	}
	return r, e
}

// explainLogin adds to an authentication error which server rejected the request and which credentials it was sent, if
// any. Without this, a user might suspect a correct password that was never sent to that server, as happens after a
// redirect. The error is unchanged if the server got the credentials that the user supplied with the request.
func (c *Client) explainLogin(h *hop, e *errcode.Error) {
	if h.withheld {
		explainWithheld(h, e)
		return
	}
	login, sent := c.loginFor(h)
	forbidden := sent && e.Status == http.StatusForbidden
	unauthorized := e.Status == http.StatusUnauthorized || e.Code == errcode.Login
	rejected := unauthorized || forbidden
	sentAsSupplied := h.trusted && h.login == ""
	if !rejected || sentAsSupplied {
		return
	}
	server := h.origin()
	if h.redirects > 0 {
		server += " (redirect target)"
	}
	var cause, advice string
	switch {
	case !sent:
		cause = "was sent no credentials: a password or token is sent only to the server it was given for"
		advice = fmt.Sprintf("add \"machine %s login NAME password PASSWORD\" to ~/.netrc", h.url.Hostname())
		if c.config.Login == nil {
			advice += " and run the command without --server (a service ignores your ~/.netrc)"
		}
		if h.redirects == 0 { // the user cannot change a redirect URL
			advice += ", or pass credentials with a URL on that server"
		}
	case !place.IsDeferredLogin(login.Value) && h.login != "":
		cause = "rejected the credentials in the redirect URL"
		advice = "request a new URL"
	case forbidden: // may affect only this file, so the password is still sent for others
		cause = "was sent credentials from ~/.netrc"
		advice = "check the entry for " + h.url.Hostname() + ", and that the account can read this file"
	default:
		cause = "rejected the credentials from ~/.netrc"
		advice = "correct the entry for " + h.url.Hostname()
	}
	e.Message = fmt.Sprintf("%s: %s %s; %s", errcode.WithoutAdvice(e.Message), server, cause, advice)
}

// explainWithheld adds a hint to the errors with which a server may hide a file from anonymous users.
func explainWithheld(h *hop, e *errcode.Error) {
	if e.Status != http.StatusForbidden && e.Status != http.StatusNotFound {
		return
	}
	e.Message = errcode.WithoutAdvice(e.Message) + ": " + h.origin() + " did not ask for the password in ~/.netrc, so it was not sent"
	if h.trusted {
		e.Message += "; check the URL, or pass --user NAME to send it"
	}
}
