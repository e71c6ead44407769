// Package sftp reads files from SFTP servers, and writes them there.
//
// [Client] has the methods of endpoint.Client for downloads and of protocol.Client for uploads.
// Size and modification time are all that tells one version of a file from another; both are
// compared when a file is opened and again after its last byte.
//
// A server's host key must be pinned by the request or be in a known_hosts file. There is
// no way to accept any key.
package sftp

import (
	"cmp"
	"context"
	"errors"
	"io/fs"
	"net/url"
	"strings"
	"sync"
	"time"

	"github.com/pkg/sftp"

	"godwit/endpoint"
	"godwit/endpoint/network"
	"godwit/transfer/errcode"
)

// openTimeout is how long connecting to a server and opening a file may take.
const openTimeout = time.Minute

// Config describes a Client.
type Config struct {
	// Endpoint has policy, proxies and time-outs.
	Endpoint network.Config
	// KnownHosts are files in the format of OpenSSH, read anew for each connection. Those
	// that do not exist are left out.
	KnownHosts []string
	// User logs in where a URL names nobody. Keys are files with private keys, and Agent is
	// the socket of an agent, for requests that bring no key. All may be empty.
	User  string
	Keys  []string
	Agent string
}

// Client opens files on SFTP servers. It is safe for concurrent use and keeps
// connections.
type Client struct {
	config    Config
	transport *network.Transport

	mu sync.Mutex // guards what follows
	// idle are the sessions that are kept, links all connections. Turns, by address, are
	// held while a connection is made.
	idle  map[account][]*session
	links map[account][]*link
	turns map[string]chan struct{}
	// inOrder are the accounts whose uploads have failed with several streams.
	inOrder map[account]bool
}

// New makes a Client.
func New(config Config) *Client {
	return &Client{
		config: config, transport: network.NewTransport(config.Endpoint, "sftp"),
		idle: map[account][]*session{}, links: map[account][]*link{}, turns: map[string]chan struct{}{},
	}
}

// Open asks for a range of a file. Errors are *errcode.Error. Ctx also bounds reading
// the body, which the caller closes.
func (c *Client) Open(ctx context.Context, req endpoint.Request) (*endpoint.Response, error) {
	u, err := url.Parse(req.URL)
	if err != nil || u.Scheme != "sftp" {
		return nil, errcode.Errorf(errcode.URLInvalid, "this is no sftp:// URL")
	}
	soon, cancel := context.WithTimeout(ctx, cmp.Or(req.Network.FirstByteTimeout, openTimeout))
	defer cancel()
	b, r, err := c.find(soon, req, u)
	if err != nil {
		return nil, network.Describe(soon, err, u.Host)
	}
	r.Body = c.transport.Watch(ctx, u.Host, r.Length, b)
	return r, nil
}

// find opens a file. A session that was kept may have ended meanwhile.
func (c *Client) find(ctx context.Context, req endpoint.Request, u *url.URL) (*body, *endpoint.Response, error) {
	to := c.accountFor(req, u)
	for {
		s, kept, err := c.session(ctx, to)
		if err != nil {
			return nil, nil, err
		}
		b, r, err := c.open(ctx, s, req, pathOf(u))
		if err == nil || !kept || !isLost(err) {
			return b, r, err
		}
	}
}

// pathOf is the path on the server. As in curl, one that begins with /~/ is in the home
// folder, where a session begins.
func pathOf(u *url.URL) string { return strings.TrimPrefix(u.Path, "/~/") }

// open opens a file in a session, which it takes over.
func (c *Client) open(ctx context.Context, s *session, req endpoint.Request, path string) (*body, *endpoint.Response, error) {
	b := &body{client: c, session: s, aborted: make(chan struct{})}
	err := within(ctx, func() (err error) {
		if b.file, err = s.sftp.Open(path); err != nil {
			return err
		}
		b.info, err = statOf(b.file)
		return err
	})
	if err != nil && ctx.Err() != nil || isLost(err) {
		c.end(s)
		return nil, nil, err
	}
	var r *endpoint.Response
	if err == nil {
		var e *errcode.Error
		if r, e = b.info.Answer(req); e != nil {
			err = e
		}
	}
	if err != nil {
		_ = b.Close()
		return nil, nil, refused(err, path)
	}
	r.Exact = true
	b.at, b.next, b.end = r.Offset, r.Offset, r.Offset+r.Length
	return b, r, nil
}

// statOf says what the server does of an open file.
func statOf(file *sftp.File) (endpoint.File, error) {
	info, err := file.Stat()
	if err != nil {
		return endpoint.File{}, err
	}
	if !info.Mode().IsRegular() {
		return endpoint.File{}, errcode.Errorf(errcode.Status, "this is no file, but a folder or something else")
	}
	found := endpoint.File{Size: info.Size()}
	if info.ModTime().Unix() > 0 { // else the server does not tell it
		found.Modified = info.ModTime()
	}
	return found, nil
}

// refused says why a server does not let a file be read.
func refused(err error, path string) error {
	var status *sftp.StatusError
	switch {
	case errors.Is(err, fs.ErrNotExist):
		text := "there is no such file on the server"
		if strings.HasPrefix(path, "/") {
			text += "; a path in the home folder is written sftp://HOST/~/PATH"
		}
		return &errcode.Error{Code: errcode.SourceMissing, Message: text}
	case errors.Is(err, fs.ErrPermission):
		return &errcode.Error{Code: errcode.Status, Message: "the server does not let this user read the file"}
	case errors.As(err, &status):
		return &errcode.Error{Code: errcode.StatusRetry, Message: "the server cannot read the file now"}
	}
	return err
}
