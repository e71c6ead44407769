package place

import (
	"strings"

	"godwit/transfer/chars"
)

// redacted is the placeholder for removed parts of a URL.
const redacted = "REDACTED"

// RedactURL returns a URL that is safe to display, without userinfo, query, fragment and characters
// that a terminal would interpret. It accepts any string, but removes most of a string that is not
// clearly a URL.
func RedactURL(raw string) string {
	scheme, rest, found := strings.Cut(raw, "://")
	if !found || !chars.Only(scheme, "+.-") {
		return redacted
	}
	if SchemeNamed(scheme).IsLocal() {
		return chars.Printable(raw)
	}
	authority, target := cutAuthority(rest)
	if _, after, found := strings.CutLast(authority, "@"); found {
		authority = after
	}
	// An unescaped password may contain "/" or another character that ends the authority. Part of the password is then
	// parsed as an invalid port, so redact everything if the port is invalid.
	host, port, ok := splitPort(authority)
	if _, number := portNumber(port); !ok || host == "" || (port != "" && !number) {
		return scheme + "://" + redacted
	}
	if i := strings.IndexAny(target, "?#"); i >= 0 {
		target = target[:i]
	}
	if len(authority)+len(target) == len(rest) {
		return chars.Printable(raw) // no copy in the usual case
	}
	return scheme + "://" + chars.Printable(authority+target)
}

// RedactLocation is like [RedactURL] but also handles object URLs. Object keys are literal, so question marks and
// control characters are kept as part of the name and must be escaped before printing to a terminal. Only a signature
// is removed.
func RedactLocation(raw string) string {
	_, rest, _ := strings.Cut(raw, "://")
	bucket, _, _ := strings.Cut(rest, "/")
	if SchemeOf(raw).HasBuckets() && !strings.ContainsAny(bucket, ":@?#") {
		unsigned, _ := CutSignature(raw)
		return chars.EscapeInvalid(unsigned)
	}
	return RedactURL(raw)
}
