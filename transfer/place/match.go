package place

import (
	"path"
	"slices"
	"strings"
)

// Match is the evidence that two requests select the same file. A greater value is stronger.
type Match int

// Match values.
const (
	// OtherFile indicates that the requests may select different files.
	OtherFile Match = iota
	// SimilarFile indicates that the requests differ only as those for one file often do, such as in the host. Only the
	// content can confirm that.
	SimilarFile
	// SameFile indicates that the requests differ at most in their credentials.
	SameFile
)

// CompareURLs reports whether two URLs select the same file.
func CompareURLs(a, b Place) Match {
	// Beside an unchanged token, a parameter such as timestamp may select the file.
	hasNewProof := WithoutSignature(a.url) != a.url || without(a.url, signatureTerms()) != without(b.url, signatureTerms())
	switch {
	case a == b, IsRenewal(a.url, b.url) && hasNewProof:
		return SameFile
	case selectingQuery(a) != selectingQuery(b), path.Base(a.Path()) != path.Base(b.Path()):
		return OtherFile
	case isMirror(a, b), slices.EqualFunc(strings.Split(a.Path(), "/"), strings.Split(b.Path(), "/"), sameOrTokens):
		return SimilarFile
	}
	return OtherFile
}

// selectingQuery returns the query of a web URL without anything that may belong to a signature or token.
func selectingQuery(p Place) string {
	if !p.Scheme().TakesHTTPOptions() {
		return ""
	}
	url := p.url
	if rest := without(url, signatureParameter(), tokenParameter(), possibleToken()); rest != url {
		url = without(rest, signatureTerms(), hashParameter(), possibleTerms())
	}
	_, query, _ := strings.Cut(url, "?")
	return query
}

// isMirror reports whether two URLs with the same file name may be one file on two servers. Mirrors often keep the
// files below a folder of their own.
func isMirror(a, b Place) bool {
	x := a.Path()
	y := b.Path()
	samePath := strings.HasSuffix(x, y) || strings.HasSuffix(y, x) || path.Base(path.Dir(x)) == path.Base(path.Dir(y))
	return samePath && OriginOf(a.url) != OriginOf(b.url)
}

// sameOrTokens reports whether two path segments are equal, or may be an old and a new token.
func sameOrTokens(a, b string) bool { return a == b || (LooksSecret(a) && LooksSecret(b)) }

// neutralBeginnings lists the name prefixes of headers that describe the client or the request, but select no content.
var neutralBeginnings = []string{
	"cache-control", "dnt", "origin", "pragma", "priority", "referer", "sec-", "trace", "user-agent",
	"x-correlation-id", "x-repo-commit", "x-request-id", "x-trace",
}

// CompareHeaders reports whether two lists of request headers select the same file at a URL.
func CompareHeaders(a, b []Header) Match {
	match := SameFile
	for _, h := range slices.Concat(a, b) {
		isNeutral := slices.ContainsFunc(neutralBeginnings, func(s string) bool { return strings.HasPrefix(strings.ToLower(h.Name), s) })
		switch {
		case isNeutral, IsCredential(h.Name), slices.Contains(a, h) && slices.Contains(b, h):
		case h.StaysWithServer():
			match = SimilarFile
		default:
			return OtherFile
		}
	}
	return match
}
