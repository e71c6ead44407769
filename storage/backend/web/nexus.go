package web

import (
	"cmp"
	"context"
	"net/http"
	"net/url"
	"path"

	"godwit/storage/backend"
	"godwit/storage/backend/web/autoindex"
)

// openInNexus opens a file that appears in a Sonatype Nexus index. Nexus does not serve files under the index URL, so
// openInNexus first tries the usual download URL, which works for most files, and then looks for the file's link in the
// index.
func (c *Client) openInNexus(ctx context.Context, req backend.Request, shown *url.URL, usual string) (*backend.Response, error) {
	req.Home = cmp.Or(req.Home, req.URL)
	direct := req
	direct.URL = usual
	r, err := c.OpenObserved(ctx, direct, nil)
	if err == nil {
		return r, nil
	}
	if status := backend.AsError(err).Status; status != http.StatusNotFound && status != http.StatusBadRequest {
		return nil, err
	}
	index := req.Location().Request()
	index.URL = shown.ResolveReference(&url.URL{Path: "./"}).String()
	index.Home = req.Home
	index.Whole = true
	var linked string
	err = c.ReadPages(ctx, index, func(page ListResponse) (next string, err error) {
		at := autoindex.Source{URL: page.URL, Folder: page.Folder, Number: page.Number}
		linked, err = autoindex.FindNexusFile(page.Body, at, path.Base(shown.Path))
		return "", err
	})
	if err != nil {
		return nil, err
	}
	req.URL = cmp.Or(linked, req.URL) // not a file: for a folder, this URL serves its index
	return c.OpenObserved(ctx, req, nil)
}
