package place

import (
	"strings"
	"unicode/utf8"

	"godwit/transfer/chars"
	"godwit/transfer/errcode"
)

// maxURL is the maximum length of a URL in bytes.
const maxURL = 8 << 10

// NormalizeURL returns the canonical form of an http or https URL. It lower-cases the scheme and
// host, converts non-ASCII names to punycode and addresses to their plain form, removes the default
// port and the fragment, and replaces an empty path with "/". The path and query are kept byte for
// byte, so URLs that differ in them stay different. Errors name the field and never repeat the URL.
//
// It fails with url.empty, url.too_long, url.invalid, url.scheme, url.userinfo or url.host.
func NormalizeURL(raw, field string) (string, *errcode.Error) {
	return normalizeURL(raw, field, Scheme.TakesHTTPOptions)
}

// normalizeURL normalizes a URL with a host, if its scheme is allowed.
func normalizeURL(raw, field string, allowed func(Scheme) bool) (string, *errcode.Error) {
	if strings.TrimSpace(raw) == "" {
		return "", errcode.Invalid(errcode.URLEmpty, field, "URL is required")
	}
	if len(raw) > maxURL {
		return "", errcode.Invalid(errcode.URLTooLong, field, "URL must not exceed %d bytes, got %d", maxURL, len(raw))
	}
	if err := checkURLBytes(raw, field); err != nil {
		return "", err
	}
	scheme, rest, err := cutScheme(raw, field, allowed)
	if err != nil {
		return "", err
	}
	authority, target := cutAuthority(rest)
	if strings.Contains(authority, "@") {
		return "", errcode.Invalid(errcode.URLUserinfo, field,
			"URL must not contain a user name or password; send them in an Authorization header")
	}
	host, err := normalizeAuthority(scheme, authority, field)
	if err != nil {
		return "", err
	}
	target, _, _ = strings.Cut(target, "#")
	if !strings.HasPrefix(target, "/") {
		target = "/" + target
	}
	path, _, _ := strings.Cut(target, "?")
	if !validEscapes(path) {
		return "", errcode.Invalid(errcode.URLInvalid, field, "invalid %% escape in path; use %%25 for a percent sign")
	}
	canonical := concat(raw, scheme, "://", host, target)
	if len(canonical) > maxURL {
		return "", errcode.Invalid(errcode.URLTooLong, field, "URL must not exceed %d bytes", maxURL)
	}
	return canonical, nil
}

// checkURLBytes rejects bytes that are not allowed anywhere in a URL. This includes backslashes, which only some
// parsers treat as slashes and which can therefore be used to smuggle in a different host.
func checkURLBytes(raw, field string) *errcode.Error {
	switch {
	case !utf8.ValidString(raw):
		return errcode.Invalid(errcode.URLInvalid, field, "URL is not valid UTF-8")
	case strings.ContainsFunc(raw, chars.Unprintable):
		return errcode.Invalid(errcode.URLInvalid, field, "URL contains a control character")
	case strings.Contains(raw, " "):
		return errcode.Invalid(errcode.URLInvalid, field, "URL contains a space; encode it as %%20")
	case strings.Contains(raw, `\`):
		return errcode.Invalid(errcode.URLInvalid, field, "URL contains a backslash; encode it as %%5C")
	}
	return nil
}

// cutScheme splits off "http://" or another allowed scheme. It never guesses a missing scheme.
func cutScheme(raw, field string, allowed func(Scheme) bool) (scheme, rest string, err *errcode.Error) {
	name, rest, found := strings.Cut(raw, ":")
	scheme = strings.ToLower(name)
	if !found || !allowed(SchemeNamed(scheme)) {
		return "", "", errcode.Invalid(errcode.URLScheme, field, "URL must start with %s", Prefixes(allowed))
	}
	if !strings.HasPrefix(rest, "//") {
		return "", "", errcode.Invalid(errcode.URLInvalid, field, "invalid URL: expected // after %s:", scheme)
	}
	return scheme, rest[2:], nil
}

// cutAuthority splits the text after "//" into the authority and the rest.
func cutAuthority(rest string) (authority, target string) {
	if i := strings.IndexAny(rest, "/?#"); i >= 0 {
		return rest[:i], rest[i:]
	}
	return rest, ""
}

func validEscapes(s string) bool {
	for i := range len(s) {
		if s[i] == '%' && !isEscape(s[i:]) {
			return false
		}
	}
	return true
}

func isHex(c byte) bool {
	return strings.IndexByte("0123456789abcdefABCDEF", c) >= 0
}

// OriginOf returns the scheme, host and port of a canonical URL.
func OriginOf(url string) string {
	scheme, rest, _ := strings.Cut(url, "://")
	authority, _ := cutAuthority(rest)
	return scheme + "://" + authority
}

// concat concatenates parts. To avoid allocating, it returns a prefix of original if that equals the result, which is
// the case when original is already a canonical URL.
func concat(original string, parts ...string) string {
	length := 0
	for _, part := range parts {
		if !strings.HasPrefix(original[length:], part) {
			return strings.Join(parts, "")
		}
		length += len(part)
	}
	return original[:length]
}
