package web

import (
	"context"
	"net/http"
	"slices"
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
			if !isFileOrListing(again.x.Response) {
				again.x.Discard()
				return again, false
			}
			return again, true
		},
		IsFallback: func(r repeated) bool { return mayBeMessage(req, h, r.x.Response) },
		Discard:    func(r repeated) { r.x.Discard() },
		Abort:      x.Cancel,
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

// isFileOrListing reports whether a response has the status of a file or a listing.
func isFileOrListing(resp *http.Response) bool {
	return slices.Contains([]int{http.StatusOK, http.StatusPartialContent, http.StatusMultiStatus}, resp.StatusCode)
}

// mayBeMessage reports whether the response to a repeated request may be a message instead of the file. If a URL works
// only once, the server may say so with status 200, while the first request still gets the file. Web frameworks give
// such messages a weak ETag.
func mayBeMessage(req *backend.Request, h *hop, resp *http.Response) bool {
	isListing := slices.Contains(req.Headers, acceptIndex)
	if resp.StatusCode != http.StatusOK || isListing {
		return false
	}
	isStoredFile := strings.HasPrefix(resp.Header.Get("ETag"), `"`) || resp.Header.Get("Last-Modified") != ""
	isPage := content.IsPage(resp.Header.Get("Content-Type")) && !strings.HasSuffix(h.url.Path, ".html")
	return !isStoredFile || isPage
}
