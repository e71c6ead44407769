package webdav

import (
	"context"
	"crypto/sha256"
	"io"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"

	"godwit/storage/backend"
	"godwit/storage/backend/upload"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/outgoing"
	"godwit/transfer/place"
)

// WebDAV has no standard way to append to a file. The temporary file is written with one PUT, and
// an interrupted PUT starts again. The offset of a session is therefore either 0 or the full size.

// protocol is the upload protocol that is shown for WebDAV transfers.
const protocol outgoing.Protocol = "webdav"

// Probe returns the only protocol of WebDAV URLs.
func (c *Client) Probe(context.Context, *upload.Upload) (upload.Choice, *upload.Failure) {
	return upload.Choice{Protocol: protocol, Reason: "the URL says so"}, nil
}

// locate returns a location with the credentials and settings of an upload.
func locate(u *upload.Upload, url string) backend.Location {
	return backend.Location{URL: url, Headers: u.Headers, Network: u.Network}
}

func failed(e *errcode.Error) *upload.Failure {
	return &upload.Failure{Err: upload.SendError(e, nil)}
}

// damaged returns the failure that makes an upload start again with a new temporary file.
func damaged(format string, args ...any) *upload.Failure {
	f := failed(backend.AsError(upload.StartOver(format, args...)))
	f.Lost = true
	return f
}

// lookup returns the properties of the resource at a URL, or nil if there is none.
func (c *Client) lookup(ctx context.Context, u *upload.Upload, url string) (*backend.Info, *upload.Failure) {
	info, e := c.describe(ctx, locate(u, url))
	switch {
	case isMissing(e):
		return nil, nil
	case e != nil:
		f := failed(e)
		if e.Status != 0 {
			f.Answer = &upload.Answer{Shown: content.Response{ActualURL: place.RedactURL(url), StatusCode: e.Status}}
		}
		return nil, f
	}
	return &info, nil
}

// checkDestination fails if the upload must not replace the resource at its destination.
func (c *Client) checkDestination(ctx context.Context, u *upload.Upload) *upload.Failure {
	there, f := c.lookup(ctx, u, u.URL)
	if f != nil {
		return f
	}
	return checkReplaceable(u, there)
}

// checkReplaceable fails if the upload must not replace the existing resource there. It refuses a
// folder even if Replace is set, because MOVE would delete everything in the folder.
func checkReplaceable(u *upload.Upload, there *backend.Info) *upload.Failure {
	switch {
	case there == nil:
	case there.Dir:
		return failed(errcode.Errorf(errcode.Status, "there is a folder of that name; end the URL with a slash to put the file into it"))
	case !u.Replace:
		return exists()
	}
	return nil
}

func exists() *upload.Failure {
	return failed(errcode.Errorf(errcode.DestExists, "the server has a file of that name"))
}

// OpenSession checks the destination and chooses the name of the temporary file. It creates
// nothing, because a crash before the name is recorded would leave that file behind.
func (c *Client) OpenSession(ctx context.Context, u *upload.Upload) (upload.Opened, *upload.Failure) {
	destination, err := url.Parse(u.URL)
	if err != nil {
		return upload.Opened{}, failed(errcode.Errorf(errcode.URLInvalid, "the URL cannot be parsed"))
	}
	if f := c.checkDestination(ctx, u); f != nil {
		return upload.Opened{}, f
	}
	return upload.Opened{Session: outgoing.Session{URL: upload.PartialURL(destination)}}, nil
}

// FindSession finds out whether an earlier attempt has stored or even published the whole file.
func (c *Client) FindSession(ctx context.Context, u *upload.Upload) (upload.Found, *upload.Failure) {
	partial, f := c.lookup(ctx, u, u.Session.URL)
	if f != nil {
		return upload.Found{}, f
	}
	// The size alone proves nothing: some servers allocate the whole file when a PUT begins.
	confirmed := u.Size > 0 && u.Session.Offset == u.Size
	if partial != nil && confirmed && (partial.Size == u.Size || partial.Size == content.UnknownSize) {
		return upload.Found{Offset: u.Size}, nil
	}
	there, f := c.lookup(ctx, u, u.URL)
	if f != nil {
		return upload.Found{}, f
	}
	switch {
	case partial != nil:
	case there == nil && confirmed && !u.Outgoing.RepeatUnsafe:
		return upload.Found{}, failed(backend.AsError(upload.FileVanished()))
	case there != nil && !there.Dir && (there.Size == u.Size || there.Size == content.UnknownSize):
		// The response to MOVE may have been lost.
		if same, f := c.holdsContent(ctx, u, u.URL); f != nil {
			return upload.Found{}, f
		} else if same {
			return upload.Found{Answer: upload.FileAnswer(u)}, nil
		}
	}
	return upload.Found{}, checkReplaceable(u, there)
}

// holdsContent reads a file back and reports whether it equals the content of an upload.
func (c *Client) holdsContent(ctx context.Context, u *upload.Upload, url string) (bool, *upload.Failure) {
	req := locate(u, httpURL(url)).Request()
	req.Whole = true
	r, err := c.web.Open(ctx, req)
	if err != nil {
		return false, failed(backend.AsError(err))
	}
	defer func() { _ = r.Body.Close() }()
	stored := sha256.New()
	n, err := io.Copy(stored, io.LimitReader(r.Body, u.Size+1))
	if err != nil {
		return false, failed(backend.AsError(err))
	}
	if n != u.Size {
		return false, nil
	}
	quiet := *u
	quiet.Open = u.Reread
	own, f := quiet.Sum(ctx, sha256.New(), 0, u.Size)
	return f == nil && string(own) == string(stored.Sum(nil)), f
}

// Send writes the temporary file, unless from equals its size, and then renames the file to its
// final name.
func (c *Client) Send(ctx context.Context, u *upload.Upload, from int64, p upload.Progress) (*upload.Answer, *upload.Failure) {
	if from == 0 {
		if u.Ending() {
			return nil, upload.Stopping()
		}
		if f := c.put(ctx, u); f != nil {
			return nil, f
		}
		p.Confirmed(u.Size, time.Time{})
	}
	return c.publish(ctx, u)
}

// put writes the temporary file and checks its size.
func (c *Client) put(ctx context.Context, u *upload.Upload) *upload.Failure {
	if f := c.makeParent(ctx, u, u.Session.URL); f != nil {
		return f
	}
	header := http.Header{}
	if modified := u.Outgoing.SourcePin.Modified; modified.Unix() > 0 {
		header.Set("X-OC-Mtime", strconv.FormatInt(modified.Unix(), 10)) // an extension of ownCloud
	}
	r, f := c.change(ctx, locate(u, u.Session.URL), upload.Message{
		Method: http.MethodPut, Header: header, ContentType: u.ContentType, Body: u.Body(ctx, 0, u.Size), Size: u.Size,
	})
	if f != nil {
		return f
	}
	if !r.OK() {
		return refused(r, "write the temporary file")
	}
	stored, f := c.lookup(ctx, u, u.Session.URL)
	switch {
	case f != nil:
		return f
	case stored == nil:
		return failed(errcode.Errorf(errcode.MaybeDuplicate, "the server has accepted the temporary file and does not have it; it may have processed the file"))
	case stored.Size == content.UnknownSize:
		if same, f := c.holdsContent(ctx, u, u.Session.URL); same || f != nil {
			return f
		}
		return damaged("the temporary file on the server differs from the source")
	case stored.Size != u.Size:
		return damaged("the server has %d bytes, %d were sent", stored.Size, u.Size)
	}
	return nil
}

// makeParent creates the missing parent folders of a URL.
func (c *Client) makeParent(ctx context.Context, u *upload.Upload, url string) *upload.Failure {
	parent := url[:strings.LastIndexByte(strings.TrimSuffix(url, "/"), '/')+1]
	if parent == place.OriginOf(url)+"/" {
		return nil
	}
	there, f := c.lookup(ctx, u, parent)
	if f == nil && there == nil {
		if f = c.makeParent(ctx, u, parent); f == nil {
			f = c.makeFolder(ctx, u, parent)
		}
	} else if f == nil && !there.Dir {
		f = failed(errcode.Errorf(errcode.Status, "a part of the path is a file, not a folder"))
	}
	return f
}

func (c *Client) makeFolder(ctx context.Context, u *upload.Upload, url string) *upload.Failure {
	r, f := c.change(ctx, locate(u, url), upload.Message{Method: "MKCOL"})
	if f != nil || r.OK() {
		return f
	}
	// Another upload may have created the folder just now. Servers report that with 403, 405 or 423.
	if there, _ := c.lookup(ctx, u, url); there != nil && there.Dir {
		return nil
	}
	return refused(r, "create the folder "+place.RedactURL(url))
}

// publish gives the temporary file its final name.
func (c *Client) publish(ctx context.Context, u *upload.Upload) (*upload.Answer, *upload.Failure) {
	// Something may have appeared during the upload, and some servers ignore "Overwrite: F".
	if f := c.checkDestination(ctx, u); f != nil {
		return nil, f
	}
	destination := httpURL(u.URL)
	r, f := c.move(ctx, u, destination)
	if f == nil && r.Status == http.StatusBadGateway {
		// A server behind a proxy may not recognize the destination URL as its own. Retry with only
		// the path.
		if byPath, f := c.move(ctx, u, strings.TrimPrefix(destination, place.OriginOf(destination))); f == nil && byPath.Status != http.StatusBadRequest {
			r = byPath
		}
	}
	switch {
	case f != nil:
		return nil, f
	case r.Status == http.StatusPreconditionFailed && !u.Replace:
		return nil, exists()
	case r.Status != http.StatusCreated && r.Status != http.StatusNoContent && r.Status != http.StatusOK:
		return nil, refused(r, "give the temporary file its final name")
	}
	return upload.FileAnswer(u), nil
}

func (c *Client) move(ctx context.Context, u *upload.Upload, destination string) (*upload.Reply, *upload.Failure) {
	header := http.Header{"Destination": {destination}, "Overwrite": {"F"}}
	if u.Replace {
		header.Set("Overwrite", "T")
	}
	return c.change(ctx, locate(u, u.Session.URL), upload.Message{Method: "MOVE", Header: header, Once: true})
}

// Discard removes the temporary file of an upload. The upload's URL may point to a different server
// by now; the credentials for that server are not sent to the earlier one.
func (c *Client) Discard(ctx context.Context, u *upload.Upload, session string) *errcode.Error {
	at := locate(u, session)
	if place.OriginOf(session) != place.OriginOf(u.URL) {
		at.Headers = nil
	}
	return c.delete(ctx, at)
}
