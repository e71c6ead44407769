package network

import (
	"net/url"
	"strings"

	"godwit/transfer/chars"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
)

// ParseURL returns the canonical form of an absolute URL.
func ParseURL(raw string) (*url.URL, *errcode.Error) { return parseCanonical(raw, place.NormalizeURL) }

// ParseRemoteURL is like [ParseURL] but accepts the URL of a file on any supported kind of server.
func ParseRemoteURL(raw string) (*url.URL, *errcode.Error) {
	return parseCanonical(raw, place.NormalizeRemote)
}

func parseCanonical(raw string, normalize func(raw, field string) (string, *errcode.Error)) (*url.URL, *errcode.Error) {
	canonical, e := normalize(raw, "url")
	if e != nil {
		return nil, e
	}
	u, err := parseURL(canonical)
	if err != nil {
		return nil, errcode.Errorf(errcode.URLInvalid, "cannot parse URL")
	}
	return u, nil
}

// maxTarget is the maximum length of a redirect URL, in bytes.
const maxTarget = 8 << 10

// ResolveLocation converts a Location to an absolute, canonical URL. It accepts invalid characters that are
// rejected in users' URLs, because many servers send them.
func ResolveLocation(base *url.URL, location string) (*url.URL, *errcode.Error) {
	return resolveLocation(base, location, place.Scheme.TakesHTTPOptions)
}

// FollowLocation is like [ResolveLocation] for a download's redirect, which may point to an FTP server and include
// credentials. The credentials are removed from the URL and returned as NAME:PASSWORD, or "".
func FollowLocation(base *url.URL, location string) (u *url.URL, login string, e *errcode.Error) {
	if strings.HasPrefix(location, "//") {
		location = base.Scheme + ":" + location
	}
	if scheme, rest, found := strings.Cut(location, ":///"); found && place.SchemeNamed(scheme).HasHost() {
		location = scheme + "://" + rest // curl and browsers do the same
	}
	if !strings.Contains(location[:pathStart(location)], `\`) {
		if location, login = place.CutLogin(location); login == ":" {
			login = ""
		}
	}
	if strings.ContainsFunc(login, chars.Unprintable) {
		return nil, "", errcode.Errorf(errcode.RedirectBad, "credentials in redirect URL contain a control character")
	}
	u, e = resolveLocation(base, location, place.Scheme.IsRedirectTarget)
	return u, login, e
}

func resolveLocation(base *url.URL, location string, allowed func(place.Scheme) bool) (*url.URL, *errcode.Error) {
	if len(location) > maxTarget {
		return nil, errcode.Errorf(errcode.RedirectBad, "redirect URL is too long")
	}
	if i := strings.IndexByte(location, '\\'); i >= 0 && i < max(pathStart(location), len("//")) {
		// Reject a backslash before the path. Some parsers treat it as a slash, and would then see a different host.
		return nil, errcode.Errorf(errcode.RedirectBad, "invalid redirect URL")
	}
	raw := escapeTarget(location)
	ref, err := parseURL(raw)
	if err != nil || ref.User != nil || (ref.Opaque != "" && allowed(place.SchemeNamed(ref.Scheme))) {
		return nil, errcode.Errorf(errcode.RedirectBad, "cannot parse redirect URL")
	}
	if ref.Scheme == "" {
		raw = base.ResolveReference(ref).String()
	} else if !allowed(place.SchemeNamed(ref.Scheme)) {
		return nil, errcode.Errorf(errcode.RedirectScheme, "redirect URL must start with %s", place.Prefixes(allowed))
	}
	u, e := ParseRemoteURL(raw)
	if e != nil {
		return nil, errcode.Errorf(errcode.RedirectBad, "invalid redirect URL: %s", e.Message)
	}
	return u, nil
}

// LosesTLS reports whether a redirect downgrades from TLS to plaintext.
func LosesTLS(from, to *url.URL) bool {
	return place.SchemeNamed(from.Scheme).TLS && !place.SchemeNamed(to.Scheme).TLS
}

// SameOrigin compares scheme, host and port (RFC 6454) of canonical URLs.
func SameOrigin(a, b *url.URL) bool { return a.Scheme == b.Scheme && a.Host == b.Host }
