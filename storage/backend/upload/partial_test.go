package upload_test

import (
	"net/url"
	"strings"
	"testing"

	"godwit/storage/backend/upload"
)

// A sync finds the temporary files of an earlier run, and of an earlier version, by their names.
func TestPartialURL(t *testing.T) {
	for path, want := range map[string]string{
		"/a/b c":                       "/a/.b c.token.godwit-part",
		"/" + strings.Repeat("ä", 127): "/." + strings.Repeat("ä", 118) + ".token.godwit-part",
	} {
		got := upload.PartialURL(&url.URL{Scheme: "ftp", Host: "host:21", Path: path}, "token")
		if got != (&url.URL{Scheme: "ftp", Host: "host:21", Path: want}).String() {
			t.Errorf("%s: got %s", path, got)
		}
	}
}
