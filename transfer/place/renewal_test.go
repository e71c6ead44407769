package place

import (
	"strings"
	"testing"
)

func TestIsRenewal(t *testing.T) {
	for _, c := range []struct {
		a, b string
		want bool
	}{
		{"/download?id=1", "/download?id=1", true},
		{"/download?id=1", "/download?id=2", false},
		{"/download?doc=1&sig=a", "/download?doc=1&sig=b", true},
		{"/download?doc=1&sig=a", "/download?doc=2&sig=a", false},
		{"/download?sig=a", "/download?sig=b", true},
		{"/download?id=1&token=a&expires=1", "/download?id=1&token=b&expires=2", true},
		{"/files/7?access_token=a", "/files/7?access_token=b", true},
		{"/download?token=a", "/download?token=b", false},
		{"/export?timestamp=1", "/export?timestamp=2", false},
		{"/export?format=csv&pageToken=1", "/export?format=csv&pageToken=2", false},
		{"/k?X-Amz-Date=1&X-Amz-Signature=a", "/k?X-Amz-Date=2&X-Amz-Security-Token=t&X-Amz-Signature=b", true},
		{"/k?partNumber=1&X-Amz-Signature=a", "/k?partNumber=2&X-Amz-Signature=b", false},
		{"/k?sv=1&se=1&skoid=1&sig=a", "/k?sv=2&se=2&skoid=2&sig=b", true},
		{"/k?Expires=1&Key-Pair-Id=1&Signature=a", "/k?Expires=2&Key-Pair-Id=2&Signature=b", true},
		{"/k?sku=1&sig=a", "/k?sku=2&sig=b", false},
		{"/a/k?sig=a", "/b/k?sig=a", false},
	} {
		if got := IsRenewal("https://h"+c.a, "https://h"+c.b); got != c.want {
			t.Errorf("IsRenewal(%s, %s) = %v, want %v", c.a, c.b, got, c.want)
		}
	}
	if IsRenewal("s3://bucket/k?sig=a", "s3://bucket/k?sig=b") {
		t.Error("a part of a key was taken for a signature")
	}
}

func FuzzWithoutSignature(f *testing.F) {
	f.Add("https://h/k?id=1&sig=a&se=2")
	f.Add("https://h/k?&sig=&?")
	f.Fuzz(func(t *testing.T, url string) {
		got := WithoutSignature(url)
		path, _, _ := strings.Cut(url, "?")
		if !strings.HasPrefix(got, path) || WithoutSignature(got) != got || !IsRenewal(url, got) {
			t.Errorf("WithoutSignature(%q) = %q, want the same file without a signature", url, got)
		}
	})
}
