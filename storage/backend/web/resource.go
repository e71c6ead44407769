package web

import (
	"context"
	"net/http"
	"net/url"
	"path"

	"godwit/storage/backend"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
)

// resourceOf returns an identifier for the final target of a redirect chain: the final URL, with its query replaced by
// a hash of the parameters that select a file.
func resourceOf(requested, final *url.URL) string {
	if final == requested {
		return content.NotRedirected
	}
	resource := backend.IdentifyURL(final)
	if resource == backend.IdentifyURL(requested) {
		return content.NotRedirected
	}
	return resource
}

// orEarlierMirror returns r and e unchanged, unless e indicates that a redirect led to a different mirror than the one
// the download started on. In that case it tries to fetch the range from the original mirror.
func (c *Client) orEarlierMirror(ctx context.Context, req *backend.Request, last hop, r *backend.Response, e *errcode.Error) (*backend.Response, *errcode.Error) {
	if e != nil && e.Code == errcode.OtherCopy {
		if earlier := c.openEarlierMirror(ctx, req, last); earlier != nil {
			return earlier, nil
		}
	}
	return r, e
}

// openEarlierMirror requests a range from the mirror that the download started on. It is used when redirects lead to a
// file of the same name elsewhere, because many download sites choose a mirror for each request. It returns nil if the
// earlier mirror does not serve the range.
func (c *Client) openEarlierMirror(ctx context.Context, req *backend.Request, last hop) *backend.Response {
	resource := req.Validator.Resource
	earlier, err := url.Parse(resource)
	if err != nil || earlier.Host == "" || earlier.RawQuery != "" {
		return nil
	}
	sameName := path.Base(earlier.Path) == path.Base(last.url.Path)
	if !sameName || resource == backend.IdentifyURL(last.url) {
		return nil
	}
	h, e := last.next(http.StatusTemporaryRedirect, []string{resource})
	if e != nil {
		return nil
	}
	if !place.SchemeNamed(h.url.Scheme).OverHTTP() {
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
