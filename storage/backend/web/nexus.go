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

// openInNexus opens a file by the URL that it has in the index of Sonatype Nexus, which serves no file
// there. The argument usual is the URL that most files have; the index is asked for the others.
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
	req.URL = cmp.Or(linked, req.URL) // the name of a folder leads to its index
	return c.OpenObserved(ctx, req, nil)
}
