package ftp

import (
	"bufio"
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"net"
	"net/url"
	"strconv"
	"strings"

	"godwit/internal/hostgate"
	"godwit/internal/network"
	"godwit/storage/backend"
	"godwit/transfer/errcode"
	"godwit/transfer/hostlimit"
	"godwit/transfer/place"
)

const (
	// explicitPort is the port that uses explicit TLS, negotiated after the greeting.
	explicitPort = "21"
	// codeLoggedIn in a greeting means that no login is needed.
	codeLoggedIn = 230
	// codeInvalidLogin indicates a rejected login, even though 4xx codes normally indicate transient failures.
	codeInvalidLogin = 430
	// Credentials for anonymous login, used when none are provided.
	anonymousUser     = "anonymous"
	anonymousPassword = "anonymous@"
)

// account holds the settings that requests must have in common to share connections.
type account struct {
	scheme string
	// host is the server's host name, and address is its host:port.
	host, address  string
	gate           hostlimit.Key
	user, password string
	network        place.Network
}

func (c *Client) accountFor(req backend.Request, u *url.URL) account {
	port := cmp.Or(u.Port(), strconv.Itoa(place.SchemeNamed(u.Scheme).Port))
	to := account{
		scheme:   u.Scheme,
		host:     u.Hostname(),
		address:  net.JoinHostPort(u.Hostname(), port),
		gate:     hostlimit.Key(u.Host),
		user:     anonymousUser,
		password: anonymousPassword,
		network:  req.Network,
	}
	if name, password, ok := c.transports[u.Scheme].Login(cmp.Or(req.Home, req.URL), req.Headers, u); ok && name != "" {
		to.user = name
		to.password = password
	}
	return to
}

// connect connects to a server and logs in. An ftps URL does not say whether TLS is implicit or explicit, so connect
// uses implicit TLS unless the port is the standard FTP port or the server sends a plaintext greeting.
func (c *Client) connect(ctx context.Context, to account, pass *hostgate.Pass) (on *conn, err error) {
	err = c.transports[to.scheme].Logins.Connect(ctx, to, func() (err error) {
		explicit := strings.HasSuffix(to.address, ":"+explicitPort)
		on, err = c.connectBy(ctx, to, pass, explicit)
		if !explicit && errors.As(err, new(tls.RecordHeaderError)) {
			on, err = c.connectBy(ctx, to, pass, true)
		}
		return err
	})
	return on, err
}

func (c *Client) connectBy(ctx context.Context, to account, pass *hostgate.Pass, explicit bool) (*conn, error) {
	transport := c.transports[to.scheme]
	counted := pass.NewConn()
	wire, err := transport.Dial(ctx, to.network, to.address)
	if err != nil {
		counted.Closed()
		return nil, err
	}
	counted.Opened(network.Socket(wire))
	on := &conn{
		account:   to,
		transport: transport,
		quirks:    c.quirksOf(to),
		wire:      wire,
		counted:   counted,
		out:       wire,
		in:        bufio.NewReader(wire),
	}
	done := on.within(ctx)
	err = on.logIn(explicit)
	done()
	if err == nil && on.lost {
		err = context.Cause(ctx)
	}
	if on.closing || on.crowded {
		pass.Report(hostlimit.TooManyConnections)
	}
	if err != nil {
		on.disconnect()
		return nil, err
	}
	on.loggedIn.Store(true)
	on.quirks.sessions.Add(1)
	return on, nil
}

// logIn prepares a new connection for transfers.
func (c *conn) logIn(explicit bool) error {
	secure := place.SchemeNamed(c.account.scheme).TLS
	if secure && !explicit {
		if err := c.startTLS(); err != nil {
			return err
		}
	}
	greeting, err := c.final()
	if err != nil {
		return c.setupFailed(err, "server refused the connection")
	}
	if secure && explicit {
		if err := c.negotiateTLS(); err != nil {
			return err
		}
	}
	// If a user name was given, log in even if the server does not require it, because the server may have an account
	// for that user.
	if greeting.code != codeLoggedIn || c.account.user != anonymousUser {
		if err := c.authenticate(); err != nil && (greeting.code != codeLoggedIn || !isPermanent(err)) {
			return c.loginFailed(err)
		}
	}
	return c.configure()
}

func (c *conn) negotiateTLS() error {
	_, err := c.ask("AUTH", "TLS")
	if isPermanent(err) {
		if _, older := c.ask("AUTH", "SSL"); older == nil {
			err = nil
		}
	}
	if err != nil {
		return c.setupFailed(err, "server does not support TLS on this port")
	}
	return c.startTLS()
}

func (c *conn) authenticate() error {
	r, err := c.ask("USER", c.account.user)
	if err == nil && r.class() == intermediate && r.code != codeNeedAccount {
		// Some servers require the space after PASS even if the password is empty.
		if c.account.password == "" {
			r, err = c.ask("PASS ", "")
		} else {
			r, err = c.ask("PASS", c.account.password)
		}
	}
	if err == nil && r.class() != completed {
		return r
	}
	return err
}

// configure sets connection options after login.
func (c *conn) configure() error {
	switch features, err := c.optional("FEAT", ""); {
	case err == nil:
		c.features = *features
	case !isRefusal(err):
		return c.setupFailed(err, "server closed the connection")
	}
	if c.features.offers("UTF8") {
		if _, err := c.optional("OPTS", "UTF8 ON"); err != nil && !isRefusal(err) {
			return c.setupFailed(err, "server closed the connection")
		}
	}
	if err := c.run("TYPE", "I"); err != nil {
		return c.setupFailed(err, "server rejected binary mode")
	}
	if c.dataTLS == nil {
		return nil
	}
	err := c.run("PBSZ", "0")
	if err == nil || isRefusal(err) {
		err = c.run("PROT", "P")
	}
	return c.setupFailed(err, "server does not support encrypted data connections")
}

// setupFailed converts a negative reply received during connection setup to an *errcode.Error. The permanent argument
// is the message prefix to use for a permanent failure. Other errors are returned unchanged.
func (c *conn) setupFailed(err error, permanent string) error {
	r, ok := errors.AsType[*reply](err)
	if !ok {
		return err
	}
	c.crowded = isBusy(r)
	if r.class() == transientFailure || c.crowded {
		e := errcode.Errorf(errcode.StatusRetry, "server is temporarily unavailable: %v", c.withoutPassword(r))
		e.Err = backend.ErrBusy
		return e
	}
	return errcode.Errorf(errcode.Status, "%s: %v", permanent, c.withoutPassword(r))
}

// isBusy reports whether r indicates too many connections. It inspects the text, because many servers use the "login
// failed" code for this.
func isBusy(r *reply) bool {
	aboutNumber := r.mentions("too many", "maximum", "limit", "more than", "simultaneous", "concurrent", "already connected")
	return aboutNumber && !r.mentions("fail", "attempt", "tries", "incorrect")
}

// loginFailed returns the error for a reply to USER or PASS.
func (c *conn) loginFailed(err error) error {
	r, ok := errors.AsType[*reply](err)
	if !ok || isBusy(r) || (r.class() == transientFailure && r.code != codeInvalidLogin) {
		return c.setupFailed(err, "")
	}
	hint := ""
	switch {
	case r.code == codeNeedAccount:
		hint = "; FTP accounts (ACCT) are not supported"
	case c.dataTLS == nil && r.mentions("tls", "ssl", "encrypt", "secure"):
		hint = "; use ftpes:// or ftps://"
	}
	return errcode.Errorf(errcode.Login, "login failed for %s: %v%s", c.account.user, c.withoutPassword(r), hint)
}

// withoutPassword redacts the password in a reply, because some servers echo the command.
func (c *conn) withoutPassword(r *reply) *reply {
	if c.account.password == "" || c.account.password == anonymousPassword {
		return r
	}
	return &reply{code: r.code, lines: []string{strings.ReplaceAll(r.text(), c.account.password, "***")}}
}
