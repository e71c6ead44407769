package web

import (
	"context"
	"net/http"
	"strings"

	"godwit/internal/hostgate"
	"godwit/internal/network"
	"godwit/storage/backend"
	"godwit/transfer/content"
	"godwit/transfer/sasurl"
)

// repeated is the response to a repeated request, with the state of its authentication.
type repeated struct {
	x    *network.Exchange
	auth network.Auth
}

// startRace repeats the request of x if its response is late. It returns nil if the request must not be repeated.
func (c *Client) startRace(ctx context.Context, x *network.Exchange, req *backend.Request, h *hop, auth network.Auth) *hostgate.Race[repeated] {
	if !x.Pass().MayRepeat() || !isRepeatable(req, h) {
		return nil
	}
	return hostgate.StartRace(ctx, x.Pass(), hostgate.Repeater[repeated]{
		Send: func(ctx context.Context) (_ repeated, ok bool) {
			again := repeated{auth: auth}
			var err error
			if again.x, err = c.sendOnce(ctx, req, h, &again.auth, new(network.Attempts)); err != nil {
				return again, false
			}
			if ok = isGenuine(h, again.x.Response); !ok {
				again.x.Discard()
			}
			return again, ok
		},
		Discard: func(r repeated) { r.x.Discard() },
		Abort:   x.Cancel,
	})
}

// isRepeatable reports whether sending a request twice is harmless. A query may hold a token that works only once, or
// start an expensive export, unless it is a signature of a cloud provider or the URL is being read in ranges.
func isRepeatable(req *backend.Request, h *hop) bool {
	if req.Method != http.MethodGet || h.body != nil {
		return req.Method == http.MethodHead || req.Method == "PROPFIND"
	}
	_, isSAS := sasurl.Parse(h.url.String())
	isSigned := isSAS || strings.Contains(h.url.RawQuery, "Signature=")
	return h.url.RawQuery == "" || isSigned || !req.Validator.Empty()
}

// isGenuine reports whether the response to a repeated request can replace the original one. If a URL works only once,
// the server may answer the second request with an error, a redirect or a message, while the first still gets the file.
func isGenuine(h *hop, resp *http.Response) bool {
	if resp.StatusCode != http.StatusOK {
		return resp.StatusCode == http.StatusPartialContent || resp.StatusCode == http.StatusMultiStatus
	}
	hasValidator := resp.Header.Get("ETag") != "" || resp.Header.Get("Last-Modified") != ""
	isFolder := strings.HasSuffix(h.url.Path, "/")
	isPage := content.IsPage(resp.Header.Get("Content-Type")) && !strings.HasSuffix(h.url.Path, ".html")
	return isFolder || (hasValidator && !isPage)
}
