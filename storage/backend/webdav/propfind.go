package webdav

import (
	"cmp"
	"context"
	"io"
	"iter"
	"net/http"
	"path"
	"slices"
	"strings"

	"godwit/storage/backend"
	"godwit/storage/backend/walk"
	"godwit/storage/backend/web"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
)

// PROPFIND request bodies for a listing and for a single resource. Without a body, servers compute all properties.
const (
	propfindStart = `<?xml version="1.0" encoding="utf-8"?>
<D:propfind xmlns:D="DAV:"><D:prop><D:resourcetype/><D:getcontentlength/><D:getlastmodified/><D:getetag/>`
	propfindEnd = "</D:prop></D:propfind>\n"

	listedProperties    = propfindStart + propfindEnd
	describedProperties = propfindStart + `<O:fileid xmlns:O="http://owncloud.org/ns"/>` + propfindEnd
)

// propfind sends a PROPFIND request, following any pagination, and calls each for every resource in the response. It
// also passes the request's decoded path after redirects. The location's credentials are sent only to the origin of the
// URL home.
func (c *Client) propfind(ctx context.Context, at backend.Location, home, depth string, each func(requested string, r *resource) (isEntry bool, err error)) error {
	req := at.Request()
	req.URL = httpURL(at.URL())
	req.Home = httpURL(home)
	req.Method = "PROPFIND"
	req.Body = []byte(listedProperties)
	if depth == "0" {
		req.Body = []byte(describedProperties)
	}
	own := []place.Header{{Name: "Depth", Value: depth}, {
		Name:  "Content-Type",
		Value: "application/xml; charset=utf-8",
	}}
	req.Headers = append(slices.DeleteFunc(slices.Clone(at.Headers), func(h place.Header) bool {
		return slices.ContainsFunc(own, func(o place.Header) bool { return strings.EqualFold(o.Name, h.Name) })
	}), own...)
	var progress walk.Progress
	err := c.web.ReadPages(ctx, req, func(page web.ListResponse) (string, error) {
		if page.Redacted.StatusCode != http.StatusMultiStatus {
			return "", notWebDAV(page.Redacted.StatusCode)
		}
		described := false
		err := parseMultistatus(page.Body, func(r *resource) (bool, error) {
			described = true
			isEntry, err := each(page.Folder.Path, r)
			if isEntry && err == nil {
				if e := progress.Entry(r.href()); e != nil {
					return false, e
				}
			}
			return isEntry, err
		})
		if err == nil && !described && page.Number == 1 {
			err = unreadable(io.EOF)
		}
		return "", err
	})
	if err == nil {
		return nil
	}
	if status := backend.AsError(err).Status; status == http.StatusMethodNotAllowed || status == http.StatusNotImplemented {
		return notWebDAV(status)
	}
	return err
}

func notWebDAV(status int) *errcode.Error {
	e := errcode.Errorf(errcode.Status, "WebDAV is not available at this path: PROPFIND returned status %d", status)
	e.Status = status
	return e
}

// describe returns the properties of a file or folder.
func (c *Client) describe(ctx context.Context, at backend.Location) (backend.Info, *errcode.Error) {
	return c.describeFor(ctx, at, at.URL())
}

// describeFor is like describe, but takes an extra URL, home, whose origin is the one that the location's credentials
// are valid for.
func (c *Client) describeFor(ctx context.Context, at backend.Location, home string) (backend.Info, *errcode.Error) {
	r, e := c.find(ctx, at, home)
	if e != nil {
		return backend.Info{}, e
	}
	return r.info()
}

// find returns the resource at a location.
func (c *Client) find(ctx context.Context, at backend.Location, home string) (*resource, *errcode.Error) {
	var first *resource
	err := c.propfind(ctx, at, home, "0", func(_ string, r *resource) (bool, error) {
		first = cmp.Or(first, r)
		return r.href() != first.href(), nil // some servers ignore the depth
	})
	if err != nil {
		return nil, web.FileError(err)
	}
	return first, nil
}

// listFolder implements List once the call has been authorized. It sends one request per folder, because most servers
// reject "Depth: infinity".
func (c *Client) listFolder(ctx context.Context, at backend.Location, opts backend.ListOptions) iter.Seq2[backend.Info, error] {
	top, e := place.ParseFolder(at.URL(), "url")
	if e != nil {
		return walk.Fail(e)
	}
	return web.Tree(func(ctx context.Context, dir string, add func(backend.Info) error) error {
		folder := at
		folder.Place = top.Below(dir)
		resources := 0
		err := c.propfind(ctx, folder, folder.URL(), "1", func(requested string, r *resource) (isEntry bool, err error) {
			resources++
			if !strings.HasSuffix(path.Clean(requested)+"/", "/"+dir) && dir != "" {
				return false, errcode.Errorf(errcode.ListFailed, "server redirected to a different folder")
			}
			return addMember(requested, r, add)
		})
		// Apache closes the connection if it cannot read a folder, but still returns the folder's own properties.
		if dir != "" && resources <= 1 && errcode.Has(err, errcode.Reset) && c.isFolder(ctx, folder, folder.URL()) {
			return &errcode.Error{
				Code:    errcode.ListFailed,
				Message: "server aborted the folder listing; check that the server can read the folder, or exclude it from the sync",
				Err:     walk.ErrChanged, // the disconnect may be a coincidence, so read the folder again
			}
		}
		if err != nil {
			return web.ListError(err)
		}
		return nil
	}).List(ctx, opts)
}

// addMember passes a resource from a folder listing to add, unless it is the folder itself. It reports whether
// it called add.
func addMember(folder string, r *resource, add func(backend.Info) error) (isEntry bool, _ error) {
	info, e := r.info()
	parent, name := r.split()
	// Some servers ignore case, and report names as they are stored.
	switch folder = path.Clean(folder); {
	case len(r.Hrefs) != 1:
		return false, errcode.Errorf(errcode.ListFailed, "server listed an entry with %d names", len(r.Hrefs))
	case strings.EqualFold(path.Join(parent, name), folder) && !strings.EqualFold(parent, folder), name == "":
		if e != nil { // 507 indicates a truncated listing
			return false, errcode.Errorf(errcode.ListFailed, "incomplete listing: %s", e.Message)
		}
		if !info.Dir {
			return false, errcode.Errorf(errcode.NotFolder, "URL refers to a file, not a folder")
		}
		return false, nil
	case !strings.EqualFold(parent, folder):
		return false, errcode.Errorf(errcode.ListFailed, "server listed entries from a different folder; check that no proxy rewrites paths")
	case e != nil:
		failure := errcode.Errorf(errcode.ListFailed,
			"server listed %q without properties: %s; check the entry on the server", name, e.Message)
		if isMissing(e) { // if it was just removed, a new listing will omit it
			failure.Err = walk.ErrChanged
		}
		return false, failure
	}
	info.Path = name
	return true, add(info)
}
