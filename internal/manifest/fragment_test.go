package manifest

import (
	"strings"
	"testing"
)

func TestFragmentChecksums(t *testing.T) {
	md5 := strings.Repeat("ab", 16)
	sha256 := md5 + md5
	for url, want := range map[string]string{
		"https://h/a-1.0-0.conda#" + md5:              "md5:" + md5,
		"https://h/a-1.0-0.tar.bz2#" + sha256:         "sha256:" + sha256,
		"https://h/a-1.0-0.conda?token=1#" + md5:      "md5:" + md5,
		"https://h/a-1.0-0.conda#sha256:" + sha256:    "sha256:" + sha256,
		"https://h/a.bin#sha256:" + sha256:            "sha256:" + sha256,
		"https://h/a.whl#egg=a&md5=" + md5:            "md5:" + md5,
		"https://h/notes#" + md5:                      "",
		"https://h/page.html#" + md5:                  "",
		"https://h/a.tar.gz#" + md5 + "01234567":      "",
		"https://h/a.zip#diff-" + sha256:              "",
		"https://h/a.zip#subdirectory=b":              "",
		"https://h/a.pdf#:~:text=md5":                 "",
		"s3://bucket/name-with-a-hash-sign.gz#" + md5: "",
	} {
		if got, err := FragmentChecksums(url); err != nil || got.String() != want {
			t.Errorf("%s: got %q, %v; want %q", url, got, err, want)
		}
	}
}
