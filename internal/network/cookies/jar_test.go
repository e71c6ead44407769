package cookies

import (
	"fmt"
	"net/url"
	"slices"
	"strings"
	"testing"

	"golang.org/x/net/http/httpguts"
)

func at(raw string) *url.URL {
	u, _ := url.Parse(raw)
	return u
}

func TestCookiesAreChosenForEachURL(t *testing.T) {
	var set, reloaded Jar
	set.Store(at("https://www.example.co.uk/dir/page"), []string{
		"host=1", `wide={"a": 1}; Domain=.Example.co.uk; Path=/; HttpOnly`, "tls=1; Secure; Path=/", "a[0]=; path=/dir/sub; Max-Age=99999999999999999999",
		"suffix=1; Domain=co.uk", "other=1; Domain=ample.co.uk", "nameless", "gone=1", "gone=; Expires=Thursday, 01-Jan-70 00:00:01 GMT",
		"aged=1; Max-Age=0; Expires=Fri, 01 Jan 2100 00:00:00 GMT",
	})
	set.Store(at("http://www.example.co.uk/"), []string{"tls=forged; Secure; Path=/"})
	set.Store(at("http://192.0.2.1/"), []string{"address=1", "part=1; Domain=2.1"})
	reloaded.Load(set.File())
	for to, want := range map[string]string{
		"https://www.example.co.uk/dir/sub/f": `a[0]=; host=1; tls=1; wide={"a": 1}`,
		"http://www.example.co.uk:81/dir":     `host=1; wide={"a": 1}`,
		"http://www.example.co.uk/dirty":      `wide={"a": 1}`,
		"https://a.www.example.co.uk/dir/":    `wide={"a": 1}`,
		"https://ample.co.uk/dir/":            "",
		"http://192.0.2.1/f":                  "address=1",
		"http://198.51.2.1/f":                 "",
	} {
		got := set.Header(at(to), "")
		again := reloaded.Header(at(to), "")
		if got != want || again != want {
			t.Errorf("%s gets %q, from the file %q, want %q", to, got, again, want)
		}
	}
}

func TestChainsShareCookiesOnlyOnRequest(t *testing.T) {
	for shared, want := range map[bool]string{false: "a=file", true: "a=server; b=1"} {
		j := Jar{Shared: shared}
		u := at("http://h/")
		j.Load("h FALSE / FALSE 0 a file")
		chain := j.ForChain()
		chain.Store(u, []string{"a=server", "b=1"})
		own := chain.Header(u, "")
		other := j.ForChain().Header(u, "")
		if own != "a=server; b=1" || other != want {
			t.Errorf("shared %v: %q, and %q in another chain", shared, own, other)
		}
	}
}

var lines = []string{
	"# comment", "",
	"h\tFALSE\t/a\tFALSE\t0\tfirst\t1",
	"h\tFALSE\t/\tFALSE\t0\t\tshifted\t1",
	"h:8080\tFALSE\t/b\tFALSE\t4102444800.5\tempty",
	"h  FALSE  /b  FALSE  0  spaces  1",
	"h\tFALSE\t/\tFALSE\t1\told\t1",
	"Set-Cookie: header=1; Domain=h",
	"Set-Cookie: anywhere=1",
	"h\tFALSE\t/\tFALSE\t0\tbell\t\a",
}

func TestFile(t *testing.T) {
	var j Jar
	if count, invalid := j.Load(strings.Join(lines, "\r\n")); count != 5 || !slices.Equal(invalid, []int{4, 9, 10}) {
		t.Errorf("%d cookies, invalid lines %v", count, invalid)
	}
	if _, expired := j.Names(at("http://h/")); !slices.Equal(expired, []string{"old"}) {
		t.Errorf("expired: %v", expired)
	}
	// A Cookie header that was built for /a is reused for a request to /b.
	if got := j.Header(at("http://h/b"), "mine=1; first=1; header=1"); got != "mine=1; empty=; spaces=1; header=1" {
		t.Errorf("the Cookie header for /b is %q, want %q", got, "mine=1; empty=; spaces=1; header=1")
	}
}

func TestServersCannotFillTheJar(t *testing.T) {
	var j Jar
	for i := range maxDomains + 5 {
		j.Store(at(fmt.Sprintf("http://h%d/", i)), []string{"a=1"})
	}
	for i := range maxPerDomain + 5 {
		j.Store(at("http://h/"), []string{fmt.Sprintf("c%d=%0100d", i, i)})
	}
	header := j.Header(at("http://h/"), "")
	if !strings.Contains(header, fmt.Sprintf("c%d=", maxPerDomain+4)) {
		t.Error("the newest cookie is not sent")
	}
	if size := len(header); len(j.byDomain) != maxDomains || len(j.byDomain["h"]) != maxPerDomain || size > maxHeader {
		t.Errorf("%d domains, %d cookies, a header of %d bytes", len(j.byDomain), len(j.byDomain["h"]), size)
	}
}

func FuzzJar(f *testing.F) {
	f.Add(strings.Join(lines, "\n"), "a=b; Path=/; Domain=h; Max-Age=5; Expires=Fri, 01 Jan 2100 00:00:00 GMT")
	f.Fuzz(func(t *testing.T, file, setCookie string) {
		var j, fresh Jar
		j.Load(file)
		j.Store(at("https://h/a/b"), []string{setCookie})
		if header := j.Header(at("https://h/a/b"), ""); !httpguts.ValidHeaderFieldValue(header) {
			t.Errorf("%q cannot be sent", header)
		}
		fresh.Store(at("https://h/a/b"), []string{setCookie})
		if header := fresh.Header(at("https://other/a/b"), ""); header != "" {
			t.Errorf("another host gets %q", header)
		}
	})
}
