// Package webdav implements the WebDAV backend (RFC 4918) for webdav:// and webdavs:// URLs.
//
// Downloads use plain HTTP. Uploads go to a temporary file that is then renamed with MOVE, unless
// that would drop the file's sharing settings. WebDAV locks are not used.
package webdav

import (
	"cmp"
	"context"
	"errors"
	"mime"
	"net/http"
	"slices"
	"strings"

	"godwit/internal/network"
	"godwit/storage"
	"godwit/storage/backend"
	"godwit/storage/backend/fileserver"
	"godwit/storage/backend/upload"
	"godwit/storage/backend/web"
	"godwit/storage/backend/web/httpupload"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/outgoing"
	"godwit/transfer/place"
)

// Client is the WebDAV backend. It is safe for concurrent use.
type Client struct {
	fileserver.Backend

	web    *web.Client
	sender *httpupload.Sender
	known  *knownFolders
}

var (
	_ backend.Client        = (*Client)(nil)
	_ backend.StreamWriter  = (*Client)(nil)
	_ backend.Lister        = (*Client)(nil)
	_ backend.Remover       = (*Client)(nil)
	_ backend.FolderRemover = (*Client)(nil)
)

// New returns a Client that connects to servers using the given network routes.
func New(routes *network.Routes) *Client {
	c := &Client{web: web.New(routes), sender: httpupload.NewSender(routes), known: &knownFolders{}}
	c.web.OneLogin = true
	c.sender.OneLogin = true
	publisher := fileserver.Publisher{Protocol: outgoing.ProtocolWebDAV, NewConn: c.newUploadConn}
	c.Backend = fileserver.NewBackend(publisher, fileserver.Operations{
		Stat:          c.statFile,
		Open:          c.openFile,
		List:          c.listFolder,
		Remove:        c.removeAnyVersion,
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

// Close closes the idle connections.
func (c *Client) Close() { c.web.Close() }

// httpURL returns the HTTP URL for a WebDAV URL. Any other URL is returned unchanged. All reserved
// characters of the path are escaped, because some servers treat ";" as the start of parameters,
// and the Destination header must be ASCII.
func httpURL(url string) string {
	scheme := place.SchemeOf(url)
	if !scheme.OverHTTP() || !scheme.ServesFiles() {
		return url
	}
	_, rest, _ := strings.Cut(url, "://")
	host, path, _ := strings.Cut(rest, "/")
	return place.BelowURL(scheme.Over+"://"+host+"/", place.DecodeEscapes(path))
}

// statFile implements Stat once the call has been authorized. It sends HEAD, which returns the same validator as GET.
func (c *Client) statFile(ctx context.Context, at backend.Location) (info backend.Info, err error) {
	err = repeatIfBusy(ctx, func() error {
		info, err = c.statOnce(ctx, at)
		return err
	})
	return info, err
}

func (c *Client) statOnce(ctx context.Context, at backend.Location) (backend.Info, error) {
	info, err := backend.StatByHead(ctx, c.openFile, at)
	versioned := info.ETag != "" || !info.ModTime.IsZero()
	sufficient := info.Size > 0 && versioned
	if err != nil || sufficient {
		return info, err
	}
	// Some servers respond to HEAD without a size, or with the size of the empty response body.
	described, e := c.describe(ctx, at)
	if e != nil {
		return backend.Info{}, e
	}
	info.Size = described.Size
	// For files of unknown type, lighttpd returns a validator only in PROPFIND. Without it, listings would never match
	// the version that a sync recorded, and every run would resend the file. See TestLighttpd in package syncio.
	if !versioned {
		info.ETag = described.ETag
		info.ModTime = described.ModTime
	}
	return info, nil
}

// openFile implements Open once the call has been authorized.
func (c *Client) openFile(ctx context.Context, req backend.Request) (*backend.Response, error) {
	at := req.Location()
	home := cmp.Or(req.Home, req.URL)
	req.URL = httpURL(req.URL)
	req.Home = httpURL(home)
	if req.Length == 0 { // a version check; HTTP has no empty ranges
		req.Length = 1
	}
	r, err := c.web.Open(ctx, req)
	if err != nil {
		e := web.FileError(err)
		if mayBeFolder(e.Status) && e.RetryAfter == 0 && c.isFolder(ctx, at, home) {
			e = backend.IsFolder()
		}
		return nil, e
	}
	// A GET on a folder may return an index page, which must not be mistaken for a file.
	kind, _, _ := mime.ParseMediaType(r.ContentType)
	mayBeIndex := kind == "text/html" || strings.HasSuffix(r.Redacted.ActualURL, "/")
	if req.Validator.Empty() && mayBeIndex {
		info, e := c.describeFor(ctx, at, home)
		if e == nil && info.Dir {
			e = backend.IsFolder()
		}
		if e != nil {
			_ = r.Body.Close() // discard the content
			return nil, e
		}
	}
	if r.Redacted.ActualURL == place.RedactURL(req.URL) {
		r.Redacted.ActualURL = place.RedactURL(at.URL())
	}
	return r, nil
}

// mayBeFolder reports whether some servers return this status for a GET on a folder.
func mayBeFolder(status int) bool {
	return slices.Contains([]int{http.StatusForbidden, http.StatusNotFound, http.StatusMethodNotAllowed}, status)
}

func (c *Client) isFolder(ctx context.Context, at backend.Location, home string) bool {
	info, e := c.describeFor(ctx, at, home)
	return e == nil && info.Dir
}

// RemoveVersion implements [backend.VersionRemover].
func (c *Client) RemoveVersion(ctx context.Context, at backend.Location, etag string) error {
	return c.Guard.Change(ctx, at, func(ctx context.Context, at backend.Location) error {
		return c.removeFile(ctx, at, etag)
	})
}

// removeAnyVersion implements Remove once the call has been authorized.
func (c *Client) removeAnyVersion(ctx context.Context, at backend.Location) error {
	return c.removeFile(ctx, at, "")
}

// removeFile implements RemoveVersion once the call has been authorized. It first checks that the target is a file,
// because DELETE on a folder is recursive.
func (c *Client) removeFile(ctx context.Context, at backend.Location, etag string) error {
	if etag == "" || !backend.IsAside(at) { // a move has just looked up the file that it set aside
		switch info, e := c.describe(ctx, at); {
		case isMissing(e):
			return nil
		case e != nil:
			return e
		case info.Dir:
			return backend.IsFolder()
		}
	}
	if etag != "" {
		err := c.deleteWith(ctx, at, http.Header{"If-Match": {`"` + etag + `"`}})
		if !hasStatus(err, http.StatusPreconditionFailed) {
			return err
		}
		// If-Match always fails for a weak ETag, and some servers reject every conditional request, so compare the ETag
		// here.
		now, err := c.statFile(ctx, at)
		switch {
		case errcode.IsMissing(err):
			return nil
		case err != nil:
			return err
		case content.BareTag(now.ETag) != etag:
			return backend.StoreError(&storage.Error{Op: "delete", Name: at.Redacted(), Kind: storage.ErrMismatch})
		}
	}
	return c.delete(ctx, at)
}

// delete removes the resource at a URL, if it exists.
func (c *Client) delete(ctx context.Context, at backend.Location) error {
	return c.deleteWith(ctx, at, nil)
}

func (c *Client) deleteWith(ctx context.Context, at backend.Location, conditions http.Header) error {
	if e := upload.MayChange(ctx); e != nil {
		return e
	}
	r, f := c.change(ctx, at, httpupload.Message{Method: http.MethodDelete, Header: conditions, Once: true})
	if f == nil && !slices.Contains([]int{http.StatusOK, http.StatusNoContent, http.StatusNotFound}, r.Status) {
		f = refused(r, "remove the file")
	}
	if f != nil {
		return f.Err
	}
	return nil
}

// change sends a request that changes the resource at a URL.
func (c *Client) change(ctx context.Context, at backend.Location, m httpupload.Message) (*httpupload.Reply, *upload.Failure) {
	m.URL = httpURL(at.URL())
	return c.sender.Deliver(ctx, &upload.Upload{URL: m.URL, Headers: at.Headers, Network: at.Network}, m)
}

// refused converts an error response to a failure whose message names the attempted action.
func refused(r *httpupload.Reply, action string) *upload.Failure {
	f := r.Refused()
	if r.Status == http.StatusLocked { // possibly by an interrupted request that the server hasn't timed out yet
		f.Err.Code = errcode.StatusRetry
	}
	f.Err.Message = "cannot " + action + ": " + f.Err.Message
	return f
}

func hasStatus(err error, status int) bool {
	e, ok := errors.AsType[*errcode.Error](err)
	return ok && e.Status == status
}

func isMissing(e *errcode.Error) bool {
	return e != nil && (e.Status == http.StatusNotFound || e.Status == http.StatusGone)
}

// createFolders implements CreateFolders once the call has been authorized.
func (c *Client) createFolders(ctx context.Context, at backend.Location) error {
	return c.connTo(ctx, at).makeFolder(at.URL())
}
