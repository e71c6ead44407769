package place

import (
	"slices"
	"strings"
	"testing"

	"godwit/transfer/chars"
	"godwit/transfer/errcode"
)

func FuzzNormalizeHeaders(f *testing.F) {
	f.Add("Authorization", "Bearer x")
	f.Add("proxy-x", "y")
	f.Add("X Y", "\r\n")
	f.Add(":authority", "h")
	f.Fuzz(func(t *testing.T, name, value string) {
		got, err := NormalizeHeaders([]Header{{name, value}})
		if err != nil {
			if strings.ContainsFunc(err.Error(), chars.Unprintable) {
				t.Fatalf("NormalizeHeaders(%q, %q) fails with %q, want only printable characters", name, value, err.Error())
			}
			return
		}
		if strings.ContainsAny(got[0].Name+got[0].Value, "\r\n\x00") || reservedHeader(strings.ToLower(got[0].Name)) {
			t.Fatalf("%q passed", got)
		}
		if again, err := NormalizeHeaders(got); err != nil || !slices.Equal(again, got) {
			t.Fatalf("%q becomes %q (%v)", got, again, err)
		}
	})
}

func TestReservedHeaders(t *testing.T) {
	for _, name := range []string{
		"Content-Length", "Transfer-Encoding", "Connection", "TE", "Trailer", "Upgrade", "Expect", "Range",
		"If-Range", "If-Match", "Proxy-Authorization", "proxy-connection", ":authority",
	} {
		if _, err := NormalizeHeaders([]Header{{name, "v"}}); err == nil || err.Code != errcode.HeaderResrvd {
			t.Errorf("NormalizeHeaders(%s): %v, want %s", name, err, errcode.HeaderResrvd)
		}
	}
}

func TestOnlyHeadersThatMayHaveAKeyStayWithTheirServer(t *testing.T) {
	const uuid = "3f2b8c1e-9d4a-4e7b-a1c6-5f0e2d9b7a43"
	for line, want := range map[string]bool{
		"Authorization: x":                        true,
		"Host: h":                                 true,
		"X-JFrog-Art-Api: sesame":                 true,
		"x_api: sesame":                           true,
		"X-Jwt: sesame":                           true,
		"X-Pass: sesame":                          true,
		"X-License: " + uuid:                      true,
		"X-Acme: AKCp8kqWv3Zt7RbN2xLm":            true,
		"X-Acme: Bearer 9f86d081884c7d659a2feaa0": true,
		"Cf-Access-Jwt-Assertion: eyJhbGciOiJ9.eyJzdWIi.c2ln": true,

		"Accept: application/vnd.oci.image.manifest.v1+json":       false,
		"Accept-Language: de-CH,de;q=0.9,en;q=0.8":                 false,
		"User-Agent: Mozilla/5.0 AppleWebKit/537.36":               false,
		"Referer: https://example.com/item/" + uuid:                false,
		"Cache-Control: max-age=86400, stale-if-error=3600":        false,
		"X-GitHub-Api-Version: 2022-11-28":                         false,
		"X-Requested-With: XMLHttpRequest":                         false,
		"X-Amz-Request-Payer: requester":                           false,
		"X-Tenant: research-and-development":                       false,
		"X-Bypass: 1":                                              false,
		"X-Request-Id: " + uuid:                                    false,
		"Traceparent: 00-4bf92f3577b34da6a3ce929d0e0e4736-00f0-01": false,
		CommitHeader + ": " + strings.Repeat("0a1b", 10):           false,
	} {
		name, value, _ := strings.Cut(line, ": ")
		if got := (Header{name, value}).StaysWithServer(); got != want {
			t.Errorf("%q stays with its server: %t, want %t", line, got, want)
		}
	}
}
