// Package sftp reads and writes files on SFTP servers.
//
// Only size and modification time distinguish the versions of a file; both are compared when a file
// is opened and again after its last byte. A file ends where the server reports its end, regardless
// of the reported size. Uploads are the work of [fileserver.Publisher].
//
// A server's host key must be pinned by the request or be in a known_hosts file. There is no option
// to accept arbitrary keys.
package sftp

import (
	"cmp"
	"context"
	"errors"
	"io/fs"
	"net/http"
	"net/url"
	"strings"
	"sync"
	"time"

	"github.com/pkg/sftp"

	"godwit/internal/network"
	"godwit/storage/backend"
	"godwit/storage/backend/fileserver"
	"godwit/transfer/errcode"
	"godwit/transfer/outgoing"
	"godwit/transfer/place"
)

// openTimeout is how long connecting to a server and opening a file may take.
const openTimeout = time.Minute

// Config describes a Client.
type Config struct {
	// Endpoint holds the egress policy, the proxies and the timeouts.
	Endpoint network.Config
	// KnownHosts lists files in OpenSSH format, which are read again for each connection. Missing
	// files are ignored.
	KnownHosts []string
	// User is the login name for URLs without a user. Keys lists private key files, and Agent is
	// the socket of an SSH agent. Keys and Agent are used for requests that have no key of their
	// own. All three fields may be empty.
	User  string
	Keys  []string
	Agent string
	// Personal means that requests come from the user of this process, so that their SSH configuration
	// may name files.
	Personal bool
}

// Client opens files on SFTP servers. It is safe for concurrent use and keeps
// connections.
type Client struct {
	fileserver.Publisher

	config    Config
	transport *network.Transport
	guard     backend.Guard
	*pool
}

// pool is what the results of [Client.Bind] share.
type pool struct {
	mu sync.Mutex // guards what follows
	// idle holds the idle sessions, and links holds all connections. turns holds one semaphore for
	// each address, which limits how many connections are being opened at a time.
	idle  map[account][]*session
	links map[account][]*link
	turns map[string]chan struct{}
	// inOrder holds the accounts for which an upload with several streams has failed. Later uploads
	// to them use one stream.
	inOrder map[account]bool
	// pinnedTypes are the types of the host keys that have matched a fingerprint.
	pinnedTypes map[string]string
	// retained holds the files that are kept open because further ranges may be requested.
	retained map[download][]*handle
}

// New returns a new Client.
func New(config Config) *Client {
	c := &Client{
		config:    config,
		transport: network.NewTransport(config.Endpoint, "sftp"),
		pool: &pool{
			idle:     map[account][]*session{},
			links:    map[account][]*link{},
			turns:    map[string]chan struct{}{},
			retained: map[download][]*handle{},
		},
	}
	c.Publisher = fileserver.Publisher{Protocol: outgoing.ProtocolSFTP, NewConn: c.newUploadConn}
	return c
}

// statFile implements [backend.Backend].
func (c *Client) statFile(ctx context.Context, at backend.Location) (backend.Info, error) {
	return backend.StatByHead(ctx, c.openRange, at)
}

// openRange requests a range of a file. Errors are of type *errcode.Error. ctx also applies to reading
// the body, which the caller closes.
func (c *Client) openRange(ctx context.Context, req backend.Request) (*backend.Response, error) {
	u, err := url.Parse(req.URL)
	if err != nil || !place.SchemeNamed(u.Scheme).SSH {
		return nil, errcode.Errorf(errcode.URLInvalid, "this is not an sftp:// URL")
	}
	soon, cancel := context.WithTimeout(ctx, cmp.Or(req.Network.FirstByteTimeout, openTimeout))
	defer cancel()
	file := download{c.accountFor(req, u), pathOf(u), ctx.Done()}
	var r *backend.Response
	if req.Method == http.MethodHead {
		r, err = c.head(soon, req, file)
	} else {
		r, err = c.get(ctx, soon, req, file, u.Host)
	}
	if err != nil {
		return nil, network.Describe(soon, refused(err, file.path), u.Host)
	}
	return r, nil
}

// pathOf returns the path on the server. As in curl, a path that begins with /~/ is relative to the
// home folder, where a session begins.
func pathOf(u *url.URL) string { return strings.TrimPrefix(u.Path, "/~/") }

// inSession runs a request in a session, and returns the session if the request succeeds. An idle
// session may have ended in the meantime.
func (c *Client) inSession(ctx context.Context, to account, request func(*session) error) (*session, error) {
	for {
		s, kept, err := c.session(ctx, to)
		if err != nil {
			return nil, err
		}
		switch err = within(ctx, func() error { return request(s) }); {
		case err == nil:
			return s, nil
		case isRefusal(err):
			c.give(s)
			return nil, err
		}
		c.end(s)
		if !kept || !isLost(err) {
			return nil, err
		}
	}
}

// head describes a file without opening it, because some servers (mailboxes) let a file be opened
// only once.
func (c *Client) head(ctx context.Context, req backend.Request, file download) (*backend.Response, error) {
	var attributes fs.FileInfo
	s, err := c.inSession(ctx, file.account, func(s *session) (err error) {
		if attributes, err = s.sftp.Stat(file.path); !isRefusal(err) || errors.Is(err, fs.ErrNotExist) {
			return err
		}
		switch there, lookupErr := lookup(s, file.path); {
		case errors.Is(lookupErr, fs.ErrNotExist), optional(lookupErr) != nil:
			return lookupErr
		case lookupErr == nil && there.Mode()&fs.ModeSymlink == 0:
			attributes = there
			return nil
		}
		return err
	})
	info := fileserver.UnknownFile
	if err == nil {
		c.give(s)
		info, err = describe(attributes)
	}
	if err != nil && (!isRefusal(err) || errors.Is(err, fs.ErrNotExist)) {
		return nil, err
	}
	r, e := info.Answer(req)
	if e != nil {
		return nil, e
	}
	r.Body = http.NoBody
	return r, nil
}

// get opens a range of a file. The argument soon is the context for opening the file, and ctx is
// the context for reading it.
func (c *Client) get(ctx, soon context.Context, req backend.Request, file download, host string) (*backend.Response, error) {
	h, info, err := c.openFile(soon, file)
	if err != nil {
		return nil, err
	}
	r, e := info.Answer(req)
	if e != nil {
		c.closeFile(soon, h)
		return nil, e
	}
	r.Exact = true
	b := &body{
		ctx:     ctx,
		client:  c,
		handle:  h,
		info:    info,
		aborted: make(chan struct{}),
		at:      r.Offset,
		next:    r.Offset,
		horizon: r.Offset + r.Length,
		toEnd:   info.ReadsToEnd(r),
		retain:  req.Retain && r.Ranges && !info.Small() && !req.DescribesOnly(),
	}
	if b.toEnd {
		b.horizon = max(info.Size, 0)
	}
	if e := info.Deliver(ctx, c.transport, host, req, r, b); e != nil {
		return nil, e
	}
	return r, nil
}

// openFile opens and describes a file, or takes a handle that was retained for it.
func (c *Client) openFile(ctx context.Context, file download) (*handle, fileserver.File, error) {
	for h := c.takeRetained(file); h != nil; h = c.takeRetained(file) {
		if info, err := h.stat(ctx); err == nil {
			return h, info, nil
		}
		c.end(h.session)
	}
	h := &handle{path: file.path}
	s, err := c.inSession(ctx, file.account, func(s *session) (err error) {
		h.file, err = s.sftp.Open(file.path)
		return err
	})
	if err != nil {
		return nil, fileserver.File{}, err
	}
	h.session = s
	info, err := h.stat(ctx)
	if err != nil {
		c.closeFile(ctx, h)
		return nil, info, err
	}
	return h, info, nil
}

// refused returns the error for a file that the server refuses to read.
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
