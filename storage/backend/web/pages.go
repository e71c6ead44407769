package web

import (
	"cmp"
	"context"
	"net/url"

	"godwit/internal/network"
	"godwit/storage/backend"
	"godwit/transfer/errcode"
)

// maxPages is the maximum number of pages in a folder listing.
const maxPages = 10_000

// ListResponse is one page of a folder listing.
type ListResponse struct {
	*backend.Response
	// Number is 1 for the first page.
	Number int
	// URL is this page's URL, and Folder is the first page's URL. Both are the final URLs after redirects, with the
	// query removed.
	URL, Folder *url.URL
}

// ReadPages requests a folder listing and follows its pagination on the same server. It calls read for each page, which
// returns the page's next-page link, if any; a Link header takes precedence. Errors from read are returned unchanged.
func (c *Client) ReadPages(ctx context.Context, req backend.Request, read func(ListResponse) (next string, err error)) error {
	req.Home = cmp.Or(req.Home, req.URL)
	req.AcceptUnconfirmed = true // listings have their own end markers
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

// consume calls read on the page, closes the response body, and returns the link to the next page.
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

// PageError returns the error for a failed request for a listing page. For pages after the first, it clears the HTTP
// status of a permanent error, because the status does not mean that the folder is missing or forbidden.
func PageError(number int, e *errcode.Error) *errcode.Error {
	if number == 1 || e.Code.Retryable() {
		return e
	}
	return errcode.Errorf(errcode.ListFailed, "cannot read listing page %d: %s", number, e.Message)
}
