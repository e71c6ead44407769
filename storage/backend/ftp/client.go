// Package ftp reads and writes files on FTP servers, with or without TLS.
//
// [Client.Open] is the FTP counterpart of web.Client.Open. File versions are identified only by size
// and modification time, which are checked when the file is opened and again after the last byte.
//
// All transfers use passive mode. Data connections always go to the address of the control
// connection, ignoring any address the server returns.
//
// See docs/adr/protocol-clients.md for the design rationale.
package ftp

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"net/url"
	"strings"
	"sync"
	"time"

	"godwit/internal/hostgate"
	"godwit/internal/network"
	"godwit/storage/backend"
	"godwit/storage/backend/fileserver"
	"godwit/transfer/errcode"
	"godwit/transfer/outgoing"
	"godwit/transfer/place"
)

// openTimeout is how long connecting to a server and opening a file may take.
const openTimeout = time.Minute

// Client opens files on FTP servers. It pools connections and is safe for concurrent use.
type Client struct {
	fileserver.Backend

	// Gateway, if not nil, fetches an ftp:// URL through an HTTP proxy after the proxy has refused to open a tunnel.
	// noTunnel is the error from the tunnel request.
	Gateway func(ctx context.Context, req backend.Request, noTunnel error) (*backend.Response, error)

	// transports is keyed by scheme.
	transports map[string]*network.Transport
	*pool
}

// pool holds the state shared by all backends returned by [Client.Bind].
type pool struct {
	mu     sync.Mutex // guards the fields below
	idle   map[account][]*conn
	quirks map[account]*quirks
}

// New returns a new Client.
func New(config network.Config) *Client {
	c := &Client{
		transports: map[string]*network.Transport{
			"ftp":  network.NewTransport(config, "ftp"),
			"ftps": network.NewTransport(config, "ftps"),
		},
		pool: &pool{idle: map[account][]*conn{}, quirks: map[account]*quirks{}},
	}
	publisher := fileserver.Publisher{Protocol: outgoing.ProtocolFTP, NewConn: c.newUploadConn}
	c.Backend = fileserver.NewBackend(publisher, fileserver.Operations{
		Stat:          c.statFile,
		Open:          c.openFile,
		List:          c.listFolder,
		Remove:        c.removeFile,
		RemoveFolder:  c.removeFolder,
		CreateFolders: c.createFolders,
		Rename:        c.renameFile,
	})
	return c
}

// Bind implements [backend.Client].
func (c *Client) Bind(_ backend.Location, guard backend.Guard) (backend.Backend, error) {
	bound := *c
	bound.Guard = guard
	return &bound, nil
}

// statFile implements Stat without the access check. Some servers reject SIZE and MDTM for files that can be
// downloaded. Such a file is reported as missing, even though Open would succeed.
func (c *Client) statFile(ctx context.Context, at backend.Location) (backend.Info, error) {
	req := at.Request()
	req.Method = http.MethodHead
	b, r, err := c.openBody(ctx, req)
	if err != nil {
		return backend.Info{}, err
	}
	_ = r.Body.Close() // the body is empty
	if b != nil && b.undescribed != nil {
		return backend.Info{}, errMissing(b.undescribed)
	}
	return r.Info(), nil
}

// openFile requests a range of a file. Errors are of type *errcode.Error. ctx also applies to reading
// the body, which the caller closes.
func (c *Client) openFile(ctx context.Context, req backend.Request) (*backend.Response, error) {
	_, r, err := c.openBody(ctx, req)
	return r, err
}

// openBody is like Open, but also returns the stream underlying the response body. The stream is nil if the file is
// fetched through the Gateway.
func (c *Client) openBody(ctx context.Context, req backend.Request) (*body, *backend.Response, error) {
	u, err := c.parse(req.URL)
	if err != nil {
		return nil, nil, err
	}
	soon, cancel := hostgate.WithTimeout(ctx, cmp.Or(req.Network.FirstByteTimeout, openTimeout))
	defer cancel()
	b, r, err := c.find(soon, req, u, true)
	if _, ok := errors.AsType[restartError](err); ok {
		b, r, err = c.find(soon, req, u, false)
	}
	if errors.Is(err, network.ErrNoTunnel) && c.Gateway != nil && !place.SchemeNamed(u.Scheme).TLS {
		name, password, ok := c.transports[u.Scheme].Login(cmp.Or(req.Home, req.URL), req.Headers, u)
		req.Headers = nil
		if ok && name != "" {
			req.Headers = []place.Header{place.LoginHeader(name + ":" + password)}
		}
		r, err = c.Gateway(ctx, req, network.Describe(soon, err, u.Host))
		return nil, r, err
	}
	if err != nil {
		e := network.Describe(soon, refused(err), u.Host)
		isMirror := req.Home != "" && place.OriginOf(req.Home) != place.OriginOf(req.URL)
		if e.Code == errcode.Login && isMirror {
			e.Message += "; mirror " + u.Host + " does not receive the main URL's credentials, so add or correct its entry in ~/.netrc"
		}
		return nil, nil, e
	}
	b.ctx = ctx
	if e := b.info.Deliver(ctx, c.transports[u.Scheme], u.Host, req, r, b); e != nil {
		return nil, nil, e
	}
	return b, r, nil
}

// find opens a file on the server. The restart argument selects whether to send REST to start at the requested offset;
// if it is false, the file is read from the beginning.
func (c *Client) find(ctx context.Context, req backend.Request, u *url.URL, restart bool) (b *body, r *backend.Response, err error) {
	_, err = c.command(ctx, c.accountFor(req, u), func(on *conn) (err error) {
		b = &body{client: c, conn: on, path: pathOf(u)}
		r, err = b.begin(req, restart)
		return err
	})
	return b, r, err
}

func (c *Client) parse(raw string) (*url.URL, error) {
	u, err := url.Parse(raw)
	if err != nil || c.transports[u.Scheme] == nil {
		return nil, errcode.Errorf(errcode.URLInvalid, "not an ftp:// or ftps:// URL")
	}
	return u, nil
}

// pathOf returns the path on the server. As in RFC 1738, the path is relative to the login folder
// unless it begins with a second slash.
func pathOf(u *url.URL) string {
	return strings.TrimPrefix(strings.TrimPrefix(u.Path, "/"), "~/")
}

// refused converts a negative reply to a file request into an *errcode.Error. Other errors are returned unchanged.
func refused(err error) error {
	switch code := codeOf(err); {
	case code == 0:
		return err
	case code == codeFileUnavailable:
		return errMissing(err)
	case code == codeNotLoggedIn:
		return errcode.Errorf(errcode.Login, "server requires different credentials for this file: %v", err)
	case code/100 == transientFailure:
		return errcode.Errorf(errcode.StatusRetry, "file is temporarily unavailable: %v", err)
	}
	return errcode.Errorf(errcode.Status, "server rejected the download: %v", err)
}

func errMissing(refusal error) error {
	return errcode.Errorf(errcode.SourceMissing,
		"file not found or not readable (%v); for an absolute path, use ftp://HOST//PATH", refusal)
}
