package api

import (
	"io"
	"net/http"
	"strings"
	"testing"
	"testing/iotest"
)

func TestLengthIsReachedOnlyByAConfirmedBody(t *testing.T) {
	for name, row := range map[string]struct {
		body  io.Reader
		whole bool
	}{
		"whole":              {strings.NewReader("abc"), true},
		"end with the bytes": {iotest.DataErrReader(strings.NewReader("abc")), true},
		"short":              {strings.NewReader("ab"), false},
		"long":               {iotest.OneByteReader(strings.NewReader("abcd")), false},
		"late error":         {io.MultiReader(strings.NewReader("abc"), iotest.ErrReader(io.ErrClosedPipe)), false},
	} {
		got, err := io.ReadAll(&confirmedBody{ReadCloser: io.NopCloser(row.body), left: 3})
		if (err == nil) != row.whole || (len(got) >= 3) != row.whole {
			t.Errorf("%s: read %q, %v; want all three bytes without an error: %t", name, got, err, row.whole)
		}
	}
}

func FuzzSentDigests(f *testing.F) {
	f.Add("1B2M2Y8AsgTpgAmY7PhCfg==", "sha-256=:47DEQpj8HBSa+/TImW+5JCeuQeRkm5NMpJWZG3hSuFU=:;a=1, crc32c=:AAAAAA==:")
	f.Add("d41d8cd9", "md5=,=")
	f.Fuzz(func(t *testing.T, md5, list string) {
		digests, e := sentDigests(http.Header{"Content-Md5": {md5}, "Content-Digest": {list}})
		if e == nil && digests["md5"].Hash == nil {
			t.Errorf("Content-MD5 %q is neither refused nor verified", md5)
		}
		for algorithm, d := range digests {
			if len(d.want) != d.Size() {
				t.Errorf("%q and %q give %d bytes for %s, want %d", md5, list, len(d.want), algorithm, d.Size())
			}
		}
	})
}
