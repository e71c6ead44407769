package autoindex

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"godwit/storage/backend"
	"godwit/transfer/errcode"
)

var (
	folder    = &url.URL{Scheme: "http", Host: "example.com", Path: "/pub/"}
	firstPage = Source{URL: folder, Folder: folder, Number: 1}
)

// parse returns the sizes of the entries of a page at /pub/, by path, and the entry of a.txt.
func parse(page []byte) (sizes map[string]int64, first backend.Info, err error) {
	sizes = map[string]int64{}
	_, err = Parse(bytes.NewReader(page), firstPage, func(entry backend.Info) error {
		if entry.Path == "a.txt" {
			first = entry
		}
		if entry.Dir {
			entry.Path += "/"
		}
		sizes[entry.Path] = entry.Size
		return nil
	})
	return sizes, first, err
}

// captured describes the pages in testdata, which real servers have sent for the same folder. Styles,
// scripts and images were removed from those of Caddy and rclone.
var captured = map[string]struct {
	// exactBelow is the size below which sizes are exact; larger sizes are rounded or missing.
	exactBelow int64
	precision  time.Duration
}{
	"nginx.html": {1 << 30, time.Minute}, "nginx-rounded.html": {1000, time.Minute}, "nginx.json": {1 << 30, time.Second},
	"apache-plain.html": {0, 0}, "apache-fancy.html": {1000, time.Minute}, "apache-table.html": {1000, time.Minute},
	"caddy.html": {1 << 30, time.Second}, "caddy.json": {1 << 30, time.Second},
	"rclone.html": {1 << 30, time.Second}, "python.html": {0, 0},
}

func read(t testing.TB, name string) []byte {
	page, err := os.ReadFile(filepath.Join("testdata", name))
	if err != nil {
		t.Fatal(err)
	}
	return page
}

func TestCapturedPages(t *testing.T) {
	for name, server := range captured {
		want := map[string]int64{
			"a.txt": 5, "big.iso": 1_500_000, "c:d & <e>?%41+ü": 3, "sub/": -1,
			"a-name-that-is-longer-than-the-column-of-any-index-page.tar.gz": 4,
		}
		for path, size := range want {
			if size >= server.exactBelow {
				want[path] = -1
			}
		}
		page := bytes.TrimSpace(read(t, name))
		got, first, err := parse(page)
		if err != nil || !maps.Equal(got, want) {
			t.Errorf("%s: got %v, %v; want %v", name, got, err, want)
		}
		var modified time.Time
		if server.precision > 0 {
			modified = time.Unix(1_700_000_000, 0).Truncate(server.precision)
		}
		if !first.ModTime.Equal(modified) || first.Precision != server.precision {
			t.Errorf("%s: a.txt is %+v", name, first)
		}
		for cut := len(page) - 1; cut >= 0; cut -= 11 {
			if _, _, err := parse(page[:cut]); err == nil {
				t.Fatalf("%s is accepted without its last %d bytes", name, len(page)-cut)
			}
		}
	}
}

func index(links string) []byte {
	return []byte("<html><title>Index of /pub/</title><pre>" + links + "</pre></html>")
}

func TestOnlyLinksIntoTheFolderCount(t *testing.T) {
	var links strings.Builder
	for _, href := range []string{
		"../", "/", "/pub/", "./", "?C=N;O=D", "#top", "/other/x", "../pub2/x", "//elsewhere.example/pub/x", "https://example.com/pub/x",
		"mailto:x", "deep/er", "/pub/absolute", "http://example.com/pub/full", "sorted/?C=N&amp;O=A", "a%2Fb", "%2e%2e/",
	} {
		fmt.Fprintf(&links, "<a href=\"%s\">link</a>\n", href)
	}
	got, _, err := parse(index(links.String()))
	// The last two names are unsafe, and are rejected later by package walk.
	if want := map[string]int64{"absolute": -1, "full": -1, "sorted/": -1, "a/b": -1, "../": -1}; err != nil || !maps.Equal(got, want) {
		t.Errorf("got %v, %v", got, err)
	}
}

func TestRoundedSizesAreUnknown(t *testing.T) {
	for text, want := range map[string]int64{"12": 12, "12  Manual": 12, "12K": -1, "1.0M": -1, "12 KiB": -1, "12 B": 12, "-": -1, "1,024": -1} {
		if got, _, err := parse(index(`<a href="f">f</a> 2024-01-02 03:04  ` + text + "\n")); err != nil || got["f"] != want {
			t.Errorf("%q: got %v, %v", text, got, err)
		}
	}
}

func TestNamesInJSONAreBytes(t *testing.T) {
	for sent, want := range map[string]string{
		"caf\xe9":                            "caf\xe9",
		"\xe9\xe8\\\"\xff\\\\\\u0001ü\ufffd": "\xe9\xe8\"\xff\\\x01ü\ufffd",
	} {
		page := `[{"name":"` + sent + `","type":"file","mtime":"Tue, 14 Nov 2023 22:13:20 GMT","size":3}]`
		if got, _, err := parse([]byte(page)); err != nil || got[want] != 3 {
			t.Errorf("%q: got %#v, %v", sent, got, err)
		}
	}
}

func TestOtherPagesAreErrors(t *testing.T) {
	caddyEntry := `{"name":"f","url":"./f","is_dir":false}`
	for _, page := range []string{
		"", "text", `<html><title>Sign in</title><ul><li><a href="help">Help</a></ul></html>`,
		`<html><title>Index of articles</title></html>`, `<?xml version="1.0"?><ListBucketResult/>`,
		`{"error":"denied"}`, `[1]`, `[{"name":"a user"}]`, `[] []`,
		"[{\"name\":[\"\xe9\"],\"type\":\"file\",\"mtime\":\"Tue, 14 Nov 2023 22:13:20 GMT\"}]",
		string(index(`<a href="100%">100%</a>`)),
		`<html><title>Index of /pub/</title></html><pre><a href="a">a</a></pre>`,
		"[" + strings.Repeat(caddyEntry+",", silentLimit-1) + caddyEntry + "]",
	} {
		if got, _, err := parse([]byte(page)); !errors.Is(err, &errcode.Error{Code: errcode.ListFailed}) {
			t.Errorf("%.80q: got %v, %v", page, got, err)
		}
	}
}

func FuzzParse(f *testing.F) {
	for name := range captured {
		f.Add(read(f, name))
	}
	for _, page := range []string{iisPage, artifactoryPage, goPage} {
		f.Add([]byte(page))
	}
	f.Fuzz(func(t *testing.T, page []byte) {
		sizes, _, err := parse(page)
		if _, coded := errors.AsType[*errcode.Error](err); err != nil && !coded {
			t.Errorf("an error without a code: %v", err)
		}
		for path, size := range sizes {
			if path == "" || size < -1 {
				t.Errorf("%q has size %d", path, size)
			}
		}
	})
}
