package webdav

import (
	"context"
	"errors"
	"io"
	"net/http"
	"strconv"
	"strings"
	"time"

	"godwit/internal/retry"
	"godwit/storage/backend"
	"godwit/storage/backend/fileserver"
	"godwit/storage/backend/upload"
	"godwit/storage/backend/web/httpupload"
	"godwit/transfer/backoff"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
)

// maxHopefulPut is the size of the largest file that is uploaded on the assumption that its folder still exists, based
// on a cached lookup. If the assumption is wrong, the whole file may be sent for nothing.
const maxHopefulPut = 1 << 20

// If a file is not visible right after its PUT, the lookup is retried up to maxLooks times, with exponential backoff
// starting at firstLookPause.
const (
	maxLooks       = 5
	firstLookPause = 100 * time.Millisecond
)

// uploadConn implements [fileserver.Conn]; its names are URLs. WebDAV has no standard way to append to a file, so a
// file is written with a single PUT, and an interrupted PUT starts over.
//
// It never returns a [fileserver.Refusal], because the HTTP status is informative enough.
type uploadConn struct {
	ctx     context.Context
	client  *Client
	upload  *upload.Upload
	partial string
	// stored is the URL of the last successful PUT, or "".
	stored string
	// isOwnCloud is set once a lookup has shown that the server is Nextcloud or ownCloud.
	isOwnCloud bool
	// hopeful allows the upload to trust cached folder lookups made by other uploads. assumed lists the folders that it
	// assumed to exist as a result.
	hopeful bool
	assumed []folderKey
}

func (c *Client) newUploadConn(ctx context.Context, u *upload.Upload, partial string) (fileserver.Conn, *errcode.Error) {
	return &uploadConn{ctx: ctx, client: c, upload: u, partial: partial}, nil
}

func (c *uploadConn) Names() (destination, partial string) { return c.upload.URL, c.partial }

func (c *uploadConn) Traits() fileserver.Traits {
	return fileserver.Traits{Resume: fileserver.ResumeNever, Overwrites: true, ReadUnsized: true}
}

// locate returns a location for url with the upload's settings. It includes the upload's credentials only if url has
// the same origin, because the upload's URL may have been changed to a different server.
func (c *uploadConn) locate(url string) backend.Location {
	at := backend.Location{End: place.End{Place: place.Of(url), Network: c.upload.Network}}
	if place.OriginOf(url) == place.OriginOf(c.upload.URL) {
		at.Headers = c.upload.Headers
	}
	return at
}

// requestError wraps a failed request as an error. It keeps the response so that it can be shown to the user.
type requestError struct{ *upload.Failure }

func (e requestError) Error() string { return e.Err.Error() }

func (e requestError) Unwrap() error { return e.Err }

// Lookup reports no modification time, because most servers cannot set it. It waits briefly for a file
// that was just stored, because some servers show a new file only after a delay.
func (c *uploadConn) Lookup(url string) (fileserver.Entry, error) {
	for looks := 0; ; looks++ {
		var there fileserver.Entry
		err := repeatIfBusy(c.ctx, func() (err error) {
			there, err = c.lookupOnce(url)
			return err
		})
		if !there.Missing || url != c.stored || looks == maxLooks {
			return there, err
		}
		if retry.Sleep(c.ctx, backoff.Delay(firstLookPause, backoff.NoLimit, looks+1)) != nil {
			return there, nil // an error would cause the content to be sent again
		}
	}
}

func (c *uploadConn) lookupOnce(url string) (fileserver.Entry, error) {
	var info backend.Info
	r, e := c.client.find(c.ctx, c.locate(url), url)
	if e == nil {
		c.isOwnCloud = c.isOwnCloud || r.hasFileID()
		info, e = r.info()
	}
	switch {
	case e == nil:
		return fileserver.Entry{Exists: true, Dir: info.Dir, File: fileserver.File{Size: info.Size}}, nil
	case isMissing(e):
		return fileserver.Entry{Missing: true}, nil
	case e.Status == 0:
		return fileserver.Entry{}, e
	}
	shown := content.Response{ActualURL: place.RedactURL(url), StatusCode: e.Status}
	f := &upload.Failure{Err: upload.SendError(e, nil), Answer: &upload.Answer{Redacted: shown}}
	return fileserver.Entry{}, requestError{f}
}

// Read returns the whole file and ignores the requested range. WebDAV uploads are never resumed, so callers never need
// a partial read.
func (c *uploadConn) Read(url string, _, _ int64) (io.ReadCloser, error) {
	req := c.locate(url).Request()
	req.URL = httpURL(url)
	req.Whole = true
	r, err := c.client.web.Open(c.ctx, req)
	if err != nil {
		return nil, err
	}
	return r.Body, nil
}

// Write creates the folders first, and then sends the content.
func (c *uploadConn) Write(url string, opts fileserver.WriteOptions) (fileserver.Written, error) {
	if opts.Offset > 0 {
		return fileserver.Written{}, nil // the file is complete
	}
	if c.upload.Ending() {
		return fileserver.Written{}, upload.Stopping().Err
	}
	c.hopeful = c.upload.Size <= maxHopefulPut
	written, err := c.put(url)
	if err == nil || len(c.assumed) == 0 {
		return written, err
	}
	for _, key := range c.assumed {
		c.client.known.forget(key)
	}
	if !mayLackFolder(err) {
		return written, err
	}
	c.hopeful = false
	return c.put(url)
}

// mayLackFolder reports whether err is a permanent error that could be caused by a missing parent folder. Servers
// report this with various statuses.
func mayLackFolder(err error) bool {
	e, ok := errors.AsType[requestError](err)
	return ok && e.Err.Status/100 == 4 && e.Err.Status != http.StatusUnauthorized && !e.Err.Code.Retryable()
}

// put writes a file.
//
// On Nextcloud and ownCloud it overwrites an existing file directly. MOVE would delete that file along with its shares
// and versions, and these servers already stage a PUT in their own temporary file.
func (c *uploadConn) put(url string) (fileserver.Written, error) {
	u := c.upload
	if err := c.makeParent(url); err != nil {
		return fileserver.Written{}, err
	}
	written := fileserver.Written{Begun: true}
	action := "write the temporary file"
	if c.isOwnCloud && u.Replace {
		there, err := c.Lookup(u.URL)
		if err != nil {
			return fileserver.Written{}, err
		}
		if there.Exists && !there.Dir {
			url = u.URL
			written.Replaced = true
			action = "replace the file"
		}
	}
	header := http.Header{}
	if modified := u.Outgoing.SourcePin.Modified; modified.Unix() > 0 {
		header.Set("X-OC-Mtime", strconv.FormatInt(modified.Unix(), 10)) // ownCloud extension
	}
	r, f := c.create(url, httpupload.Message{
		Method:      http.MethodPut,
		Header:      header,
		ContentType: u.ContentType,
		Body:        u.Body(c.ctx, 0, u.Size),
		Size:        u.Size,
	})
	if f == nil && !r.OK() {
		f = refused(r, action)
	}
	if f != nil {
		return written, requestError{f}
	}
	c.stored = url
	return written, nil
}

// create sends a request that creates a file or folder. It retries if the server is busy, unless the body is large.
func (c *uploadConn) create(url string, m httpupload.Message) (r *httpupload.Reply, f *upload.Failure) {
	_ = repeatIfBusy(c.ctx, func() error { // the result is in r and f
		r, f = c.client.change(c.ctx, c.locate(url), m)
		if f != nil || r.OK() || m.Size > maxHopefulPut {
			return nil
		}
		return r.Refused().Err
	})
	return r, f
}

// makeParent creates the missing parent folders of a URL.
func (c *uploadConn) makeParent(url string) error {
	parent := url[:strings.LastIndexByte(strings.TrimSuffix(url, "/"), '/')+1]
	if !c.hopeful {
		return c.makeFolder(parent)
	}
	key := keyOf(c.locate(parent))
	folder, first := c.client.known.join(key)
	if first {
		defer c.client.known.end(key, folder)
		err := c.makeFolder(parent)
		folder.exists = err == nil
		folder.isOwnCloud = c.isOwnCloud
		return err
	}
	if !folder.wait(c.ctx) {
		return c.makeFolder(parent)
	}
	c.assumed = append(c.assumed, key)
	c.isOwnCloud = c.isOwnCloud || folder.isOwnCloud
	return nil
}

// makeFolder creates a folder and any missing parents. The URL must end in a slash.
func (c *uploadConn) makeFolder(url string) error {
	if url == place.OriginOf(url)+"/" {
		return nil
	}
	there, err := c.Lookup(url)
	switch {
	case err != nil, there.Dir:
		return err
	case there.Exists:
		return errcode.Errorf(errcode.Status, "a path component is a file, not a folder")
	}
	if err := c.makeParent(url); err != nil {
		return err
	}
	r, f := c.create(url, httpupload.Message{Method: "MKCOL"})
	if f != nil {
		return requestError{f}
	}
	if r.OK() {
		return nil
	}
	// Another upload may have created the folder just now. Servers report that with 403, 405 or 423.
	if there, _ := c.Lookup(url); there.Dir {
		return nil
	}
	return requestError{refused(r, "create the folder "+place.RedactURL(url))}
}

// SetAttributes does nothing, because the modification time is sent along with the content.
func (c *uploadConn) SetAttributes(string, fileserver.Entry, fileserver.Entry) error { return nil }

// Rename retries if the server is busy. It rechecks the destination before each retry, because a file may have appeared
// there.
func (c *uploadConn) Rename(from, to string, overwrite fileserver.Overwrite) error {
	repeated := false
	return repeatIfBusy(c.ctx, func() error {
		if repeated {
			if err := c.checkDestination(to, overwrite); err != nil {
				return err
			}
		}
		repeated = true
		return c.renameOnce(from, to, overwrite)
	})
}

// checkDestination returns an error if a MOVE would replace a folder, or a file that must not be overwritten.
func (c *uploadConn) checkDestination(url string, overwrite fileserver.Overwrite) error {
	there, err := c.lookupOnce(url)
	isProtected := there.Exists && overwrite == fileserver.OverwriteNever
	if there.Dir || isProtected {
		return fileserver.Exists()
	}
	return err
}

func (c *uploadConn) renameOnce(from, to string, overwrite fileserver.Overwrite) error {
	stillSafe := func() bool { return c.checkDestination(to, overwrite) == nil }
	move := func(destination string) (*httpupload.Reply, *upload.Failure) {
		header := http.Header{"Destination": {destination}, "Overwrite": {"T"}}
		if overwrite == fileserver.OverwriteNever {
			header.Set("Overwrite", "F")
		}
		return c.client.change(c.ctx, c.locate(from), httpupload.Message{Method: "MOVE", Header: header, Once: true, StillSafe: stillSafe})
	}
	destination := httpURL(to)
	r, f := move(destination)
	if f != nil {
		return requestError{f}
	}
	if r.Status == http.StatusBadGateway {
		// A server behind a proxy may not recognize the destination URL as its own. Retry with only
		// the path.
		byPath, f := move(strings.TrimPrefix(destination, place.OriginOf(destination)))
		if f == nil && byPath.Status != http.StatusBadRequest {
			r = byPath
		}
	}
	switch {
	case r.Status == http.StatusCreated, r.Status == http.StatusNoContent, r.Status == http.StatusOK:
		return nil
	case r.Status == http.StatusPreconditionFailed && overwrite == fileserver.OverwriteNever:
		return fileserver.Exists()
	}
	return requestError{refused(r, "rename the temporary file")}
}

func (c *uploadConn) Remove(url string) error {
	return repeatIfBusy(c.ctx, func() error { return c.client.delete(c.ctx, c.locate(url)) })
}

func (c *uploadConn) Explain(err error) *upload.Failure {
	if e, ok := errors.AsType[requestError](err); ok {
		return e.Failure
	}
	return &upload.Failure{Err: upload.SendError(upload.ContentError(err), nil)}
}

// Close does nothing, because the connections are owned by the HTTP client.
func (c *uploadConn) Close(error) {}
