package web

import (
	"context"
	"net/http"
	"net/url"
	"path"

	"godwit/storage/backend"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/locator"
)

// resourceOf identifies the resource at the end of the redirects from a requested URL: it is the
// final URL with a hash of its selectors in place of the query.
func resourceOf(requested, final *url.URL) string {
	resource := backend.IdentifyURL(final)
	if final == requested || resource == backend.IdentifyURL(requested) {
		return content.NotRedirected
	}
	return resource
}

// orEarlierMirror returns the result of a chain of redirects, or the range from the earlier mirror
// if the chain has led to a different mirror.
func (c *Client) orEarlierMirror(ctx context.Context, req *backend.Request, last hop, r *backend.Response, e *errcode.Error) (*backend.Response, *errcode.Error) {
	if e != nil && e.Code == errcode.OtherCopy {
		if earlier := c.openEarlierMirror(ctx, req, last); earlier != nil {
			return earlier, nil
		}
	}
	return r, e
}

// openEarlierMirror requests a range from the resource that a download began with, after the
// redirects have led to a file of the same name elsewhere. Many download sites choose a mirror for
// each request. It returns nil if the earlier mirror does not serve the range.
func (c *Client) openEarlierMirror(ctx context.Context, req *backend.Request, last hop) *backend.Response {
	resource := req.Validator.Resource
	earlier, err := url.Parse(resource)
	if err != nil || earlier.Host == "" || earlier.RawQuery != "" ||
		resource == backend.IdentifyURL(last.url) || path.Base(earlier.Path) != path.Base(last.url.Path) {
		return nil
	}
	h, e := last.next(http.StatusTemporaryRedirect, []string{resource})
	if e != nil {
		return nil
	}
	if !locator.SchemeNamed(h.url.Scheme).OverHTTP() {
		r, _ := c.openFTP(ctx, *req, h, resource) // the caller reports its own error
		return r
	}
	x, err := c.send(ctx, req, &h)
	if err != nil {
		return nil
	}
	r, e := c.accept(req, &h, x, resource)
	if e != nil {
		return nil
	}
	if r.Offset != req.Offset {
		_ = r.Body.Close()
		return nil
	}
	return r
}
