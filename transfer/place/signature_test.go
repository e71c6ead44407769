package place

import (
	"strings"
	"testing"
)

func TestCutSignature(t *testing.T) {
	for query, signed := range map[string]bool{
		"?sv=2022-11-02&sp=r&sig=secret":                           true,
		"?sp=r&amp;sig=secret":                                     true,
		"??si=policy&SIG=secret":                                   true,
		"?sig=" + strings.Repeat("A", 43) + "%3D":                  true,
		"?X-Amz-Algorithm=AWS4-HMAC-SHA256&X-Amz-Signature=secret": true,
		"?AWSAccessKeyId=id&Expires=1&Signature=secret":            true,
		"?X-Goog-Signature=secret":                                 true,
		"?GoogleAccessId=id&Signature=secret":                      true,
		"?.txt":                                                    false,
		"?sig=1":                                                   false,
		"?signature=mail&lang=en":                                  false,
	} {
		url := "az://box/what?/a" + query
		want := url
		if signed {
			want = "az://box/what?/a" + strings.Repeat("?", strings.Count(query, "?")-1)
		}
		if got, found := CutSignature(url); got != want || found != signed || RedactLocation(url) != want {
			t.Errorf("%s: got %q, %v, shown as %q", url, got, found, RedactLocation(url))
		}
	}
}

func FuzzCutSignature(f *testing.F) {
	f.Add("az://box/a?sv=1&sig=secret?sp=r&sig=other")
	f.Fuzz(func(t *testing.T, text string) {
		before, found := CutSignature(text)
		if _, again := CutSignature(before); again || !strings.HasPrefix(text, before) || found == (before == text) {
			t.Errorf("%q becomes %q, %v", text, before, found)
		}
	})
}
