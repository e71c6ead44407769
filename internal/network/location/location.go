package location

import (
	"net/url"
	"strings"

	"godwit/transfer/errcode"
	"godwit/transfer/locator"
)

// Parse returns the canonical form of an absolute URL.
func Parse(raw string) (*url.URL, *errcode.Error) {
	canonical, e := locator.NormalizeURL(raw, "url")
	if e != nil {
		return nil, e
	}
	u, err := parseURL(canonical)
	if err != nil {
		return nil, errcode.Errorf(errcode.URLInvalid, "the URL cannot be parsed")
	}
	return u, nil
}

// maxTarget bounds the target of a redirect, in bytes.
const maxTarget = 8 << 10

// Resolve makes an absolute, canonical URL of a Location. Unlike users, servers
// may write what a URL cannot hold: many do.
func Resolve(base *url.URL, location string) (*url.URL, *errcode.Error) {
	if len(location) > maxTarget {
		return nil, errcode.Errorf(errcode.RedirectBad, "the redirect's target is too long")
	}
	if i := strings.IndexByte(location, '\\'); i >= 0 && i < max(pathStart(location), len("//")) {
		// To some it is a slash, so that a host would follow.
		return nil, errcode.Errorf(errcode.RedirectBad, "the redirect's target is not acceptable")
	}
	raw := escapeTarget(location)
	ref, err := parseURL(raw)
	if err != nil || ref.User != nil || ref.Opaque != "" && locator.SchemeNamed(ref.Scheme).TakesHTTPOptions() {
		return nil, errcode.Errorf(errcode.RedirectBad, "the redirect's target is not a URL")
	}
	if ref.Scheme == "" {
		raw = base.ResolveReference(ref).String()
	} else if !locator.SchemeNamed(ref.Scheme).TakesHTTPOptions() {
		return nil, errcode.Errorf(errcode.RedirectScheme, "the server redirects to a URL that is not http or https")
	}
	u, e := Parse(raw)
	if e != nil {
		return nil, errcode.Errorf(errcode.RedirectBad, "the redirect's target is not acceptable: %s", e.Message)
	}
	return u, nil
}

// LosesTLS reports whether a redirect leads from a URL with TLS to one without.
func LosesTLS(from, to *url.URL) bool {
	return locator.SchemeNamed(from.Scheme).TLS && !locator.SchemeNamed(to.Scheme).TLS
}

// SameOrigin compares scheme, host and port (RFC 6454) of canonical URLs.
func SameOrigin(a, b *url.URL) bool { return a.Scheme == b.Scheme && a.Host == b.Host }
