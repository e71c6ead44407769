package s3

import (
	"context"
	"io"
	"net/http"
	"net/url"
	"strings"

	"godwit/internal/network"
	"godwit/storage/backend"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
)

// redirect is the error of a GET that the server redirected, as gateways do to a CDN.
type redirect struct {
	from     *url.URL
	location string
}

// Error implements error. It omits the location, which may be signed.
func (*redirect) Error() string { return "download was redirected" }

// redirectOf returns the redirect in a response, or nil. A redirect to another region of AWS does not count, because
// the request must be signed again.
func redirectOf(req *http.Request, resp *http.Response) *redirect {
	location := resp.Header.Get("Location")
	if !network.IsRedirect(resp.StatusCode) || location == "" || resp.Header.Get("X-Amz-Bucket-Region") != "" {
		return nil
	}
	return &redirect{from: req.URL, location: location}
}

// follow opens the requested range at the target of a redirect, as a download from a web server and without
// credentials. The metadata comes from the store, because a CDN has its own ETags and dates. That also keeps a captive
// portal's page from being taken for the object.
func (s *Backend) follow(ctx context.Context, req backend.Request, to *redirect) (io.ReadCloser, backend.Info, error) {
	info, err := s.stat(ctx, place.NameInStore(req.URL))
	switch {
	case err != nil:
		return nil, info, backend.ReadError(err)
	case req.Offset > info.Size:
		return nil, info, backend.ReadError(backend.BeyondEnd(place.NameInStore(req.URL)))
	case req.Offset == info.Size:
		return http.NoBody, info, nil
	}
	target, _, e := network.FollowLocation(to.from, to.location)
	if e != nil {
		return nil, info, e
	}
	if network.LosesTLS(to.from, target) {
		return nil, info, errcode.Errorf(errcode.Downgrade, "insecure redirect from https to %s: content could be modified in transit", target.Host)
	}
	route := s.network
	route.Authorities = strings.TrimSpace(route.Authorities + "\n" + s.cfg.authorities)
	r, err := s.web.Open(ctx, backend.Request{
		URL:          target.String(),
		Network:      route,
		Offset:       req.Offset,
		Length:       req.Length,
		Size:         info.Size,
		KeptEncoding: content.AnyEncoding,
	})
	if err != nil && errcode.IsMissing(backend.AsError(err)) { // the store has the object, so it must not count as gone
		err = errcode.Errorf(errcode.StoreUnavailable, "store redirected the download to %s, which does not have the object", target.Host)
	}
	if err != nil {
		return nil, info, err
	}
	if _, err := io.CopyN(io.Discard, r.Body, req.Offset-r.Offset); err != nil { // the target may ignore ranges
		_ = r.Body.Close() // the read already failed
		return nil, info, err
	}
	return r.Body, info, nil
}
