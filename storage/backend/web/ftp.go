package web

import (
	"context"
	"net/http"
	"slices"
	"strings"
	"time"

	"godwit/internal/network"
	"godwit/internal/network/cookies"
	"godwit/storage/backend"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
)

// openFTP opens the FTP target of a redirect chain. The FTP server receives none of the user's headers, only the
// credentials in the redirect URL.
func (c *Client) openFTP(ctx context.Context, req backend.Request, h hop, resource string) (*backend.Response, *errcode.Error) {
	var e *errcode.Error
	switch {
	case c.FTP == nil:
		e = errcode.Errorf(errcode.RedirectScheme, "redirects to FTP are allowed only from http:// and https:// URLs")
	case h.method != http.MethodGet && h.method != http.MethodHead:
		e = errcode.Errorf(errcode.RedirectScheme, "cannot redirect a %s request to FTP", h.method)
	default:
		e = backend.CheckVersion(content.Validator{Resource: req.Validator.Resource}, content.Validator{Resource: resource})
	}
	if e != nil {
		e.Op = "open"
		return nil, e
	}
	req.URL = h.url.String()
	req.Home = ""
	req.Method = h.method
	req.Headers = nil
	if h.login != "" {
		req.Headers = []place.Header{place.LoginHeader(h.login)}
	}
	r, err := c.FTP.Open(ctx, req)
	if err != nil {
		e = new(*network.OpenError(err, h.url))
		c.explainLogin(&h, e)
		return nil, e
	}
	r.Validator.Resource = resource
	r.Checksum = h.checksum(nil, r)
	return r, nil
}

// OpenByGateway fetches an ftp:// URL by sending an HTTP request to the proxy, as curl and wget do. Most proxies allow
// that, but allow CONNECT only to port 443. The response contains the whole file. noTunnel is the error from the
// proxy's rejection of CONNECT; it is returned if the proxy is not an FTP gateway either.
func (c *Client) OpenByGateway(ctx context.Context, req backend.Request, noTunnel error) (*backend.Response, error) {
	u, e := network.ParseRemoteURL(req.URL)
	if e != nil {
		return nil, e
	}
	h := hop{url: u, requested: u, method: http.MethodGet, trusted: true, cookies: &cookies.Jar{}}
	if req.DescribesOnly() {
		h.method = http.MethodHead
	}
	req.Whole = true
	req.Offset = 0
	h.typeCode = ";type=i" // without it, some proxies convert the line endings of text files
	x, err := c.send(ctx, &req, &h)
	if err != nil {
		return nil, noTunnel
	}
	missing := x.Response.StatusCode == http.StatusNotFound
	if missing { // some proxies treat the type code as part of the name
		x.Discard()
		h.typeCode = ""
		if x, err = c.send(ctx, &req, &h); err != nil {
			return nil, network.OpenError(err, u)
		}
	}
	header := x.Response.Header
	if network.IsRedirect(x.Response.StatusCode) || strings.HasSuffix(header.Get("Content-Base")+header.Get("Content-Location"), "/") {
		x.Discard()
		return nil, backend.IsFolder()
	}
	r, e := c.accept(&req, &h, x, "")
	if e == nil && h.method == http.MethodHead {
		_ = r.Body.Close() // a HEAD response has no body
		r.Length = 0
		r.Body = http.NoBody
	}
	switch {
	case e == nil:
		r.Ranges = false
		r.ReportedSize = r.Size
		r.Redacted.StatusCode = 0
		return r, nil
	case slices.Contains([]int{http.StatusBadRequest, http.StatusForbidden, http.StatusMethodNotAllowed, http.StatusNotImplemented}, e.Status):
		if !missing {
			return nil, noTunnel
		}
		e = network.OpenError(network.StatusError(http.StatusNotFound, nil, time.Time{}), u)
	}
	return nil, FileError(e)
}
