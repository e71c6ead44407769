// Package sftp reads and writes files on SFTP servers.
//
// File versions are identified only by size and modification time, which are checked when the file is
// opened and again after the last byte. Reads continue until the server reports EOF, regardless of the
// reported size. Uploads are handled by [fileserver.Publisher].
//
// Each large file gets its own session. On recognized servers, listings, single requests and small files
// ([backend.WithSmallFile]) share sessions, with less concurrency if the server cannot keep up. Unless the
// server is known not to delete files on read, each file is opened only once, and stat on an open file is
// a last resort.
//
// A server's host key must be pinned by the request or be in a known_hosts file. There is no option
// to accept arbitrary keys.
//
// See docs/adr/protocol-clients.md for the design rationale.
package sftp

import (
	"cmp"
	"context"
	"errors"
	"io/fs"
	"net/http"
	"net/url"
	"strings"
	"time"

	"godwit/internal/hostgate"
	"godwit/internal/network"
	"godwit/storage/backend"
	"godwit/storage/backend/fileserver"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/outgoing"
	"godwit/transfer/place"
)

// openTimeout is the timeout for connecting to a server, and for lack of progress while opening a file.
const openTimeout = time.Minute

// Config configures a Client.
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
	// Personal indicates that requests come from the user running this process, so their SSH configuration may refer to
	// files.
	Personal bool
}

// Client opens files on SFTP servers. It pools connections and is safe for concurrent use.
type Client struct {
	fileserver.Backend

	config    Config
	transport *network.Transport
	*pool
}

// New returns a new Client.
func New(config Config) *Client {
	c := &Client{
		config:    config,
		transport: network.NewTransport(config.Endpoint, "sftp"),
		pool: &pool{
			groups:       map[account]*group{},
			limits:       map[account]limits{},
			conns:        map[account][]*sharedConn{},
			loginPermits: map[serverName]chan struct{}{},
			fallbacks:    map[serverName]hostFallback{},
			retained:     map[download][]*handle{},
		},
	}
	publisher := fileserver.Publisher{Protocol: outgoing.ProtocolSFTP, NewConn: c.newUploadConn}
	c.Backend = fileserver.NewBackend(publisher, fileserver.Operations{
		Stat:          c.statFile,
		Open:          c.openRange,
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

// statFile implements Stat without the access check.
func (c *Client) statFile(ctx context.Context, at backend.Location) (backend.Info, error) {
	return backend.StatByHead(ctx, c.openRange, at)
}

// openRange requests a range of a file. Errors are of type *errcode.Error. ctx also applies to reading
// the body, which the caller closes.
func (c *Client) openRange(ctx context.Context, req backend.Request) (*backend.Response, error) {
	u, err := url.Parse(req.URL)
	if err != nil || !place.SchemeNamed(u.Scheme).SSH {
		return nil, errcode.Errorf(errcode.URLInvalid, "not an sftp:// URL")
	}
	file := download{c.accountFor(req, u), pathOf(u), ctx.Done()}
	var r *backend.Response
	if req.Method == http.MethodHead {
		r, err = c.head(ctx, req, file)
	} else {
		r, err = c.get(ctx, req, file, u.Host)
	}
	if err != nil {
		return nil, network.Describe(ctx, refused(err, file.path), u.Host)
	}
	return r, nil
}

// pathOf returns the path on the server. As in curl, a path that begins with /~/ is relative to the
// home folder, where a session begins.
func pathOf(u *url.URL) string { return strings.TrimPrefix(u.Path, "/~/") }

// withPath runs requests with the path of a location on its server. If the server rejects them, it returns the status.
// Other errors are of type *errcode.Error.
func (c *Client) withPath(ctx context.Context, at backend.Location, requests func(r caller, name string) error) error {
	u, err := url.Parse(at.URL())
	if err != nil {
		return errcode.Errorf(errcode.URLInvalid, "not an sftp:// URL")
	}
	err = c.inSession(ctx, c.accountFor(at.Request(), u), func(r caller) error { return requests(r, pathOf(u)) })
	if optional(err) != nil {
		return network.Describe(ctx, err, u.Host)
	}
	return err
}

// head stats a file without opening it, because delete-on-read servers allow a file to be opened only once.
func (c *Client) head(ctx context.Context, req backend.Request, file download) (*backend.Response, error) {
	var info fileserver.File
	var notAFile error
	err := c.inSession(ctx, file.account, func(r caller) (err error) {
		info, err = r.describePath(file.path)
		if errcode.Has(err, errcode.Status) { // the session stays usable
			notAFile = err
			return nil
		}
		return err
	})
	if err := cmp.Or(err, notAFile); err != nil {
		return nil, err
	}
	r, e := info.Answer(req)
	if e != nil {
		return nil, e
	}
	r.Body = http.NoBody
	return r, nil
}

// get opens a range of a file.
func (c *Client) get(ctx context.Context, req backend.Request, file download, host string) (*backend.Response, error) {
	b, err := c.openBody(ctx, req, file)
	if err != nil {
		return nil, err
	}
	info := b.info
	r, e := info.Answer(req)
	if e != nil {
		_ = b.Close() // never fails
		return nil, e
	}
	r.Exact = true
	r.OpenOnce = !b.reader.keepsFiles
	b.anySize = req.Growing || req.HasChecksum
	toEnd := info.ReadsToEnd(r)
	end := r.Offset + r.Length
	if toEnd {
		end = max(info.Size, 0)
	}
	if ahead := b.reader; !ahead.toEnd || ahead.horizon != end {
		b.reader = newReader(ahead.caller, b.handle.file, r.Offset, end, toEnd)
	}
	if b.reader.keepsFiles && !b.reader.alone && info.Small() && !req.DescribesOnly() {
		// Read the small file before returning the body. In a shared session it may have to wait behind other files,
		// and the body's stall detection would mistake that wait for an unresponsive server.
		b.reader.timeout = c.transport.Config().StallTimeout
		b.err = b.reader.load()
		if b.err != nil {
			_ = b.Close() // never fails
			return nil, stalled()
		}
	}
	b.reader.timeout = 0
	readsLargeFile := !info.Small() && !req.DescribesOnly()
	if req.Retain && r.Ranges && readsLargeFile {
		b.retain = true
	}
	if e := info.Deliver(ctx, c.transport, host, req, r, b); e != nil {
		return nil, e
	}
	return r, nil
}

// openBody opens and stats a file, or reuses a retained handle for it. If the file's size can be guessed, the body's
// reader has already requested the whole file.
func (c *Client) openBody(ctx context.Context, req backend.Request, file download) (*body, error) {
	for h := c.takeRetained(file); h != nil; h = c.takeRetained(file) {
		pass, err := hostgate.Enter(ctx, hostgate.Request{Continues: h.lease.pass})
		if err != nil {
			c.retain(ctx, h)
			return nil, err
		}
		h.lease.pass = pass
		if b, err := h.newBody(ctx, content.UnknownSize); err == nil {
			b.retain = req.DescribesOnly()
			return b, nil
		}
	}
	size, small := c.smallSize(ctx, req, file)
	u := useAlone
	if small {
		u = useRead
	}
	h := &handle{path: file.path}
	var declined *errcode.Error
	var err error
	h.lease, err = c.withLease(ctx, file.account, u, func(r caller) (err error) {
		if r.keepsFiles {
			return h.open(r)
		}
		declined, err = h.openCarefully(r, req)
		return err
	})
	if err != nil {
		return nil, err
	}
	if declined != nil {
		h.lease.release(false)
		return nil, declined
	}
	readsAll := req.Offset <= 0 && req.Length == content.UnknownSize
	if !small || !h.lease.ordered || !readsAll {
		size = content.UnknownSize
	}
	return h.newBody(ctx, size)
}

// smallSize returns the probable size of a file that is small enough to share a session. If the caller knows no size and
// there is a session to share, it asks the server, which takes one round trip where a login takes ten.
func (c *Client) smallSize(ctx context.Context, req backend.Request, file download) (size int64, small bool) {
	size, small = backend.SmallFileSize(ctx)
	isUnknown := !small && req.Size < 0 && req.KnownSize <= 0
	if !isUnknown || !c.HasSharedSession(req.Location()) {
		return size, small
	}
	var found attributes
	err := c.inSession(ctx, file.account, func(r caller) (err error) {
		found, err = r.stat(packetStat, file.path)
		return err
	})
	isSmall := 0 < found.size && found.size <= backend.SmallFile
	return found.size, err == nil && isSmall // opening the file reports any error
}

// stalled returns the error for a server that stops making progress on a transfer.
func stalled() error { return errcode.Errorf(errcode.Stall, "server stopped responding") }

// refused converts the server's rejection of a read into an *errcode.Error. Other errors are returned unchanged.
func refused(err error, path string) error {
	switch {
	case !isRefusal(err):
		return err
	case errors.Is(err, fs.ErrNotExist):
		text := "no such file on the server"
		if strings.HasPrefix(path, "/") {
			text += "; for a path in the home folder, use sftp://HOST/~/PATH"
		}
		return &errcode.Error{Code: errcode.SourceMissing, Message: text}
	case errors.Is(err, fs.ErrPermission):
		return &errcode.Error{Code: errcode.Status, Message: "cannot read file: permission denied" + serverText(err)}
	}
	return &errcode.Error{Code: errcode.StatusRetry, Message: "file is temporarily unreadable" + serverText(err)}
}
