package backend

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"net/http"
	"net/url"
	"path"
	"slices"
	"strings"

	"godwit/transfer/content"
	"godwit/transfer/locator"
)

// selectors are query parameters that usually choose a file. All others are taken for parts of a
// signature, which changes with each redirect.
var selectors = []string{"id", "file", "fileid", "file_id", "filename", "name", "path", "version", "versionid", "generation"}

// resourceOf identifies the resource at the end of the redirects from a requested URL: it is the
// final URL with a hash of its selectors in place of the query.
func resourceOf(requested, final *url.URL) string {
	resource := identify(final)
	if final == requested || resource == identify(requested) {
		return content.NotRedirected
	}
	return resource
}

// Identify returns what two URLs of the same resource have in common, whatever their signatures are.
// It contains no secret.
func Identify(rawURL string) string {
	u, err := url.Parse(rawURL)
	if err != nil || locator.InStore(rawURL) || locator.OnFileServer(rawURL) {
		return locator.ShownLocation(rawURL)
	}
	return identify(u)
}

func identify(u *url.URL) string {
	query := u.Query()
	for name := range query {
		if !slices.Contains(selectors, strings.ToLower(name)) {
			delete(query, name)
		}
	}
	resource := locator.RedactURL(u.String())
	if len(query) == 0 {
		return resource
	}
	sum := sha256.Sum256([]byte(query.Encode()))
	return resource + "?" + hex.EncodeToString(sum[:8])
}

// openEarlierMirror requests a range from the resource that a download began with, after the
// redirects have led to a file of the same name elsewhere. Many download sites choose a mirror for
// each request. It returns nil if the earlier mirror does not serve the range.
func (c *Client) openEarlierMirror(ctx context.Context, req *Request, last hop) *Response {
	resource := req.Validator.Resource
	earlier, err := url.Parse(resource)
	if err != nil || earlier.Host == "" || earlier.RawQuery != "" ||
		resource == identify(last.url) || path.Base(earlier.Path) != path.Base(last.url.Path) {
		return nil
	}
	h, e := last.next(http.StatusTemporaryRedirect, []string{resource})
	if e != nil {
		return nil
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
