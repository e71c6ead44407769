package web

import (
	"cmp"
	"context"
	"net/url"
	"slices"
	"strings"

	"godwit/internal/network"
	"godwit/storage/backend"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
)

// maxPages bounds the pages of one folder's listing.
const maxPages = 10_000

// ListResponse is one response of a folder's listing.
type ListResponse struct {
	*backend.Response
	// Number is 1 for the first page.
	Number int
	// URL is the URL of this page, and Folder is that of the first page. Both are the URLs after
	// redirects, without their queries.
	URL, Folder *url.URL
}

// FromNginx reports whether the response has come from or through nginx, or one of its forks.
func (r *ListResponse) FromNginx() bool {
	return slices.ContainsFunc(r.Redacted.Headers, func(h place.Header) bool {
		product, _, _ := strings.Cut(h.Value, "/")
		return h.Name == "Server" && slices.Contains([]string{"nginx", "openresty", "Tengine", "Angie"}, product)
	})
}

// ReadPages sends a request for a folder's listing, and repeats it for each further page on the same
// server. The function read consumes a page. It returns the link to the next page if the content has
// one; a Link header takes precedence. Errors of read are returned as they are.
func (c *Client) ReadPages(ctx context.Context, req backend.Request, read func(ListResponse) (next string, err error)) error {
	req.Home = cmp.Or(req.Home, req.URL)
	req.AcceptUnconfirmed = true // a listing has a syntax that marks its end
	seen := map[string]bool{}
	for page := (ListResponse{Number: 1}); page.Number <= maxPages; page.Number++ {
		seen[req.URL] = true
		var err error
		if page.Response, err = c.openFile(ctx, req); err != nil {
			return PageError(page.Number, backend.AsError(err))
		}
		next, err := page.consume(read)
		if err != nil || next == "" {
			return err
		}
		target, e := network.ResolveLocation(page.URL, next)
		if e != nil || !network.SameOrigin(target, page.Folder) {
			return errcode.Errorf(errcode.ListFailed,
				"next page link points to a different server; use the server's own host name in the URL, or configure its proxy to rewrite the link")
		}
		req.URL = target.String()
		if seen[req.URL] {
			return errcode.Errorf(errcode.ListFailed, "server returned the same listing page twice")
		}
	}
	return errcode.Errorf(errcode.ListFailed, "folder listing has more than %d pages", maxPages)
}

// consume passes the page to read, closes it, and returns the link to the next page.
func (r *ListResponse) consume(read func(ListResponse) (string, error)) (next string, err error) {
	defer r.Body.Close()
	if r.URL, err = url.Parse(r.Redacted.ActualURL); err != nil {
		return "", errcode.Errorf(errcode.ListFailed, "server redirected to an invalid URL")
	}
	r.URL.RawQuery = ""
	r.Folder = cmp.Or(r.Folder, r.URL)
	next, err = read(*r)
	return cmp.Or(r.NextLink, next), err
}

// PageError returns the error for a failed request for a page of a listing. The refusal of a later
// page loses its status, because it does not mean that the folder is missing or forbidden.
func PageError(number int, e *errcode.Error) *errcode.Error {
	if number == 1 || e.Code.Retryable() {
		return e
	}
	return errcode.Errorf(errcode.ListFailed, "cannot read listing page %d: %s", number, e.Message)
}
