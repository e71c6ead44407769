package place

import (
	"strings"

	"godwit/internal/lazyregexp"
	"godwit/transfer/errcode"
)

// NormalizeTarget returns the canonical URL of an upload's destination file or folder. It rejects a URL with a
// fragment, because the "#" may be part of the file name, and dropping the fragment would then overwrite a different
// file.
func NormalizeTarget(raw, field string) (string, *errcode.Error) {
	streams := func(s Scheme) bool { return s.Writes == AsStream }
	switch scheme := SchemeOf(raw); {
	case !streams(scheme):
		return normalizeURL(raw, field, streams) // returns the appropriate error
	case scheme.ServesFiles():
		return normalizeFile(raw, field)
	}
	return NormalizeWebTarget(raw, field)
}

// NormalizeWebTarget is like [NormalizeTarget], but accepts only http and https URLs.
func NormalizeWebTarget(raw, field string) (string, *errcode.Error) {
	canonical, err := NormalizeURL(raw, field)
	if err == nil {
		err = CheckTarget(raw, field)
	}
	if err != nil {
		return "", err
	}
	return canonical, nil
}

// restOfName matches a URL query that is probably the rest of a file name containing "?".
var restOfName = lazyregexp.New(`^[^=&/:]*\.[A-Za-z][A-Za-z0-9]{0,4}$`)

// CheckTarget rejects a destination URL in which part of the file name would be parsed as a query or fragment.
func CheckTarget(url, field string) *errcode.Error {
	url, _, fragment := strings.Cut(url, "#")
	_, query, _ := strings.Cut(url, "?")
	switch {
	case fragment:
		return errcode.Invalid(errcode.URLInvalid, field,
			"destination URL contains #, which would truncate the file name; encode it as %%23, or remove the fragment")
	case restOfName().MatchString(query):
		return errcode.Invalid(errcode.URLInvalid, field,
			"destination URL contains ?, which would truncate the file name; encode it as %%3F, or append & if it starts a query")
	}
	return nil
}

// NormalizeReplacement returns the canonical form of a URL that replaces a transfer's source or destination. A web URL
// keeps its fragment, so that [CheckTarget] can reject a fragment in a destination.
func NormalizeReplacement(raw, field string) (string, *errcode.Error) {
	l, err := Parse(raw, field)
	if _, fragment, found := strings.Cut(raw, "#"); found && l.Scheme().TakesHTTPOptions() {
		return l.url + "#" + fragment, nil
	}
	return l.url, err
}
