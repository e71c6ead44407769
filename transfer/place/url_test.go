package place

import (
	"net/netip"
	"net/url"
	"strings"
	"testing"
	"unicode/utf8"

	"godwit/transfer/chars"
	"godwit/transfer/errcode"
)

func TestNormalizeURL(t *testing.T) {
	for _, tc := range []struct {
		in, want string
		code     errcode.Code
	}{
		{in: "", code: errcode.URLEmpty},
		{in: " \t ", code: errcode.URLEmpty},
		{in: "/etc/passwd", code: errcode.URLScheme},
		{in: "example.com/x", code: errcode.URLScheme},
		{in: "example.com:8080/x", code: errcode.URLScheme},
		{in: "//host/x", code: errcode.URLScheme},
		{in: "file:///etc/passwd", code: errcode.URLScheme},
		{in: "ftp://h/x", code: errcode.URLScheme},
		{in: "gopher://h/x", code: errcode.URLScheme},
		{in: "data:text/plain,x", code: errcode.URLScheme},
		{in: "javascript:alert(1)", code: errcode.URLScheme},
		{in: "unix:/run/docker.sock", code: errcode.URLScheme},
		{in: "s3://bucket/key", code: errcode.URLScheme},
		{in: "HTTP://EXAMPLE.com:443/A", want: "http://example.com:443/A"},
		{in: "HTTPS://EXAMPLE.com:443/A", want: "https://example.com/A"},
		{in: "http://Example.COM:80", want: "http://example.com/"},
		{in: "http://example.com:0080/", want: "http://example.com/"},
		{in: "http://example.com:/", want: "http://example.com/"},
		{in: "http://example.com?q=1", want: "http://example.com/?q=1"},
		{in: "http://my_host/", want: "http://my_host/"},
		{in: "http://h/" + strings.Repeat("a", 8192-9), want: "http://h/" + strings.Repeat("a", 8192-9)},
		{in: "http://h/" + strings.Repeat("a", 8193-9), code: errcode.URLTooLong},
		{in: "http://h/" + strings.Repeat("a", 1<<20), code: errcode.URLTooLong},
		{in: "http://h/%0d%0aX:%20y", want: "http://h/%0d%0aX:%20y"},
		{in: "http://h/\r", code: errcode.URLInvalid},
		{in: "http://h/\nX: y", code: errcode.URLInvalid},
		{in: "http://h/\t", code: errcode.URLInvalid},
		{in: "http://h/\x00", code: errcode.URLInvalid},
		{in: "http://h/\x7f", code: errcode.URLInvalid},
		{in: "http://h/a b", code: errcode.URLInvalid},
		{in: "http://h/\xff", code: errcode.URLInvalid},
		{in: "http://h/%zz", code: errcode.URLInvalid},
		{in: "http://h/%4", code: errcode.URLInvalid},
		{in: "http://h:0/", code: errcode.URLHost},
		{in: "http://h:65536/", code: errcode.URLHost},
		{in: "http://h:-1/", code: errcode.URLHost},
		{in: "http://h:80:80/", code: errcode.URLHost},
		{in: "http://h:abc/", code: errcode.URLHost},
		{in: "http://[::1", code: errcode.URLHost},
		{in: "http://[1.2.3.4]/", code: errcode.URLHost},
		{in: "http://[::1]x/", code: errcode.URLHost},
		{in: "http:///x", code: errcode.URLHost},
		{in: "http://a..b/", code: errcode.URLHost},
		{in: "http://-a/", code: errcode.URLHost},
		{in: "http://a!b/", code: errcode.URLHost},
		{in: "http://" + strings.Repeat("a", 64) + "/", code: errcode.URLHost},
		{in: "http://" + strings.Repeat("a.", 127) + "a/", code: errcode.URLHost},
		{in: "http://1.2.3.4.5/", code: errcode.URLHost},
		{in: "http://1.2.3.256/", code: errcode.URLHost},
		{in: "http://[2001:DB8:0:0::1]:8080/", want: "http://[2001:db8::1]:8080/"},
		{in: "https://user:pa55word@host/f", code: errcode.URLUserinfo},
		{in: "https://pa55word@host/f", code: errcode.URLUserinfo},
		{in: `http://good\@evil/`, code: errcode.URLInvalid},
		{in: "http://a@b@c/", code: errcode.URLUserinfo},
		{in: `http:/\evil`, code: errcode.URLInvalid},
		{in: `http:/evil`, code: errcode.URLInvalid},
		{in: "http://exa%2fmple/", code: errcode.URLHost},
		{in: "http://%31%36%39.254.169.254/", code: errcode.URLHost},
		{in: "http://[fe80::1%25eth0]/", code: errcode.URLHost},
		{in: "http://metadata.google.internal./", want: "http://metadata.google.internal/"},
		{in: "http://h../", code: errcode.URLHost},
		{in: "http://bücher.example/", want: "http://xn--bcher-kva.example/"},
		{in: "http://xn--bcher-kva.example/", want: "http://xn--bcher-kva.example/"},
		{in: "http://xn--0/", code: errcode.URLHost},
		{in: "http://１６９.２５４.１６９.２５４/", want: "http://169.254.169.254/"},
		{in: "http://１６９。２５４。１６９。２５４/", want: "http://169.254.169.254/"},
		{in: "http://ⓛocalhost/", want: "http://localhost/"},
		{in: "http://h/\u202egnp.exe", code: errcode.URLInvalid},
		{in: "http://\u2066h/", code: errcode.URLInvalid},
		{in: "http://a\u00adb/", want: "http://ab/"},
		{in: "http://h/x#frag", want: "http://h/x"},
		{in: "http://h/x?a=b#frag?c", want: "http://h/x?a=b"},
		{in: "http://h/?" + strings.Repeat("a&", 10_000), code: errcode.URLTooLong},
		{in: "http://h/a/../b//c/%2F%2f?x=%2f", want: "http://h/a/../b//c/%2F%2f?x=%2f"},
		{in: "http://127.1/", want: "http://127.0.0.1/"},
		{in: "http://2130706433/", want: "http://127.0.0.1/"},
		{in: "http://0x7f.1/", want: "http://127.0.0.1/"},
		{in: "http://0177.0.0.1/", want: "http://127.0.0.1/"},
		{in: "http://017700000001/", want: "http://127.0.0.1/"},
		{in: "http://0x/", want: "http://0.0.0.0/"},
		{in: "http://1.0x10000000000000000/", code: errcode.URLHost},
		{in: "http://[::ffff:127.0.0.1]/", want: "http://[::ffff:127.0.0.1]/"},
	} {
		t.Run(chars.Cut(tc.in, 40), func(t *testing.T) {
			got, err := NormalizeURL(tc.in, "source")
			if tc.code == "" {
				if err != nil || got != tc.want {
					t.Fatalf("got %q (%v), want %q", got, err, tc.want)
				}
				return
			}
			if err == nil || err.Code != tc.code || err.Field != "source" {
				t.Fatalf("got %q and %+v, want %s", got, err, tc.code)
			}
			if text := err.Error(); strings.Contains(text, "pa55word") || strings.ContainsFunc(text, chars.Unprintable) {
				t.Fatalf("the error repeats its input: %q", text)
			}
		})
	}
}

func TestOnlyAnAddressWithAZoneIsRejectedForItsZone(t *testing.T) {
	for host, want := range map[string]bool{"[fe80::1%25eth0]": true, "[fe80::1%eth0]": true, "[fe80:::1]": false, "[1.2.3.4%25a]": false} {
		_, err := NormalizeURL("http://"+host+"/", "source")
		if err == nil || err.Code != errcode.URLHost || strings.Contains(err.Message, "zone") != want {
			t.Errorf("%s: got %v, want an invalid host whose message names the zone: %t", host, err, want)
		}
	}
}

func FuzzNormalizeURL(f *testing.F) {
	for _, s := range []string{
		"http://h/", "HTTPS://Example.COM:443/a?b#c", "http://user:pass@h/", "http://bücher.example/%0d",
		"http://[::1]:80/", "http://0x7f.1/", "http://１.２.３.４/", `http://good\@evil/`, "http://h:1:2/", "http://xn--a/",
		"http://a.b./x y", "http://[fe80::1%25eth0]/", "http://-/", "data:,",
	} {
		f.Add(s)
	}
	f.Fuzz(func(t *testing.T, raw string) {
		got, err := NormalizeURL(raw, "source")
		if err != nil {
			if err.Code.Class() != errcode.Refused || err.Error() == "" || !utf8.ValidString(err.Error()) {
				t.Fatalf("NormalizeURL(%q): %+v, want an error of the class Refused with a message in valid UTF-8", raw, err)
			}
			return
		}
		if again, err := NormalizeURL(got, "source"); err != nil || again != got {
			t.Fatalf("%q becomes %q, which becomes %q (%v)", raw, got, again, err)
		}
		checkAgainstNetURL(t, got)
	})
}

// checkAgainstNetURL checks that net/url, which parses the URL when the request is made, sees the
// same host in the canonical form.
func checkAgainstNetURL(t *testing.T, canonical string) {
	t.Helper()
	u, err := url.Parse(canonical)
	if err != nil {
		t.Fatalf("%q cannot be parsed: %v", canonical, err)
	}
	authority, _ := cutAuthority(strings.SplitN(canonical, "://", 2)[1])
	if u.Host != authority || u.User != nil || u.Fragment != "" || u.Host != strings.ToLower(u.Host) || !isASCII(u.Host) {
		t.Fatalf("%q has host %q to net/url and %q here", canonical, u.Host, authority)
	}
	if endsInNumber(u.Hostname()) && !strings.HasPrefix(authority, "[") {
		if _, err := netip.ParseAddr(u.Hostname()); err != nil {
			t.Fatalf("%q may be an address to some resolvers: %v", canonical, err)
		}
	}
}

func TestRedactLocation(t *testing.T) {
	for in, want := range map[string]string{
		"s3://bucket/a#1?b@c":            "s3://bucket/a#1?b@c",
		"s3://bucket?access=secret":      "s3://bucket",
		"s3://id:secret@bucket/a?secret": "s3://bucket/a",
		"s3://id:sec/ret@bucket/a":       "s3://REDACTED",
		"https://h/a?token=secret":       "https://h/a",
	} {
		if got := RedactLocation(in); got != want {
			t.Errorf("%q: got %q, want %q", in, got, want)
		}
	}
}

func TestRedactURL(t *testing.T) {
	for in, want := range map[string]string{
		"https://h/a/b?token=secret#frag":         "https://h/a/b",
		"https://user:secret@h:8443/a":            "https://h:8443/a",
		"https://user:sec@ret@h/a":                "https://h/a",
		"https://user:sec?ret@h/a":                "https://REDACTED",
		"https://user:sec/ret@h/a":                "https://REDACTED",
		"https://user:sec#ret@h/a":                "https://REDACTED",
		`https://user:secret\@h/a`:                "https://h/a",
		"https://h#secret":                        "https://h",
		"https://?secret":                         "https://REDACTED",
		"user:secret@host":                        "REDACTED",
		"secret":                                  "REDACTED",
		"":                                        "REDACTED",
		"https://h/\x1b[31m":                      "https://h/\uFFFD[31m",
		"https://[2001:db8::1]:8443/x":            "https://[2001:db8::1]:8443/x",
		"file:///data/a?b":                        "file:///data/a?b",
		"s3://bucket/prefix?access=secret&region": "s3://bucket/prefix",
	} {
		if got := RedactURL(in); got != want {
			t.Errorf("%q: got %q, want %q", in, got, want)
		}
	}
}

func FuzzRedactURL(f *testing.F) {
	f.Add("https", "user", "CANARY", "h", "/p")
	f.Add("http", "a@b", "CANARY/", "h:80", "")
	f.Add("s3", "", "CANARY?", "[::1]", "?x")
	f.Fuzz(func(t *testing.T, scheme, user, password, host, rest string) {
		// If the canary appears in the output, it can only have come from the password.
		const canary = "CANARY"
		if strings.Contains(scheme+user+host+rest, canary) || !chars.Only(host, ".") || scheme == "file" || (scheme != "http" && scheme != "https") {
			return
		}
		secret := strings.Map(func(r rune) rune {
			if strings.ContainsRune("/?#", r) {
				return 'x'
			}
			return r
		}, password) + canary
		user = strings.Map(func(r rune) rune {
			if strings.ContainsRune("/?#", r) {
				return 'x'
			}
			return r
		}, user)
		shown := RedactURL(scheme + "://" + user + ":" + secret + "@" + host + rest)
		if strings.Contains(shown, canary) {
			t.Fatalf("%q shows the password", shown)
		}
		if query := RedactURL(scheme + "://" + host + "/?" + rest + canary); strings.Contains(query, canary) {
			t.Fatalf("%q shows the query", query)
		}
	})
}
