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
