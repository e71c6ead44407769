package locator

import (
	"strings"

	"godwit/transfer/chars"
)

// redacted replaces removed parts.
const redacted = "REDACTED"

// RedactURL returns a URL that may be shown: without userinfo, query and
// fragment, and without characters that a terminal would act on. It takes any
// string; of one that is not clearly a URL little remains.
func RedactURL(raw string) string {
	scheme, rest, found := strings.Cut(raw, "://")
	if !found || !chars.Only(scheme, "+.-") {
		return redacted
	}
	if SchemeNamed(scheme).IsLocal() {
		return chars.Printable(raw)
	}
	authority, target := cutAuthority(rest)
	if i := strings.LastIndexByte(authority, '@'); i >= 0 {
		authority = authority[i+1:]
	}
	// A password may hold the characters that end an authority. What is left of
	// it then has no port that could be one.
	host, port, ok := splitPort(authority)
	if _, number := portNumber(port); !ok || host == "" || port != "" && !number {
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

// ShownLocation is [RedactURL] for either end of a transfer. The key of an object is
// literal: a question mark belongs to its name.
func ShownLocation(raw string) string {
	if SchemeOf(raw).HasBuckets() {
		return chars.Printable(raw)
	}
	return RedactURL(raw)
}
