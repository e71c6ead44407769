// Package address resolves the sources and destinations that users type: URLs without a scheme,
// scp-style addresses, REMOTE:PATH, paths and folders.
package address

import (
	"net/url"
	"os"
	"strings"

	"godwit/internal/lazyregexp"
	"godwit/transfer/chars"
	"godwit/transfer/place"
)

// Complete converts an address without a scheme, such as example.com/a, to a URL, because other
// tools accept such addresses. The path of an existing file is returned unchanged.
func Complete(arg string) string {
	return CompleteExact(strings.TrimSpace(arg)) // pasted URLs may include whitespace
}

// CompleteExact is like [Complete], but keeps trailing spaces, which may be part of a file name. Only web server URLs
// are trimmed.
func CompleteExact(arg string) string {
	if !IsFile(arg) {
		if hostPrefix().MatchString(arg) {
			arg = "http://" + arg
		} else if m := scpAddress().FindStringSubmatch(arg); m != nil {
			arg = "sftp://" + m[1] + "/" + m[2] + m[3]
			if m[2] == "" {
				arg = "sftp://" + m[1] + "/~/" + strings.TrimPrefix(m[3], "~/")
			}
		}
	}
	if _, err := url.PathUnescape(arg); err != nil && place.SchemeOf(arg).ServesFiles() {
		arg = strings.ReplaceAll(arg, "%", "%25") // the name is not percent-encoded
	}
	if place.SchemeOf(arg).TakesHTTPOptions() {
		arg = strings.TrimSpace(arg)
	}
	if place.SchemeOf(arg).HasHost() {
		arg = strings.ReplaceAll(arg, " ", "%20")
	}
	if place.SchemeOf(arg).ServesFiles() {
		arg = chars.Escape(arg)
	}
	return arg
}

// hostPrefix matches an argument that begins with a host: either localhost or a dotted name
// followed by a path, or any name with a port.
var hostPrefix = lazyregexp.New(`^([[:alnum:]-]+(\.[[:alnum:]-]+)+|localhost)/|^[[:alnum:].-]+:\d+(/|$)`)

// scpAddress matches NAME@HOST:PATH, the scp syntax for a file. HOST may be an IPv6 address in brackets.
var scpAddress = lazyregexp.New(`^([^/:@\s]+@(?:[[:alnum:].-]+|\[(?:[[:xdigit:]]*:){2}[^/\]\s]*\])):(/?)([^/].*|)$`)

// IsFile reports whether path is a regular file on this machine.
func IsFile(path string) bool {
	info, err := os.Stat(path)
	return err == nil && info.Mode().IsRegular()
}
