package login

import (
	"errors"
	"fmt"
	"io/fs"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"godwit/cmd/godwit/internal/cli"
	"godwit/internal/network/cookies"
	"godwit/internal/textfile"
	"godwit/node"
	pb "godwit/protos/godwit/v1"
	"godwit/transfer/place"
)

// Cookies holds a command's cookies. A nil *Cookies is empty.
type Cookies struct {
	// Shared passes the cookies received by each download on to later downloads.
	Shared bool
	// loaded holds the cookies from the file. current also holds the cookies from responses.
	loaded, current cookies.Jar
	// warn prints a warning; it is nil if no cookie file was loaded. reported holds the warnings
	// about expired cookies that were already printed.
	warn     func(string)
	reported map[string]bool
}

// ForNode returns the cookie settings for the node that performs the command's requests.
func (c *Cookies) ForNode() node.Cookies {
	switch {
	case c == nil:
		return node.Cookies{}
	case c.Shared:
		return node.Cookies{File: []byte(c.current.File()), Shared: true, Store: c.current.Store}
	}
	return node.Cookies{File: []byte(c.loaded.File()), Store: c.current.Store}
}

// Empty reports whether there are no cookies to save.
func (c *Cookies) Empty() bool { return c.current.File() == new(cookies.Jar).File() }

// Load reads a cookie file in the format written by browsers, curl and wget. It calls warn for each skipped line, and
// again later if an expired cookie is not sent.
func (c *Cookies) Load(flag, file string, warn func(string)) error {
	saved, err := cli.File{Flag: flag, Name: file}.RawText()
	if err != nil {
		return err
	}
	text := string(textfile.Normalize(saved)) // a badly encoded line only invalidates that cookie
	c.warn = func(warning string) { warn(flag + ": " + warning) }
	c.reported = map[string]bool{}
	c.current.Load(text)
	switch count, invalid := c.loaded.Load(text); {
	case len(invalid) > 0 && count == 0:
		return cli.Usagef("%s: line %d: invalid cookie file; expected seven tab-separated fields per line, as written by curl -c or wget --save-cookies", flag, invalid[0])
	case len(invalid) == 1:
		c.warn(fmt.Sprintf("skipping invalid cookie on line %d", invalid[0]))
	case len(invalid) > 1:
		c.warn(fmt.Sprintf("skipping invalid cookies on line %d and %d more", invalid[0], len(invalid)-1))
	}
	return nil
}

// Add adds the cookies for a URL to the Cookie header. The header is stored with the transfer, so
// the cookies are also sent when a service runs the transfer or another command resumes it.
func (c *Cookies) Add(headers []*pb.Header, to string) []*pb.Header {
	u, err := url.Parse(to)
	if c == nil || c.warn == nil || err != nil || !place.SchemeOf(to).OverHTTP() {
		return headers
	}
	valid, expired := c.loaded.Names(u)
	expired = slices.DeleteFunc(expired, func(name string) bool { return slices.Contains(valid, name) })
	if text := cli.Printable("not sending expired cookies to " + u.Hostname() + ": " + strings.Join(expired, ", ")); len(expired) > 0 && !c.reported[text] {
		c.reported[text] = true
		c.warn(text)
	}
	if len(valid) == 0 {
		return headers
	}
	return withCookies(headers, &c.loaded, u)
}

// AddReceived is like [Cookies.Add], but includes the cookies set by responses. It reports whether any of them are new
// for the URL.
func (c *Cookies) AddReceived(headers []*pb.Header, to string) (_ []*pb.Header, added bool) {
	u, err := url.Parse(to)
	if c == nil || err != nil || !place.SchemeOf(to).TakesHTTPOptions() {
		return headers, false
	}
	before, _ := c.loaded.Names(u)
	if now, _ := c.current.Names(u); !slices.ContainsFunc(now, func(name string) bool { return !slices.Contains(before, name) }) {
		return headers, false
	}
	return withCookies(headers, &c.current, u), true
}

func withCookies(headers []*pb.Header, jar *cookies.Jar, u *url.URL) []*pb.Header {
	var given []string
	var others []*pb.Header
	for _, h := range headers {
		if strings.EqualFold(h.GetName(), "Cookie") {
			given = append(given, h.GetValue())
		} else {
			others = append(others, h)
		}
	}
	return append(others, &pb.Header{
		Name:  "Cookie",
		Value: strings.ToValidUTF8(jar.Header(u, strings.Join(given, ";")), ""),
	})
}

// Save writes the cookies to a file that only the user can read. An existing regular file is replaced atomically.
func (c *Cookies) Save(flag, file string) error {
	if err := replaceFile(file, c.current.File()); err != nil {
		return cli.Usagef("%s: cannot write %s: %s", flag, cli.Printable(file), cli.Reason(err))
	}
	return nil
}

func replaceFile(path, content string) error {
	if info, err := os.Lstat(path); err == nil && !info.Mode().IsRegular() { // a link, a device or a pipe
		return os.WriteFile(path, []byte(content), 0o600)
	}
	f, err := os.CreateTemp(filepath.Dir(path), ".godwit-cookies-*")
	if err != nil {
		return err
	}
	_, err = f.WriteString(content)
	if err = errors.Join(err, f.Sync(), f.Close()); err == nil {
		err = os.Rename(f.Name(), path)
	}
	if err != nil {
		_ = os.Remove(f.Name()) // best effort; report the original error
	}
	return err
}

// IsNewJar reports whether cookies are loaded from and saved to the same file and that file does not exist yet, as on
// the first run of a script.
func IsNewJar(load, save string) bool {
	_, err := os.Stat(load)
	return load == save && errors.Is(err, fs.ErrNotExist)
}
