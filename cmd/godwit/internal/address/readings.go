package address

import (
	"net/url"
	"slices"
	"strings"

	"godwit/transfer/place"
)

// LiteralURLs returns alternative forms of a file server URL in which percent signs are taken literally.
// [CompleteExact] treats them as escapes, but a name copied from a listing is not percent-encoded. The user may have
// appended such a name to an encoded folder URL, so the result has one URL for each path element at which the literal
// part could begin.
func LiteralURLs(arg string) (urls []string) {
	if _, err := url.PathUnescape(arg); err != nil || !place.SchemeOf(CompleteExact(arg)).ServesFiles() {
		return nil
	}
	names := strings.Split(arg, "/")
	first := 0
	if strings.Contains(arg, "://") {
		first = 3 // skip the scheme, an empty element and the host
	}
	for i := len(names) - 1; i >= first; i-- {
		if strings.Contains(names[i], "%") {
			names[i] = strings.ReplaceAll(names[i], "%", "%25")
			urls = append(urls, CompleteExact(strings.Join(names, "/")))
		}
	}
	slices.Reverse(urls)
	return urls
}
