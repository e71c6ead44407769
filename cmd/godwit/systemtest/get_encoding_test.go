//go:build integration || race

package systemtest

import (
	"bytes"
	"compress/gzip"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"godwit/internal/speedtest"
)

const encodedTable = "id,value\n1,2\n"

func gzipped(text string) string {
	var packed bytes.Buffer
	z := gzip.NewWriter(&packed)
	_, _ = z.Write([]byte(text))
	_ = z.Close()
	return packed.String()
}

// encodingServer serves encodedTable as /BEHAVIOR/NAME, and an index of each folder with a.csv and b.csv.gz.
func encodingServer(t *testing.T) string {
	var wasCut atomic.Bool
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		folder, name := path.Split(r.URL.Path)
		if name == "" {
			fmt.Fprintf(w, `<html><title>Index of %s</title><a href="a.csv">a.csv</a> <a href="b.csv.gz">b.csv.gz</a></html>`, folder)
			return
		}
		encoding := "gzip"
		body := gzipped(encodedTable)
		behavior := strings.Trim(folder, "/")
		switch behavior {
		case "polite":
			if !strings.Contains(r.Header.Get("Accept-Encoding"), "gzip") {
				encoding = "identity"
				body = encodedTable
			}
		case "named":
			w.Header().Set("Content-Disposition", "attachment; filename=a.tgz")
		case "mislabeled":
			body = encodedTable
		case "damaged":
			body = body[:len(body)-4]
		case "utf-8", "br":
			encoding = behavior
			body = encodedTable
		}
		w.Header().Set("ETag", `"1"`)
		w.Header().Set("Content-Type", "text/csv")
		w.Header().Set("Content-Encoding", encoding)
		w.Header().Set("Content-Length", strconv.Itoa(len(body)))
		switch {
		case behavior == "cut" && !wasCut.Swap(true):
			fmt.Fprint(w, body[:len(body)-10])
		case behavior == "short" && r.Header.Get("Range") != "":
			r.Header.Set("Range", "bytes=0-9")
			fallthrough
		default:
			http.ServeContent(w, r, "", time.Unix(1e9, 0), strings.NewReader(body))
		}
	}))
	t.Cleanup(server.Close)
	return server.URL + "/"
}

func TestCompressedResponses(t *testing.T) {
	if speedtest.Fork(t) {
		return
	}
	w := newCopyWorld(t)
	t.Chdir(t.TempDir())
	url := encodingServer(t)
	packed := gzipped(encodedTable)
	asksGzip := []string{"-H", "Accept-Encoding: gzip"}
	asksAll := []string{"-H", "Accept-Encoding: gzip, deflate, br, zstd"}
	for i, c := range []struct {
		source, name string
		flags        []string
		// want is the file, or "" for a failure. code is that of the failure or of a warning.
		want, code string
	}{
		{"polite/a.csv", "a.csv", asksAll, encodedTable, ""},
		{"polite/a.csv", "a.csv.gz", asksGzip, packed, ""},
		{"polite/a.csv", "a.csv.gz", asksAll, packed, ""},
		{"polite/a.gz", "a.gz", asksGzip, packed, ""},
		{"polite/a.gz", "a.gz", asksAll, encodedTable, ""}, // an archive is not compressed twice
		{"always/a.csv", "a.csv", nil, encodedTable, ""},
		{"always/a.csv", "a", nil, encodedTable, ""},
		{"always/a", "a", nil, encodedTable, ""},
		{"always/a", "b", []string{"--compressed"}, encodedTable, ""},
		{"always/a", "b", nil, packed, "source.encoded"},
		{"always/a.csv", "a.csv.GZ", nil, packed, ""},
		{"always/a.tgz", "a.bin", []string{"--compressed"}, packed, ""},
		{"named/download", "a.bin", nil, packed, ""},
		{"named/a.csv", "a.csv", nil, encodedTable, ""},
		{"always/a.csv", "a.csv", []string{md5Flag([]byte(packed))}, packed, ""},
		{"always/a.csv", "a.csv", []string{md5Flag([]byte(encodedTable)), "--compressed"}, encodedTable, ""},
		{"short/a.csv", "a.csv", nil, encodedTable, ""},
		{"cut/a.csv", "a.csv", []string{"--retries", "1"}, encodedTable, ""},
		{"mislabeled/a.csv", "a.csv", nil, encodedTable, ""},
		{"utf-8/a.csv", "a.csv", nil, encodedTable, ""},
		{"damaged/a.csv", "a.csv", []string{"--retries", "0"}, "", "net.reset"},
		{"br/a.csv", "a.csv", nil, "", "source.encoded"},
		{"br/a.csv", "a.csv.br", nil, encodedTable, ""},
	} {
		exit := 0
		if c.want == "" {
			exit = 1
		}
		file := fmt.Sprint(i, "/", c.name)
		out := w.exits(t, exit, slices.Concat([]string{"get", url + c.source, file, "-o", "json"}, c.flags)...)
		saved, _ := os.ReadFile(file)
		if string(saved) != c.want || !strings.Contains(out, c.code) || (c.code == "" && strings.Contains(out, "source.encoded")) {
			t.Errorf("%s to %s with %q: saved %q, want %q and the code %q\n%s", c.source, c.name, c.flags, saved, c.want, c.code, out)
		}
	}
}

func TestCompressedResponsesInCopiesAndSyncs(t *testing.T) {
	w := newCopyWorld(t)
	t.Chdir(t.TempDir())
	url := encodingServer(t) + "always/"
	packed := gzipped(encodedTable)
	w.exits(t, 0, "sync", url, "synced")
	w.exits(t, 0, "check", url, "synced", "--content")
	w.exits(t, 0, "cp", url+"a.csv", "s3://bucket/plain.csv")
	w.exits(t, 0, "cp", url+"a.csv", "s3://bucket/labeled.csv", "--s3-header", "Content-Encoding: gzip")
	w.exits(t, 0, "sync", url, "s3://bucket/labeled/", "--s3-header", "Content-Encoding: gzip")
	w.exits(t, 0, "cp", "-r", "s3://bucket/", "objects")
	for file, want := range map[string]string{
		"synced/a.csv":          encodedTable,
		"synced/b.csv.gz":       packed,
		"objects/plain.csv":     encodedTable,
		"objects/labeled.csv":   packed,
		"objects/labeled/a.csv": packed,
	} {
		if saved, err := os.ReadFile(file); string(saved) != want {
			t.Errorf("%s has %q, %v; want %q", file, saved, err, want)
		}
	}
}
