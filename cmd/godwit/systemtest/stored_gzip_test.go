//go:build integration || race

package systemtest

import (
	"bytes"
	"compress/gzip"
	"fmt"
	"io/fs"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"golang.org/x/net/webdav"

	"godwit/internal/speedtest"
	"godwit/syncs/plan"
)

// tileServer has one file, /t/1.pbf, and sends it with a Content-Encoding.
type tileServer struct {
	// stored is the file on the server, and sent is the body of its response.
	stored, sent string
	// listing is "webdav", "exact" or "rounded".
	listing string
	// encoding is gzip if it is empty.
	encoding string
	// chunked omits Content-Length, and apache derives the entity tag from the stored size.
	chunked, apache bool
	// nginx is the format of an entity tag with the size that is sent. With static, the response is the file 1.pbf.gz.
	nginx  string
	static bool
}

var tileTime = time.Unix(1e9, 0)

// start returns the URL of the folder.
func (s tileServer) start(t *testing.T) string {
	root := t.TempDir()
	writeTile(t, filepath.Join(root, "t"), s.stored)
	dav := &webdav.Handler{FileSystem: webdav.Dir(root), LockSystem: webdav.NewMemLS()}
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch {
		case r.Method != http.MethodGet && r.Method != http.MethodHead:
			dav.ServeHTTP(w, r)
		case r.URL.Path == "/t/1.pbf", s.static && r.URL.Path == "/t/1.pbf.gz":
			s.serveFile(w, r)
		case r.URL.Path != "/t/":
			http.NotFound(w, r)
		default:
			size := map[string]string{"exact": strconv.Itoa(len(s.stored)), "rounded": "1.2K"}[s.listing]
			fmt.Fprintf(w, "<html><title>Index of /t/</title><pre><a href=\"1.pbf\">1.pbf</a>  09-Sep-2001 01:46  %s\n</pre></html>", size)
		}
	}))
	t.Cleanup(server.Close)
	if s.listing == "webdav" {
		return strings.Replace(server.URL, "http", "webdav", 1) + "/t/"
	}
	return server.URL + "/t/"
}

func (s tileServer) serveFile(w http.ResponseWriter, r *http.Request) {
	w.Header().Set("Content-Type", "application/x-protobuf")
	w.Header().Set("Content-Encoding", "gzip")
	if s.encoding != "" {
		w.Header().Set("Content-Encoding", s.encoding)
	}
	if s.apache {
		w.Header().Set("ETag", fmt.Sprintf(`"%x-38d7ea4c68000"`, len(s.stored)))
	}
	if s.nginx != "" {
		w.Header().Set("ETag", fmt.Sprintf(s.nginx, len(s.sent)))
	}
	if !s.chunked {
		w.Header().Set("Content-Length", strconv.Itoa(len(s.sent)))
	}
	http.ServeContent(w, r, "", tileTime, strings.NewReader(s.sent))
}

func writeTile(t *testing.T, folder, content string) fs.FileInfo {
	t.Helper()
	name := filepath.Join(folder, "1.pbf")
	if err := os.MkdirAll(folder, 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(name, []byte(content), 0o600); err != nil {
		t.Fatal(err)
	}
	if err := os.Chtimes(name, tileTime, tileTime); err != nil {
		t.Fatal(err)
	}
	return wantTile(t, folder, content)
}

func wantTile(t *testing.T, folder, content string) fs.FileInfo {
	t.Helper()
	name := filepath.Join(folder, "1.pbf")
	if got, err := os.ReadFile(name); string(got) != content {
		t.Fatalf("%s has %d bytes, %v; want other content of %d bytes", name, len(got), err, len(content))
	}
	info, _ := os.Stat(name)
	return info
}

// gzipWithoutShrinking returns gzip data that is a little longer than a text.
func gzipWithoutShrinking(text string) string {
	var packed bytes.Buffer
	z, _ := gzip.NewWriterLevel(&packed, gzip.NoCompression)
	_, _ = z.Write([]byte(text))
	_ = z.Close()
	return packed.String()
}

func TestMirrorOfCompressedResponsesSettles(t *testing.T) {
	if speedtest.Fork(t) {
		return
	}
	plain := strings.Repeat("coast ", 2000) // too long for net/http to add a length
	packed := gzipWithoutShrinking(plain)
	const nginxTag = `"3b9aca00-%x"`
	largePlain := strings.Repeat("x", plan.LargeFile+1)
	largePacked := gzipWithoutShrinking(largePlain)
	for name, c := range map[string]struct {
		server tileServer
		// mirrored means that the copy exists already. want is its content, or "" if the file must fail.
		mirrored bool
		want     string
	}{
		// The response is the stored file.
		"index":               {server: tileServer{stored: packed, sent: packed, listing: "exact"}, want: packed},
		"WebDAV":              {server: tileServer{stored: packed, sent: packed, listing: "webdav"}, want: packed},
		"large, index":        {server: tileServer{stored: largePacked, sent: largePacked, listing: "exact"}, want: largePacked},
		"large, WebDAV":       {server: tileServer{stored: largePacked, sent: largePacked, listing: "webdav", chunked: true}, want: largePacked},
		"large, Apache":       {server: tileServer{stored: largePacked, sent: largePacked, listing: "rounded", apache: true}, want: largePacked},
		"no length":           {server: tileServer{stored: packed, sent: packed, listing: "exact", chunked: true}, want: packed},
		"Apache":              {server: tileServer{stored: packed, sent: packed, listing: "rounded", apache: true}, want: packed},
		"nginx":               {server: tileServer{stored: packed, sent: packed, listing: "rounded", nginx: nginxTag}, want: packed},
		"large, nginx":        {server: tileServer{stored: largePacked, sent: largePacked, listing: "rounded", nginx: nginxTag}, want: largePacked},
		"brotli":              {server: tileServer{stored: "opaque", sent: "opaque", listing: "exact", encoding: "br"}, want: "opaque"},
		"old mirror":          {server: tileServer{stored: packed, sent: packed, listing: "exact"}, mirrored: true, want: packed},
		"old mirror, rounded": {server: tileServer{stored: packed, sent: packed, listing: "rounded"}, mirrored: true, want: packed},

		// The file was compressed on its way, or nothing shows otherwise.
		"proxy, index":      {server: tileServer{stored: plain, sent: packed, listing: "exact"}, want: plain},
		"proxy, WebDAV":     {server: tileServer{stored: plain, sent: packed, listing: "webdav"}, want: plain},
		"proxy, large":      {server: tileServer{stored: largePlain, sent: gzipped(largePlain), listing: "exact"}, want: largePlain},
		"proxy, no length":  {server: tileServer{stored: plain, sent: packed, listing: "exact", chunked: true}, want: plain},
		"proxy, Apache":     {server: tileServer{stored: plain, sent: packed, listing: "rounded", apache: true}, want: plain},
		"proxy, 2 MiB":      {server: tileServer{stored: largePlain[:2<<20], sent: gzipWithoutShrinking(largePlain[:2<<20]), listing: "exact", chunked: true}, want: largePlain[:2<<20]},
		"weak tag":          {server: tileServer{stored: plain, sent: packed, listing: "rounded", nginx: "W/" + nginxTag}, want: plain},
		"gzip_static":       {server: tileServer{stored: plain, sent: packed, listing: "rounded", nginx: nginxTag, static: true}, want: plain},
		"gzip_static, size": {server: tileServer{stored: plain, sent: packed, listing: "exact", nginx: nginxTag, static: true}, want: plain},
		"no evidence":       {server: tileServer{stored: packed, sent: packed, listing: "rounded"}, want: plain},
		"proxy, brotli":     {server: tileServer{stored: plain, sent: "opaque", listing: "exact", encoding: "br"}},
		"proxy, cut off":    {server: tileServer{stored: plain, sent: packed[:5000], listing: "exact", chunked: true}},
	} {
		t.Run(name, func(t *testing.T) {
			w := newCopyWorld(t)
			url := c.server.start(t)
			commands := []string{"sync", "get -r", "cp -r"}
			if len(c.want) > plan.LargeFile { // they differ in nothing that depends on the size
				commands = commands[:1]
			}
			for _, command := range commands {
				folder := t.TempDir()
				args := append(strings.Fields(command), url, folder+"/", "--retries", "0")
				if c.want == "" {
					if code := run(t.Context(), append(args, "--data-dir", w.data), nil, &lockedBuffer{}, &lockedBuffer{}); code == 0 {
						t.Errorf("%s has succeeded", command)
					}
					if _, err := os.Stat(folder + "/1.pbf"); err == nil {
						t.Errorf("%s has saved the file", command)
					}
					continue
				}
				if c.mirrored {
					writeTile(t, folder, c.want)
				} else if out := w.exits(t, 0, args...); strings.Contains(out, "warning") {
					t.Errorf("%s warns:\n%s", command, out)
				}
				first := wantTile(t, folder, c.want)
				out := w.exits(t, 0, args...)
				if !os.SameFile(first, wantTile(t, folder, c.want)) {
					t.Errorf("%s has written the file again:\n%s", command, out)
				}
				w.exits(t, 0, "check", url, folder)
				w.exits(t, 0, "check", url, folder, "--content")
				writeTile(t, folder, "?"+c.want[1:])
				w.exits(t, 7, "check", url, folder, "--content")
			}
		})
	}
}

func TestDeclaredSizeChoosesTheEncoding(t *testing.T) {
	w := newCopyWorld(t)
	packed := gzipped(encodedTable)
	url := tileServer{stored: packed, sent: packed, apache: true}.start(t) + "1.pbf"
	listWith := func(size int) string {
		list := filepath.Join(t.TempDir(), "list.csv")
		if err := os.WriteFile(list, fmt.Appendf(nil, "url,size\n%s,%d\n", url, size), 0o600); err != nil {
			t.Fatal(err)
		}
		return list
	}
	for _, want := range []string{packed, encodedTable} {
		folder := t.TempDir()
		if out := w.exits(t, 0, "get", "-i", listWith(len(want)), folder+"/", "-q"); out != "" {
			t.Errorf("the command prints %q", out)
		}
		wantTile(t, folder, want)
	}
	w.exits(t, 1, "get", "-i", listWith(5), t.TempDir()+"/", "--retries", "0")
}

func TestStoredGzipInOtherSyncs(t *testing.T) {
	w := newCopyWorld(t)
	for _, size := range []int{100, plan.LargeFile} {
		packed := gzipWithoutShrinking(strings.Repeat("x", size))
		index := tileServer{stored: packed, sent: packed, listing: "exact"}.start(t)
		dav := tileServer{stored: packed, sent: packed, listing: "webdav"}.start(t)

		stable := t.TempDir()
		w.exits(t, 0, "sync", index, stable, "--stable-for", "1ms")
		wantTile(t, stable, packed)

		w.exits(t, 0, "sync", index, fmt.Sprintf("s3://bucket/%d/", size))
		w.exits(t, 0, "check", dav, fmt.Sprintf("s3://bucket/%d/", size), "--content")

		// The server is the destination.
		w.exits(t, 0, "check", stable, dav, "--content")
		if out := w.exits(t, 0, "sync", stable, dav, "--compare", "checksum"); strings.Contains(out, "1 changed") {
			t.Errorf("the sync has uploaded the file again:\n%s", out)
		}

		moved := t.TempDir()
		w.exits(t, 0, "sync", dav, moved, "--remove-source", "--stable-for=0")
		wantTile(t, moved, packed)
	}
}
