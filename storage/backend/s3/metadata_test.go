package s3

import (
	"net/http"
	"testing"
	"time"
)

func TestModTimeHasTheFormatOfRclone(t *testing.T) {
	for text, want := range map[string]time.Time{
		"0":                    time.Unix(0, 0),
		"1000000000":           time.Unix(1_000_000_000, 0),
		"1000000000.5":         time.Unix(1_000_000_000, 500_000_000),
		"1700000000.000000001": time.Unix(1_700_000_000, 1),
		"-1.25":                time.Unix(-2, 750_000_000),
	} {
		if got := parseModTime(text); !got.Equal(want) {
			t.Errorf("%s is read as %v", text, got)
		}
		if got := formatModTime(want); got != text {
			t.Errorf("%s is written as %s", text, got)
		}
	}
	for _, text := range []string{"", ".5", "+1", "1e9", "1.-5", "1700000000000", "2024-01-01T00:00:00Z"} {
		if got := parseModTime(text); !got.IsZero() {
			t.Errorf("%q is read as %v", text, got)
		}
	}
	if got := formatModTime(time.Time{}); got != "" {
		t.Errorf("an unknown time is written as %s", got)
	}
}

func TestChunkingIsNoContentEncoding(t *testing.T) {
	for stored, want := range map[string]string{"aws-chunked": "", "aws-chunked, gzip": "gzip", "gzip, br": "gzip, br"} {
		if m, _ := parseMetadata(http.Header{"Content-Encoding": {stored}}); m.ContentEncoding != want {
			t.Errorf("%q is read as %q", stored, m.ContentEncoding)
		}
	}
}

func FuzzParseModTime(f *testing.F) {
	for _, seed := range []string{"1.5", "-0.0000000019", "8999999999.999999999", "x"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		parsed := parseModTime(text)
		if again := parseModTime(formatModTime(parsed)); !again.Equal(parsed) {
			t.Errorf("%q is %v, and %v after it was written", text, parsed, again)
		}
	})
}
