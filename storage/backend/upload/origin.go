package upload

import (
	"net/http"
	"net/url"
	"path"
	"slices"
	"strings"

	"godwit/internal/network/location"
	"godwit/transfer/errcode"
)

// Where the content of an upload may go, and the user's headers with it: to the origin
// of its URL, and to those that the user allows.

func originOf(u *url.URL) string { return u.Scheme + "://" + u.Host }

// trusts tells that what is meant for one URL may go to another.
func (d *Upload) trusts(home, target *url.URL) bool {
	return location.SameOrigin(home, target) || slices.Contains(d.Outgoing.AllowedHosts, originOf(target))
}

func elsewhere(u *url.URL) *errcode.Error {
	return SendError(errcode.Errorf(errcode.RedirectBody,
		"the content would go to %s, which is not the server of the URL; --allow-upload-host %s allows it", originOf(u), originOf(u)), u)
}

// Resource is the URL of an upload that the server has made, of the values of a
// Location.
//
// Behind a proxy, servers often name themselves as the proxy knows them, by another
// port or host, and without TLS. Offset asks how much the upload at a URL has: one
// that is found at the origin that was named, with nothing yet, is continued there. It
// may be nil where that cannot be asked for without harm.
func (d *Upload) Resource(from *url.URL, locations []string, offset func(url string) (int64, *Failure)) (string, *errcode.Error) {
	if len(locations) != 1 || locations[0] == "" {
		return "", errcode.Errorf(errcode.UploadProtocol, "the server does not say where the upload is")
	}
	home, e := location.Parse(d.URL)
	if e != nil {
		return "", e
	}
	to, e := location.Resolve(from, locations[0])
	switch {
	case e != nil && e.Code == errcode.RedirectBad:
		return "", errcode.Errorf(errcode.UploadProtocol, "the server names no usable URL for the upload")
	case e != nil:
		return "", e
	case d.trusts(home, to):
		return to.String(), nil
	}
	if offset != nil {
		for _, at := range withinOrigin(home, to) {
			if n, f := offset(at); f == nil && n == 0 {
				return at, nil
			}
		}
	}
	e = elsewhere(to)
	e.Message += ". If it is the same server behind a proxy, the proxy must tell it its address (X-Forwarded-Host and X-Forwarded-Proto; tusd needs -behind-proxy)"
	return "", e
}

// withinOrigin is where the upload at a URL may be found at the origin of home: at the
// same path, and where a proxy puts another folder before it.
func withinOrigin(home, to *url.URL) []string {
	query := ""
	if to.RawQuery != "" {
		query = "?" + to.RawQuery
	}
	name := path.Base(to.EscapedPath())
	same := originOf(home) + to.EscapedPath() + query
	beside := originOf(home) + strings.TrimSuffix(home.EscapedPath(), "/") + "/" + name + query
	return slices.Compact([]string{same, beside})
}

// redirected is where an answer to a request for a URL leads, if what it sends may go
// there.
func (d *Upload) redirected(first, from *url.URL, header http.Header) (*url.URL, *errcode.Error) {
	locations := header["Location"]
	if len(locations) != 1 || locations[0] == "" {
		return nil, errcode.Errorf(errcode.RedirectBad, "the redirect has no Location header")
	}
	to, e := location.Resolve(from, locations[0])
	switch {
	case e != nil:
		return nil, e
	case d.trusts(first, to):
		return to, nil
	case location.LosesTLS(from, to):
		return nil, errcode.Errorf(errcode.Downgrade, "the server redirects from https to http")
	}
	return nil, elsewhere(to)
}
