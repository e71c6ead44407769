package create

import (
	"cmp"
	"net/http"
	"slices"
	"strings"

	"godwit/cmd/godwit/internal/cli"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
)

// curlFlags holds the curl flags that browsers emit for "Copy as cURL" and that have no native equivalent in the get
// command.
type curlFlags struct {
	urls, cookies       []string
	raw, binary         []string
	compressed, globOff bool
}

// data returns the parts of the request body.
func (f *curlFlags) data() []string { return slices.Concat(f.raw, f.binary) }

// unescapeGlobs removes the backslashes that Chromium adds to stop curl from treating a URL as a glob.
var unescapeGlobs = strings.NewReplacer(`\[`, "[", `\]`, "]", `\{`, "{", `\}`, "}")

// applyCurlFlags converts curl flags to headers and a body, and returns args with the --url values prepended.
func (c *getCommand) applyCurlFlags(args []string) ([]string, error) {
	f := &c.curl
	data := f.data()
	switch {
	case slices.ContainsFunc(f.cookies, place.Where(place.Scheme.HasHost)): // probably wget's -b; do not leak the URL as a cookie
		return nil, cli.Usagef("-b is short for --cookie; to download in the background, use --detach")
	case slices.ContainsFunc(f.cookies, func(cookie string) bool { return !strings.Contains(cookie, "=") }):
		return nil, cli.Usagef("--cookie must be NAME=VALUE; use --load-cookies FILE to read a cookie file")
	case slices.ContainsFunc(f.binary, func(text string) bool { return strings.HasPrefix(text, "@") }):
		return nil, cli.Usagef("--data-binary cannot read from a file; use --body FILE instead")
	case len(data) > 0 && c.bodyFile != "":
		return nil, cli.Usagef("only one of --body, --data-raw and --data-binary can be used")
	case slices.ContainsFunc(c.headers, isHeader("Proxy-Authorization")):
		return nil, &cli.Error{
			Code:    string(errcode.HeaderResrvd),
			Message: "cannot set the Proxy-Authorization header: use --proxy http://USER:PASSWORD@HOST:PORT instead",
		}
	}
	args = slices.Concat(f.urls, args)
	for i, arg := range args {
		isWildcard := strings.Contains(arg, "*") && !strings.ContainsAny(arg, "?#") // keep the escapes in godwit wildcards
		if place.SchemeOf(arg).OverHTTP() && !isWildcard {
			args[i] = unescapeGlobs.Replace(arg)
		}
	}
	if len(f.cookies) > 0 {
		c.headers = append(c.headers, "Cookie: "+strings.Join(f.cookies, "; "))
	}
	if f.compressed && slices.ContainsFunc(args, place.Where(place.Scheme.OverHTTP)) {
		c.headers = append(slices.DeleteFunc(c.headers, isHeader("Accept-Encoding")), "Accept-Encoding: identity")
	}
	if len(data) > 0 {
		c.downloader.body = []byte(strings.Join(data, "&"))
		c.transfer.Method = cmp.Or(c.transfer.GetMethod(), http.MethodPost)
		if !slices.ContainsFunc(c.headers, isHeader("Content-Type")) {
			c.headers = append(c.headers, "Content-Type: application/x-www-form-urlencoded")
		}
	}
	if slices.Contains([]string{"", http.MethodGet, http.MethodPost}, c.transfer.GetMethod()) {
		c.headers = slices.DeleteFunc(c.headers, concernsCache)
	}
	return args, nil
}

// isHeader returns a function that reports whether a 'Name: value' line has one of the given names.
func isHeader(names ...string) func(line string) bool {
	return func(line string) bool {
		given, _, _ := strings.Cut(line, ":")
		return slices.ContainsFunc(names, func(name string) bool { return strings.EqualFold(given, name) })
	}
}

// concernsCache reports whether a header line only describes the browser's cache or requests the full byte range.
func concernsCache(line string) bool {
	isWholeRange := strings.EqualFold(strings.ReplaceAll(line, " ", ""), "Range:bytes=0-")
	return isWholeRange || isHeader("If-None-Match", "If-Modified-Since", "If-Range")(line)
}
