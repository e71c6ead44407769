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
	"godwit/transfer/errcode"
	"godwit/transfer/place"
)

// hop is one request in a redirect chain.
type hop struct {
	// requested is the original URL of the redirect chain, and redirects is the number of redirects followed so far.
	url, requested *url.URL
	redirects      int
	method         string
	// body, if not nil, returns the request body of size bytes.
	body func() (io.ReadCloser, error)
	size int64
	// trusted is set if the user's credentials may be sent, that is, if the redirect chain has never left the origin
	// they are meant for. Once false it stays false, because another origin could otherwise redirect back to a URL of
	// its choice.
	trusted bool
	// unprotected allows a redirect from https to http.
	unprotected bool
	// typeCode is appended to an ftp:// URL in a request to a proxy (RFC 1738, section 3.2.2).
	typeCode string
	// ifRange adds an If-Range header, so that the server checks the validator.
	ifRange bool
	// login is the NAME:PASSWORD from a redirect URL for this origin, or "".
	login string
	// withheld is set if the request omitted a login from the netrc file, because the server did not ask for it.
	withheld bool
	// attempted lists the origins for which this chain has started a login attempt.
	attempted []string
	// temporary is set if a redirect so far was not permanent.
	temporary bool
	// cookies is the redirect chain's cookie jar.
	cookies *cookies.Jar
	// earlier holds the redirects so far, whose headers may have the checksum of the requested file.
	earlier []redirect
	// observe, if not nil, is called for each response.
	observe func(from *url.URL, status int, header http.Header)
}

// redirect is a response that led to another hop.
type redirect struct {
	from   *url.URL
	status int
	header http.Header
}

func (h hop) origin() string { return h.url.Scheme + "://" + h.url.Host }

// userHeaders returns the user's headers, omitting those that may contain credentials if the hop goes to a different
// server. A redirect that only upgrades to HTTPS counts as the same server.
func (h hop) userHeaders(req *backend.Request) []place.Header {
	if h.trusted || len(req.Headers) == 0 || place.KeepsCredentials(cmp.Or(req.Home, req.URL), h.url.String()) {
		return req.Headers
	}
	return slices.DeleteFunc(slices.Clone(req.Headers), place.Header.StaysWithServer)
}

// leadsOn reports whether a 3xx response that is not one of the usual redirects, such as status 300, has a Location
// header that should be followed (RFC 9110, section 15.4.1).
func leadsOn(status int, h http.Header) bool {
	isRedirect := status/100 == 3 && !slices.Contains([]int{http.StatusNotModified, http.StatusUseProxy}, status)
	return isRedirect && h.Get("Location") != ""
}

// next returns the hop that follows a redirect response.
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
	permanent := status == http.StatusMovedPermanently || status == http.StatusPermanentRedirect
	n.temporary = h.temporary || !permanent
	if login != "" || !network.SameOrigin(h.url, target) {
		n.login = login
	}
	if changesToGET(status, n.method) {
		n.method = http.MethodGet
		n.body = nil
		n.size = 0
	}
	if n.body != nil && !n.trusted {
		return hop{}, errcode.Errorf(errcode.RedirectBody, "cannot redirect a request body to a different origin")
	}
	return n, nil
}

// changesToGET reports whether a redirect with this status is followed with GET instead of method.
func changesToGET(status int, method string) bool {
	switch status {
	case http.StatusSeeOther:
		return method != http.MethodHead
	case http.StatusMovedPermanently, http.StatusFound:
		return method == http.MethodPost
	}
	return false
}
