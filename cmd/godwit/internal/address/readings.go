package address

import (
	"net/url"
	"slices"
	"strings"

	"godwit/transfer/place"
)

// LiteralURLs returns the other URLs that an argument may mean if it is on a file server and has percent
// escapes. [CompleteExact] decodes those, but a name that was copied from a listing is not encoded. Such
// names may follow an encoded folder, so there is one reading for each name with an escape.
func LiteralURLs(arg string) (urls []string) {
	if _, err := url.PathUnescape(arg); err != nil || !place.SchemeOf(CompleteExact(arg)).ServesFiles() {
		return nil
	}
	names := strings.Split(arg, "/")
	first := 0
	if strings.Contains(arg, "://") {
		first = 3 // after the scheme, an empty name and the host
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
