package cookies

import (
	"errors"
	"net/url"
	"strconv"
	"strings"
	"time"

	"golang.org/x/net/publicsuffix"
)

// maxAge caps the lifetime that a cookie can request with Max-Age, as browsers do.
const maxAge = 400 * 24 * time.Hour

// parseSetCookie parses a Set-Cookie header value (RFC 6265, section 5.2). The returned cookie's domain and path may be
// empty.
func parseSetCookie(line string, now time.Time) (cookie, bool) {
	pair, attributes, _ := strings.Cut(line, ";")
	name, value, found := strings.Cut(pair, "=")
	c := cookie{name: strings.Trim(name, " \t"), value: strings.Trim(value, " \t")}
	var byAge time.Time
	for attribute := range strings.SplitSeq(attributes, ";") {
		key, text, _ := strings.Cut(attribute, "=")
		text = strings.Trim(text, " \t\"")
		switch strings.ToLower(strings.Trim(key, " \t")) {
		case "domain":
			c.domain = strings.ToLower(strings.Trim(text, "."))
			c.subdomains = c.domain != ""
		case "path":
			c.path = text
		case "secure":
			c.secure = true
		case "httponly":
			c.httpOnly = true
		case "expires":
			c.expires = parseDate(text)
		case "max-age":
			if seconds, err := strconv.ParseInt(text, 10, 64); err == nil || errors.Is(err, strconv.ErrRange) {
				byAge = now.Add(time.Duration(min(max(seconds, -1), int64(maxAge/time.Second))) * time.Second)
			}
		}
	}
	if !byAge.IsZero() {
		c.expires = byAge
	}
	if !strings.HasPrefix(c.path, "/") {
		c.path = ""
	}
	return c, found && c.valid()
}

// valid reports whether a cookie can be sent in a header and written to a file.
func (c *cookie) valid() bool {
	isControl := func(r rune) bool { return r < ' ' || r == 0x7f }
	return c.name != "" && len(c.name)+len(c.value) <= maxCookie && len(c.path) <= maxCookie &&
		!strings.ContainsFunc(c.name+c.value+c.path+c.domain, isControl)
}

// parseDate parses an Expires attribute in one of the common formats. It returns the zero time for any other format.
func parseDate(text string) time.Time {
	if _, date, found := strings.Cut(text, ","); found {
		text = date
	}
	text = strings.Join(strings.Fields(strings.ReplaceAll(text, "-", " ")), " ")
	for _, layout := range []string{"2 Jan 2006 15:04:05 MST", "2 Jan 06 15:04:05 MST", "2 Jan 2006 15:04:05 -0700", "2 Jan 2006 15:04:05", "Mon Jan 2 15:04:05 2006"} {
		if t, err := time.Parse(layout, text); err == nil {
			return time.Unix(max(t.Unix(), 1), 0) // the year 1 would be the zero time
		}
	}
	return time.Time{}
}

// bind fills in the default domain and path of a cookie set by a response for u. It reports whether that server may set
// the cookie.
func (c *cookie) bind(u *url.URL) bool {
	host := hostOf(u)
	if c.path == "" {
		path := "/" + strings.TrimPrefix(u.EscapedPath(), "/")
		c.path = path[:max(strings.LastIndexByte(path, '/'), 1)]
	}
	suffix, _ := publicsuffix.PublicSuffix(c.domain)
	switch {
	case c.secure && !isSecure(u):
		return false
	case c.domain == "", c.domain == host && (isAddress(host) || suffix == host):
		c.domain = host
		c.subdomains = false
		return true
	}
	return !isAddress(host) && suffix != c.domain && (c.domain == host || strings.HasSuffix(host, "."+c.domain))
}
