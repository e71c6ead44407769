package web

import (
	"cmp"
	"io"
	"net/http"
	"net/url"
	"slices"

	"godwit/internal/network"
	"godwit/internal/network/cookies"
	"godwit/storage/backend"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
)

// hop is one request of a chain of redirects.
type hop struct {
	// requested is the URL of the first hop, and redirects the number of hops before this one.
	url, requested *url.URL
	redirects      int
	method         string
	// body, if not nil, returns the request body of size bytes.
	body func() (io.ReadCloser, error)
	size int64
	// trusted is set if the user's credentials may be sent, which requires that every hop so far
	// had the origin that they are for. Once false it stays false, because a chain that returns to
	// that origin may have been steered by a different origin.
	trusted bool
	// unprotected allows a redirect from https to http.
	unprotected bool
	// typeCode follows an ftp:// URL in the request to a proxy (RFC 1738, section 3.2.2).
	typeCode string
	// ifRange makes the server compare the validator.
	ifRange bool
	// login is the NAME:PASSWORD that a redirect has named for this origin, or "".
	login string
	// attempted has the origins at which the chain has begun a login attempt.
	attempted []string
	// cookies has the cookies of the chain.
	cookies *cookies.Jar
	// linked is the checksum that a redirect has announced for its target.
	linked content.Checksum
	// observe, if not nil, is called for each response.
	observe func(from *url.URL, status int, header http.Header)
}

func (h hop) origin() string { return h.url.Scheme + "://" + h.url.Host }

// userHeaders returns the headers of a request without those that may have a key for another server. A redirect that
// only adds TLS leads to the same server.
func (h hop) userHeaders(req *backend.Request) []place.Header {
	if h.trusted || len(req.Headers) == 0 || place.KeepsCredentials(cmp.Or(req.Home, req.URL), h.url.String()) {
		return req.Headers
	}
	return slices.DeleteFunc(slices.Clone(req.Headers), place.Header.StaysWithServer)
}

// leadsOn reports whether a 3xx response other than the usual redirects names a URL to follow, as
// 300 does (RFC 9110, section 15.4.1).
func leadsOn(status int, h http.Header) bool {
	return status/100 == 3 && status != http.StatusNotModified && status != http.StatusUseProxy && h.Get("Location") != ""
}

// next is the hop that a redirect asks for.
func (h hop) next(status int, locations []string) (hop, *errcode.Error) {
	if len(locations) == 0 || locations[0] == "" {
		return hop{}, errcode.Errorf(errcode.RedirectBad, "redirect has no Location header")
	}
	target, login, e := network.FollowLocation(h.url, locations[0])
	if e != nil {
		return hop{}, e
	}
	if network.LosesTLS(h.url, target) && !h.unprotected {
		return hop{}, errcode.Errorf(errcode.Downgrade, "insecure redirect from https to %s: content could be modified in transit",
			place.RedactURL(target.String()))
	}
	n := h
	n.trusted = h.trusted && network.SameOrigin(h.url, target)
	n.url = target
	n.redirects++
	if login != "" || !network.SameOrigin(h.url, target) {
		n.login = login
	}
	if (status == http.StatusSeeOther && n.method != http.MethodHead) ||
		(n.method == http.MethodPost && (status == http.StatusMovedPermanently || status == http.StatusFound)) {
		n.method = http.MethodGet
		n.body = nil
		n.size = 0
	}
	if n.body != nil && !n.trusted {
		return hop{}, errcode.Errorf(errcode.RedirectBody, "cannot redirect a request body to a different origin")
	}
	return n, nil
}
