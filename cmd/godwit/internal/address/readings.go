package address

import (
	"net/url"
	"slices"
	"strings"

	"godwit/transfer/place"
)

// LiteralURLs returns alternative interpretations of a file server URL that contains percent escapes. [CompleteExact]
// treats them as escapes, but a name copied from a listing is not encoded. Such a name may follow an encoded folder, so
// one URL is returned for each path element with an escape.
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
