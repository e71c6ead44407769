package login

import (
	"net/http"
	"net/http/cookiejar"
	"net/url"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"

	"godwit/cmd/godwit/failure"
	"godwit/internal/textfile"
	pb "godwit/protos/godwit/v1"
	"godwit/transfer/locator"
)

// Cookies are those of a cookie file, nil for none.
type Cookies struct{ jar *cookiejar.Jar }

// ReadCookies reads a file in the format of Netscape, which browsers, curl and wget write: one
// cookie a line, with domain, whether subdomains get it, path, whether it needs TLS, expiry, name
// and value.
func ReadCookies(flag, file string) (*Cookies, error) {
	content, err := os.ReadFile(file)
	if err == nil {
		content, err = textfile.Decode(content)
	}
	if err != nil {
		return nil, failure.Unreadable(flag, err)
	}
	jar, err := cookiejar.New(nil)
	if err != nil {
		return nil, err
	}
	n := 0
	for line := range strings.Lines(string(content)) {
		n++
		line = strings.TrimPrefix(strings.TrimRight(line, "\r\n"), "#HttpOnly_")
		if strings.TrimSpace(line) == "" || strings.HasPrefix(line, "#") {
			continue
		}
		cells := strings.Split(line, "\t")
		if len(cells) != 7 {
			return nil, failure.Usagef("%s: line %d is not a cookie: a line has seven fields, separated by tabs, as curl -c and wget --save-cookies write them", flag, n)
		}
		host := strings.TrimPrefix(cells[0], ".")
		c := &http.Cookie{Path: cells[2], Secure: cells[3] == "TRUE", Name: cells[5], Value: cells[6]}
		if cells[1] == "TRUE" {
			c.Domain = host
		}
		if seconds, _ := strconv.ParseFloat(cells[4], 64); seconds > 0 {
			c.Expires = time.Unix(int64(seconds), 0)
		}
		jar.SetCookies(&url.URL{Scheme: "https", Host: host}, []*http.Cookie{c})
	}
	return &Cookies{jar}, nil
}

// Add adds the cookies for a URL to headers that have none.
func (c *Cookies) Add(headers []*pb.Header, to string) []*pb.Header {
	u, err := url.Parse(to)
	if c == nil || err != nil || !locator.SchemeOf(to).OverHTTP() ||
		slices.ContainsFunc(headers, func(h *pb.Header) bool { return strings.EqualFold(h.GetName(), "Cookie") }) {
		return headers
	}
	u.Scheme = locator.SchemeOf(to).Over
	var all []string
	for _, cookie := range c.jar.Cookies(u) {
		all = append(all, cookie.Name+"="+cookie.Value)
	}
	if len(all) == 0 {
		return headers
	}
	return append(headers, &pb.Header{Name: "Cookie", Value: strings.Join(all, "; ")})
}
