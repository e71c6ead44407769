package httpupload

import (
	"net/http"
	"net/url"
	"path"
	"slices"
	"strings"

	"godwit/internal/network"
	"godwit/storage/backend/upload"
	"godwit/transfer/errcode"
)

// An upload's content and the user's headers are sent only to the origin of the upload URL and to origins that the user
// has allowed.

func originOf(u *url.URL) string { return u.Scheme + "://" + u.Host }

// trusts reports whether data intended for the home URL may be sent to target.
func trusts(d *upload.Upload, home, target *url.URL) bool {
	return network.SameOrigin(home, target) || slices.Contains(d.Outgoing.AllowedHosts, originOf(target))
}

func elsewhere(u *url.URL) *errcode.Error {
	return upload.SendError(errcode.Errorf(errcode.RedirectBody,
		"cannot upload to %s: host differs from the destination URL; to allow it, pass --allow-upload-host %s", originOf(u), originOf(u)), u)
}

// resourceURL returns the URL of an upload that the server has created, given the values of the
// Location header.
//
// A server behind a proxy often reports its internal address, with a different port or host and
// without TLS. resourceURL then looks for the upload at the origin that the user named, and uses that
// URL if the upload exists there and is still empty. To check this it calls offset, which returns
// how many bytes the upload at a URL has. offset may be nil if that query is not safe.
func resourceURL(d *upload.Upload, from *url.URL, locations []string, offset func(url string) (int64, *upload.Failure)) (string, *errcode.Error) {
	if len(locations) != 1 || locations[0] == "" {
		return "", errcode.Errorf(errcode.UploadProtocol, "server did not return an upload URL")
	}
	home, e := network.ParseURL(d.URL)
	if e != nil {
		return "", e
	}
	to, e := network.ResolveLocation(from, locations[0])
	switch {
	case e != nil && e.Code == errcode.RedirectBad:
		return "", errcode.Errorf(errcode.UploadProtocol, "server returned an invalid upload URL")
	case e != nil:
		return "", e
	case trusts(d, home, to):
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
	e.Message += ". If this is the same server behind a proxy, the proxy must send X-Forwarded-Host and X-Forwarded-Proto (tusd needs -behind-proxy)"
	return "", e
}

// withinOrigin handles a server that reports an upload URL on another origin, as it may behind a reverse proxy. It
// returns guesses for the equivalent URL on the origin of home: one with the same path, and one under home's path, in
// case the proxy adds a path prefix.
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

// redirectTarget returns the target of a redirect, if the request's content may be sent there.
func redirectTarget(d *upload.Upload, first, from *url.URL, header http.Header) (*url.URL, *errcode.Error) {
	locations := header["Location"]
	if len(locations) != 1 || locations[0] == "" {
		return nil, errcode.Errorf(errcode.RedirectBad, "redirect has no Location header")
	}
	to, e := network.ResolveLocation(from, locations[0])
	switch {
	case e != nil:
		return nil, e
	case trusts(d, first, to):
		return to, nil
	case network.LosesTLS(from, to):
		return nil, errcode.Errorf(errcode.Downgrade, "insecure redirect from https to http")
	}
	return nil, elsewhere(to)
}
