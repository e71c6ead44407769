package web

import (
	"bytes"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"godwit/internal/network"
	"godwit/storage/backend/webtest"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
)

func TestRedirectTargets(t *testing.T) {
	for target, want := range map[string]string{
		"/b":                                   "https://h.example/b",
		"b?x=1#frag":                           "https://h.example/dir/b?x=1",
		"?x=1":                                 "https://h.example/dir/a?x=1",
		"//other.example/b":                    "https://other.example/b",
		"https://OTHER.example":                "https://other.example/",
		"https://h.example:443/b":              "https://h.example/b",
		"/a b":                                 "https://h.example/a%20b",
		"/ä":                                   "https://h.example/%C3%A4",
		"https://h.example/%2f%41?sig=a%2Fb+c": "https://h.example/%2f%41?sig=a%2Fb+c",
		"":                                     "redirect.invalid",
		"/" + strings.Repeat("x", 64<<10):      "redirect.invalid",
		"/\x00":                                "redirect.invalid",
		"/a\r\nX: y":                           "redirect.invalid",
		"/caf\xe9 100%.bin?q=100%":             "https://h.example/caf%E9%20100%25.bin?q=100%",
		`/dir\b`:                               "https://h.example/dir%5Cb",
		`\\evil.example`:                       "redirect.invalid",
		"https://user:pass@h.example/b":        "https://h.example/b",
		"//user@h.example/b":                   "https://h.example/b",
		"https://a%0d%0aDELE:b@h.example/":     "redirect.invalid",
		"https:///other.example/b":             "https://other.example/b",
		"ftps://h.example/a b;type=i":          "ftps://h.example/a%20b",
		"ftps://h.example/a%0d%0aDELE":         "redirect.invalid",
		"sftp://h.example/b":                   "redirect.scheme",
		"s3://bucket/b":                        "redirect.scheme",
		`https://h.example\@evil.example/`:     "redirect.invalid",
		`/\evil.example`:                       "redirect.invalid",
		"https:/b":                             "redirect.invalid",
		"https:b":                              "redirect.invalid",
		"https://[::1/b":                       "redirect.invalid",
		"https://h.example:99999/":             "redirect.invalid",
		"https://":                             "redirect.invalid",
		"file:///etc/passwd":                   "redirect.scheme",
		"ftp://h.example/b":                    "redirect.downgrade",
		"javascript:alert(1)":                  "redirect.scheme",
		"data:,x":                              "redirect.scheme",
		"http://h.example/b":                   "redirect.downgrade",
		"http://other.example/b":               "redirect.downgrade",
	} {
		from, e := network.ParseURL("https://h.example/dir/a?token=secret")
		if e != nil {
			t.Fatal(e)
		}
		n, e := hop{url: from, method: http.MethodGet, trusted: true}.next(302, []string{target})
		if e != nil {
			if string(e.Code) != want || strings.Contains(e.Error(), "evil") || strings.Contains(e.Error(), "pass@") {
				t.Errorf("%.40q: %v, want %s", target, e, want)
			}
			continue
		}
		if got := n.url.String(); got != want {
			t.Errorf("%.40q: %s, want %s", target, got, want)
		}
	}
}

func TestRedirectMethods(t *testing.T) {
	for _, tc := range []struct {
		method string
		status int
		want   string
		body   bool
	}{
		{"GET", 301, "GET", true},
		{"GET", 302, "GET", true},
		{"GET", 303, "GET", false},
		{"GET", 307, "GET", true},
		{"POST", 301, "GET", false},
		{"POST", 302, "GET", false},
		{"POST", 303, "GET", false},
		{"POST", 307, "POST", true},
		{"POST", 308, "POST", true},
		{"PUT", 302, "PUT", true},
		{"HEAD", 303, "HEAD", true},
	} {
		for _, other := range []bool{false, true} {
			from, _ := network.ParseURL("https://h.example/a")
			h := hop{url: from, method: tc.method, body: inline("b"), size: 1, trusted: true}
			n, e := h.next(tc.status, []string{map[bool]string{false: "/b", true: "https://o.example/"}[other]})
			if other && tc.body {
				if e == nil || e.Code != errcode.RedirectBody {
					t.Errorf("%s %d: the body goes to another origin: %v", tc.method, tc.status, e)
				}
				continue
			}
			if e != nil || n.method != tc.want || (n.body != nil) != tc.body {
				t.Errorf("%s %d: %s with %d bytes, %v", tc.method, tc.status, n.method, n.size, e)
			}
		}
	}
}

func TestRedirectsAreBounded(t *testing.T) {
	for name, tc := range map[string]struct {
		hops int
		most int
		want errcode.Code
	}{
		"50 hops": {hops: 50}, "51 hops": {hops: 51, want: errcode.RedirectMany}, "loop": {hops: -1, want: errcode.RedirectMany},
		"none allowed": {hops: 1, most: -1, want: errcode.RedirectMany}, "none needed": {hops: 0, most: -1},
	} {
		o := webtest.New(t, webtest.Options{Size: 10})
		for i := range tc.hops {
			o.Redirect(fmt.Sprintf("/%d", i), 302, fmt.Sprintf("/%d", i+1))
		}
		if tc.hops < 0 {
			o.Redirect("/0", 302, "/1")
			o.Redirect("/1", 307, "/0")
		}
		r, _, err := fetch(t, newClient(t, o, func(c *network.Config) { c.MaxRedirects = tc.most }), first(o.URL("/0")))
		if code(err) != tc.want {
			t.Errorf("%s: fetch returns the error %v, want the code %q", name, err, tc.want)
		}
		if err == nil && r.Redacted.ActualURL != o.URL(fmt.Sprintf("/%d", tc.hops)) {
			t.Errorf("%s: the redirects end at %s, want the path /%d of the server", name, r.Redacted.ActualURL, tc.hops)
		}
		if n := len(o.Requests()); n > 50+1 {
			t.Errorf("%s: %d requests", name, n)
		}
	}
}

func TestRedirectToPrivateAddressIsDenied(t *testing.T) {
	o := webtest.New(t, webtest.Options{Size: 10})
	target := webtest.New(t, webtest.Options{Size: 10, Addr: "127.0.0.2:0"})
	o.Redirect("/f", 302, target.URL("/secret"))
	c := newClient(t, o, func(c *network.Config) { c.Policy = network.ServerPolicy(webtest.Prefixes("127.0.0.1/32"), nil) })
	_, _, err := fetch(t, c, first(o.URL("/f")))
	if code(err) != errcode.Egress || strings.Contains(err.Error(), "/secret") {
		t.Error(err)
	}
	if n, _ := target.Connections(); n != 0 {
		t.Errorf("%d connections to the target", n)
	}
}

func TestTrustEndsAtTheOrigin(t *testing.T) {
	for to, want := range map[string]bool{
		"http://h.example:8080/b": true, "/b": true, "http://H.example:8080/": true,
		"https://h.example:8080/": false, "http://h.example:8081/": false, "http://h.example/": false,
		"http://sub.h.example:8080/": false, "http://example:8080/": false, "http://h.example.evil:8080/": false,
	} {
		from, _ := network.ParseURL("http://h.example:8080/a")
		n, e := hop{url: from, method: http.MethodGet, trusted: true}.next(302, []string{to})
		if e != nil || n.trusted != want {
			t.Errorf("%s: trusted %v, %v", to, n.trusted, e)
		}
	}
}

func TestSchemeIsPartOfTheOrigin(t *testing.T) {
	plain := webtest.New(t, webtest.Options{Size: 10})
	secure := webtest.New(t, webtest.Options{Size: 10, TLS: true})
	plain.Redirect("/f", 302, secure.URL("/f"))
	secure.Redirect("/down", 302, plain.URL("/g"))
	req := first(plain.URL("/f"))
	req.Headers = []place.Header{{Name: "X-Api-Key", Value: "secret"}}
	if _, _, err := fetch(t, newClient(t, secure), req); err != nil {
		t.Fatal(err)
	}
	if got := secure.Requests()[0].Header.Get("X-Api-Key"); got != "" {
		t.Error("the header went to another scheme")
	}
	down := first(secure.URL("/down"))
	if _, _, err := fetch(t, newClient(t, secure), down); code(err) != errcode.Downgrade || !strings.Contains(err.Error(), plain.URL("/g")) {
		t.Error(err)
	}
	down.Unprotected = true
	if _, _, err := fetch(t, newClient(t, secure), down); err != nil {
		t.Error(err)
	}
}

// A request without shortcuts starts again from the original URL: the target of a redirect may expire.
func TestExpiredTargetIsReplaced(t *testing.T) {
	o := webtest.New(t, webtest.Options{Size: testSize})
	o.Redirect("/f", 302, "/signed?sig=1")
	c := newClient(t, o)
	r, _, err := fetch(t, c, first(o.URL("/f")))
	if err != nil {
		t.Fatal(err)
	}
	o.Redirect("/f", 302, "/signed?sig=2")
	req := first(o.URL("/f"))
	req.Offset = 5000
	req.Validator = r.Validator
	req.Size = r.Size
	part, data, err := fetch(t, c, req)
	if err != nil {
		t.Fatal(err)
	}
	checkPart(t, o, part, data, 5000)
	if requests := o.Requests(); requests[len(requests)-1].Query != "sig=2" {
		t.Errorf("the last request is %+v", requests[len(requests)-1])
	}
}

// On any chain of redirects, a header that may hold a credential reaches only the first origin, and
// not even that origin once the chain has left it. Other headers are forwarded.
func TestCredentialsStayWithTheirOrigin(t *testing.T) {
	const origins, paths = 3, 4
	var all [origins]*webtest.Origin
	for i := range all {
		// Two of the origins share a host, so that only the port distinguishes them.
		all[i] = webtest.New(t, webtest.Options{Size: 100, Addr: fmt.Sprintf("127.0.0.%d:0", 1+i/2)})
	}
	c := newClient(t, nil)
	names := []string{"Authorization", "Cookie", "X-Api-Key", "Proxy-Authorization", "Private-Token", "X-Jfrog-Art-Api"}
	rapid.Check(t, func(rt *rapid.T) {
		for _, o := range all {
			o.ResetLedger()
			for p := range paths {
				path := fmt.Sprintf("/%d", p)
				if rapid.Bool().Draw(rt, "content") {
					o.Handle(path, nil)
					continue
				}
				to := all[rapid.IntRange(0, origins-1).Draw(rt, "to")]
				target := fmt.Sprintf("/%d?token=secret", rapid.IntRange(0, paths-1).Draw(rt, "path"))
				if to != o || rapid.Bool().Draw(rt, "absolute") {
					target = to.URL(target)
				}
				o.Redirect(path, rapid.SampledFrom([]int{301, 302, 303, 307, 308}).Draw(rt, "status"), target)
			}
		}
		req := first(all[0].URL("/0?token=secret"))
		for _, n := range names {
			req.Headers = append(req.Headers, place.Header{Name: n, Value: "secret"})
		}
		req.Headers = append(req.Headers, place.Header{Name: "Referer", Value: "page"}, place.Header{Name: "User-Agent", Value: "me"})
		if r, err := c.Open(t.Context(), req); err == nil {
			_ = r.Body.Close()
		}
		for i, o := range all {
			for _, q := range o.Requests() {
				for _, n := range names {
					if i > 0 && strings.Contains(q.Header.Get(n), "secret") {
						rt.Fatalf("origin %d got %s", i, n)
					}
				}
				if q.Header.Get("Referer") != "page" || q.Header.Get("User-Agent") != "me" {
					rt.Fatalf("origin %d got %v", i, q.Header)
				}
			}
		}
		if all[0].Requests()[0].Header.Get("Authorization") != "secret" {
			rt.Fatal("the first origin did not get the header")
		}
	})
}

func TestSuspectedKeyFollowsOnlyARedirectWithinItsServer(t *testing.T) {
	req := first("http://h.example/a")
	req.Headers = []place.Header{{Name: "X-Jfrog-Art-Api", Value: "secret"}}
	for to, want := range map[string]int{"/b": 1, "https://h.example/a": 1, "https://h.example:8443/a": 0, "https://storage.example/a": 0} {
		from, _ := network.ParseURL(req.URL)
		n, e := hop{url: from, method: http.MethodGet, trusted: true}.next(302, []string{to})
		if e != nil {
			t.Fatal(e)
		}
		if got := n.userHeaders(&req); len(got) != want {
			t.Errorf("%s gets %d headers, want %d", to, len(got), want)
		}
	}
}

func TestDroppedHeadersAreNotRestored(t *testing.T) {
	a := webtest.New(t, webtest.Options{Size: 10})
	b := webtest.New(t, webtest.Options{Size: 10})
	a.Redirect("/1", 302, "/2")
	a.Redirect("/2", 302, b.URL("/3"))
	b.Redirect("/3", 302, a.URL("/4"))
	req := first(a.URL("/1"))
	req.Headers = []place.Header{{Name: "Authorization", Value: "secret"}}
	if _, _, err := fetch(t, newClient(t, nil), req); err != nil {
		t.Fatal(err)
	}
	for i, want := range []string{"secret", "secret", ""} {
		if got := a.Requests()[i].Header.Get("Authorization"); got != want {
			t.Errorf("request %d has %q", i, got)
		}
	}
}

func TestCookiesLiveForOneChain(t *testing.T) {
	o := webtest.New(t, webtest.Options{Size: 10})
	o.Handle("/f", http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if _, err := r.Cookie("seen"); err == nil {
			w.Header().Set("Location", "/g")
		} else {
			http.SetCookie(w, &http.Cookie{Name: "seen", Value: "yes", Path: "/"})
			http.SetCookie(w, &http.Cookie{Name: "other", Value: "path", Path: "/elsewhere"})
			w.Header().Set("Location", "/f")
		}
		w.WriteHeader(302)
	}))
	req := first(o.URL("/f"))
	req.Headers = []place.Header{{Name: "Cookie", Value: "mine=1"}}
	c := newClient(t, o)
	for range 2 {
		if _, _, err := fetch(t, c, req); err != nil {
			t.Error(err)
		}
	}
	for i, q := range o.Requests() {
		if got, want := q.Header.Get("Cookie"), []string{"mine=1", "mine=1; seen=yes", "mine=1; seen=yes"}[i%3]; got != want {
			t.Errorf("request %d has %q, want %q", i, got, want)
		}
	}
}

func TestChallengesAreNotAnswered(t *testing.T) {
	o := webtest.New(t, webtest.Options{Size: 10})
	o.Handle("/g", http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("WWW-Authenticate", `Basic realm="x"`)
		w.WriteHeader(401)
	}))
	if _, _, err := fetch(t, newClient(t, o), first(o.URL("/g"))); code(err) != errcode.Status || len(o.Requests()) != 1 {
		t.Error(err)
	}
}

func TestHeadersOfUsersTakeThePlaceOfOurs(t *testing.T) {
	o := webtest.New(t, webtest.Options{Size: 10})
	req := first(o.URL("/f"))
	req.Headers = []place.Header{{Name: "User-Agent"}, {Name: "Accept", Value: "a/b"}, {Name: "Accept", Value: "c/d"}, {Name: "Referer", Value: "page"}}
	if _, _, err := fetch(t, newClient(t, o), req); err != nil {
		t.Fatal(err)
	}
	h := o.Requests()[0].Header
	if _, sent := h["User-Agent"]; sent || !slices.Equal(h["Accept"], []string{"a/b", "c/d"}) || h.Get("Referer") != "page" {
		t.Errorf("the server got the headers %v, want no User-Agent, Accept a/b and c/d, and Referer page", h)
	}
}

func TestOtherRedirects(t *testing.T) {
	o := webtest.New(t, webtest.Options{Size: 10})
	for status, want := range map[int]errcode.Code{300: "", 399: "", 304: errcode.Status, 305: errcode.Status} {
		o.Redirect("/f", status, "/g")
		if _, _, err := fetch(t, newClient(t, o), first(o.URL("/f"))); code(err) != want {
			t.Errorf("fetch with a redirect of status %d: error %v, want the code %q", status, err, want)
		}
	}
}

// Every secret part of the request contains a canary string, which must not appear in any error.
func TestErrorsHoldNoSecrets(t *testing.T) {
	const canary = "CANARY"
	o := webtest.New(t, webtest.Options{Size: testSize})
	o.Redirect("/loop", 302, "/loop?"+canary)
	o.Redirect("/scheme", 302, "ftp://"+canary)
	o.Redirect("/invalid", 302, "http://"+canary+":x/"+canary)
	o.Redirect("/userinfo", 302, "http://"+canary+":"+canary+"@127.0.0.1:1/")
	o.Redirect("/refused", 302, "http://127.0.0.1:1/"+canary+"?"+canary)
	o.Raw("/raw", "HTTP/1.1 200 OK\r\n"+canary+"\r\n\r\n")
	o.Raw("/rawstatus", canary+"\r\n\r\n")
	o.Raw("/rawname", "HTTP/1.1 200 OK\r\n"+canary+"\x01: 1\r\n\r\n")
	o.Raw("/rawlength", "HTTP/1.1 200 OK\r\nContent-Length: "+canary+"\r\n\r\n")
	o.Raw("/rawte", "HTTP/1.1 200 OK\r\nTransfer-Encoding: "+canary+"\r\n\r\n")
	o.Raw("/reason", "HTTP/1.1 404 "+canary+"\r\nContent-Length: 0\r\n\r\n")
	o.Raw("/range", "HTTP/1.1 206 P\r\nContent-Range: "+canary+"\r\nContent-Length: 0\r\n\r\n")
	c := newClient(t, o)
	for _, path := range []string{
		"/loop", "/scheme", "/invalid", "/userinfo", "/refused", "/raw", "/rawstatus", "/rawname", "/rawlength",
		"/rawte", "/reason", "/range",
	} {
		req := first(o.URL(path + "?" + canary))
		req.Headers = []place.Header{{Name: "X-Key", Value: canary}}
		_, _, err := fetch(t, c, req)
		if err == nil {
			t.Errorf("%s: no error", path)
		}
		for err := err; err != nil; {
			if text := fmt.Sprintf("%v %+v", err, err); strings.Contains(strings.ToUpper(text), canary) {
				t.Errorf("the error of fetching %s is %q, want a text without the secret %s", path, text, canary)
			}
			u, ok := err.(interface{ Unwrap() error })
			if !ok {
				break
			}
			err = u.Unwrap()
		}
	}
}

func FuzzRedirect(f *testing.F) {
	for _, s := range []string{"/b", "//h", "https://h", "http://h", `\`, "?", "#", "https://a@b", "b:c", "https://h.example@x"} {
		f.Add(s)
	}
	from, e := network.ParseURL("https://h.example/a?token=secret")
	if e != nil {
		f.Fatal(e)
	}
	f.Fuzz(func(t *testing.T, location string) {
		n, e := hop{url: from, method: http.MethodGet, trusted: true}.next(302, []string{location})
		if e != nil {
			return
		}
		if (n.url.Scheme != "https" && n.url.Scheme != "ftps") || n.url.Host == "" || n.url.User != nil || len(n.url.String()) > 8<<10 {
			t.Fatalf("the redirect to %q leads to %v, want an https or ftps URL of at most 8 KiB with a host and no userinfo",
				location, n.url)
		}
		if n.trusted != (n.url.Host == "h.example" && n.url.Scheme == "https") {
			t.Fatalf("%q: trusted %v for %v", location, n.trusted, n.url)
		}
		again, err := url.Parse(n.url.String())
		if err != nil || again.Host != n.url.Host || !bytes.Equal([]byte(again.RequestURI()), []byte(n.url.RequestURI())) {
			t.Fatalf("%q: %v is read as %v", location, n.url, again)
		}
	})
}

func inline(text string) func() (io.ReadCloser, error) {
	return func() (io.ReadCloser, error) { return io.NopCloser(strings.NewReader(text)), nil }
}

// TestBodyFromElsewhere sends a body that is opened for each hop, and checks that an error from
// OpenBody is returned.
func TestBodyFromElsewhere(t *testing.T) {
	o := webtest.New(t, webtest.Options{Size: 10})
	opened := 0
	req := first(o.URL("/f"))
	req.Method = http.MethodPost
	req.BodySize = 5
	req.OpenBody = func() (io.ReadCloser, error) {
		opened++
		return io.NopCloser(strings.NewReader("hello")), nil
	}
	c := newClient(t, o)
	if _, err := c.Open(t.Context(), req); code(err) == errcode.Internal || opened == 0 {
		t.Errorf("opened %d times: %v", opened, err)
	}
	req.OpenBody = func() (io.ReadCloser, error) { return nil, errcode.Errorf(errcode.SourceChanged, "it changed") }
	if _, err := c.Open(t.Context(), req); code(err) != errcode.SourceChanged {
		t.Errorf("Open with a failing OpenBody: error %v, want the code %s", err, errcode.SourceChanged)
	}
}

// A mirror gets the user's login for that mirror, and no credentials that were given for the first
// server.
func TestCredentialsOfMirrors(t *testing.T) {
	home := webtest.New(t, webtest.Options{Size: 10})
	mirror := webtest.New(t, webtest.Options{Size: 10, Addr: "127.0.0.2:0"})
	mirror.Set(func(b *webtest.Behavior) {
		b.Status = http.StatusUnauthorized
		b.StatusTimes = 1
	})
	c := newClient(t, nil, func(c *network.Config) {
		c.Login = func(host string) (name, password string, ok bool) { return "me", host, host == "127.0.0.2" }
	})
	req := first(home.URL("/f"))
	req.Home = home.URL("/f")
	req.Headers = []place.Header{{Name: "Authorization", Value: "secret"}, {Name: "Cookie", Value: "a=b"}, {Name: "Host", Value: "other.example"}}
	for _, o := range []*webtest.Origin{home, mirror} {
		req.URL = o.URL("/f")
		if _, _, err := fetch(t, c, req); err != nil {
			t.Fatal(err)
		}
	}
	if q := home.Requests()[0]; q.Header.Get("Authorization") != "secret" || q.Host != "other.example" {
		t.Errorf("the first server got %v for %s", q.Header, q.Host)
	}
	if sent := mirror.Requests()[0].Header.Get("Authorization"); sent != "" {
		t.Errorf("the mirror got %q before it asked", sent)
	}
	q := mirror.Requests()[1]
	if name, password, _ := basic(q.Header.Get("Authorization")); name != "me" || password != "127.0.0.2" || q.Header.Get("Cookie") != "" || q.Host == "other.example" {
		t.Errorf("the mirror got %v for %s", q.Header, q.Host)
	}
}
