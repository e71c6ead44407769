// Package ftp reads and writes files on FTP servers, with or without TLS.
//
// [Client.Open] is what web.Client.Open is for HTTP. Size and modification time are
// all that tells one version of a file from another; both are compared when a file is
// opened and again after its last byte.
//
// Servers connect to nobody: transfers are passive, and data comes from the very address
// of the control connection, whatever a server says.
package ftp

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/textproto"
	"net/url"
	"strings"
	"sync"
	"time"

	"github.com/jlaffaye/ftp"

	"godwit/internal/network"
	"godwit/storage/backend"
	"godwit/transfer/chars"
	"godwit/transfer/errcode"
)

// openTimeout is how long connecting to a server and opening a file may take.
const openTimeout = time.Minute

// Client opens files on FTP servers. It is safe for concurrent use and keeps
// connections.
type Client struct {
	// transports are by scheme.
	transports map[string]*network.Transport

	mu   sync.Mutex // guards idle, the connections that are kept
	idle map[account][]*conn
}

// New makes a Client.
func New(config network.Config) *Client {
	return &Client{
		transports: map[string]*network.Transport{"ftp": network.NewTransport(config, "ftp"), "ftps": network.NewTransport(config, "ftps")},
		idle:       map[account][]*conn{},
	}
}

// Stat implements [backend.Backend]. Some servers send files that they refuse to describe. Stat
// reports such a file as missing, although Open would succeed.
func (c *Client) Stat(ctx context.Context, at backend.Location) (backend.Info, error) {
	req := at.Request()
	req.Method = http.MethodHead
	b, r, err := c.openBody(ctx, req)
	if err != nil {
		return backend.Info{}, err
	}
	_ = r.Body.Close() // the body is empty
	if b.undescribed {
		return backend.Info{}, errMissing()
	}
	return r.Info(), nil
}

// Open asks for a range of a file. Errors are *errcode.Error. Ctx also bounds reading
// the body, which the caller closes.
func (c *Client) Open(ctx context.Context, req backend.Request) (*backend.Response, error) {
	_, r, err := c.openBody(ctx, req)
	return r, err
}

// openBody is Open, and also returns the stream behind the body.
func (c *Client) openBody(ctx context.Context, req backend.Request) (*body, *backend.Response, error) {
	u, err := url.Parse(req.URL)
	if err != nil || c.transports[u.Scheme] == nil {
		return nil, nil, errcode.Errorf(errcode.URLInvalid, "this is no ftp:// or ftps:// URL")
	}
	soon, cancel := context.WithTimeout(ctx, cmp.Or(req.Network.FirstByteTimeout, openTimeout))
	defer cancel()
	b, r, err := c.find(soon, req, u, true)
	if errors.Is(err, errNoRestart) {
		b, r, err = c.find(soon, req, u, false)
	}
	if err != nil {
		return nil, nil, network.Describe(soon, err, u.Host)
	}
	b.ctx = ctx
	if e := b.info.Deliver(ctx, c.transports[u.Scheme], u.Host, req, r, b); e != nil {
		return nil, nil, e
	}
	return b, r, nil
}

// find opens a file; without restart, at its first byte. A connection that was kept may have ended
// meanwhile.
func (c *Client) find(ctx context.Context, req backend.Request, u *url.URL, restart bool) (*body, *backend.Response, error) {
	to := c.accountFor(req, u)
	for kept := c.take(to); kept != nil; kept = c.take(to) {
		b, r, err := c.open(ctx, kept, req, pathOf(u), restart)
		if err == nil || !kept.lost || errors.Is(err, errNoRestart) || ctx.Err() != nil {
			return b, r, err
		}
	}
	fresh, err := c.connect(ctx, to)
	if err != nil {
		return nil, nil, err
	}
	return c.open(ctx, fresh, req, pathOf(u), restart)
}

// pathOf is the path on the server: as RFC 1738 has it, from the folder in which a login
// begins unless it begins with a second slash.
func pathOf(u *url.URL) string {
	return strings.TrimPrefix(strings.TrimPrefix(u.Path, "/"), "~/")
}

// open opens a file on a connection, which it gives back if it fails.
func (c *Client) open(ctx context.Context, on *conn, req backend.Request, path string, restart bool) (*body, *backend.Response, error) {
	b := &body{client: c, conn: on, path: path}
	done := on.within(ctx)
	r, err := b.begin(req, restart)
	done()
	if err != nil {
		c.give(on)
		return nil, nil, refused(err)
	}
	return b, r, nil
}

// codeOf is the code of a server's answer, 0 for another error.
func codeOf(err error) int {
	var answer *textproto.Error
	if errors.As(err, &answer) {
		return answer.Code
	}
	return 0
}

// replyOf quotes the first line of the server's reply in an error.
func replyOf(err error) string {
	reply, _ := errors.AsType[*textproto.Error](err)
	line, _, _ := strings.Cut(reply.Msg, "\n")
	return chars.Printable(fmt.Sprintf("%d %.200s", reply.Code, line))
}

// refused says what the answer of a server means.
func refused(err error) error {
	code := codeOf(err)
	switch {
	case code == 0:
		return err
	case code == ftp.StatusFileUnavailable:
		return errMissing()
	case code == ftp.StatusNotLoggedIn:
		return &errcode.Error{Code: errcode.Login, Message: "the server wants another login for this file"}
	case code >= 500:
		return errcode.Errorf(errcode.Status, "the server refuses to send the file: %s", replyOf(err))
	}
	return errcode.Errorf(errcode.StatusRetry, "the server cannot send the file now: %s", replyOf(err))
}

func errMissing() error {
	return &errcode.Error{Code: errcode.SourceMissing, Message: "there is no such file on the server, or this user may not read it; a path from the root is written ftp://HOST//PATH"}
}
