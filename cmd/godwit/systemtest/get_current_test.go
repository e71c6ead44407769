//go:build integration || race

package systemtest

import (
	"bufio"
	"compress/gzip"
	"context"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"golang.org/x/crypto/ssh"

	"godwit/internal/speedtest"
	"godwit/storage/backend/ftp/ftptest"
	"godwit/storage/backend/sftp/sftptest"
)

// serveHere runs a service in this process until the test ends, and returns its URL.
func serveHere(t *testing.T, root string, flags ...string) string {
	t.Helper()
	ctx, stop := context.WithCancel(context.Background())
	r, w := io.Pipe()
	args := []string{
		"serve", "--api-addr", "127.0.0.1:0", "--remote-addr", "127.0.0.1:0", "--gossip-addr", "127.0.0.1:0",
		"--data-dir", speedtest.MemoryDir(t), "--file-root", root, "--egress-allow", "127.0.0.0/8",
	}
	args = append(args, flags...)
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		w.CloseWithError(fmt.Errorf("exit code %d", run(ctx, args, strings.NewReader(""), w, io.Discard)))
	}()
	t.Cleanup(func() {
		stop()
		_ = r.Close()
		<-ended
	})
	url, err := bufio.NewReader(r).ReadString('\n')
	if err != nil {
		t.Fatal(err)
	}
	return strings.TrimSpace(url)
}

func writeDated(t *testing.T, name, content string, modified time.Time) {
	t.Helper()
	if err := os.WriteFile(name, []byte(content), 0o600); err != nil {
		t.Fatal(err)
	}
	if err := os.Chtimes(name, modified, modified); err != nil {
		t.Fatal(err)
	}
}

// nightly is a command that is repeated.
type nightly struct {
	*testing.T
	dest string
	args []string
}

// expect runs the command, and checks the file and whether it was kept.
func (n nightly) expect(what, content string, kept bool) {
	n.Helper()
	code, out := get(n.T, slices.Concat(n.args, []string{n.dest})...)
	got, err := os.ReadFile(n.dest)
	if code != 0 || err != nil || string(got) != content || strings.Contains(out, "unchanged on the server") != kept {
		n.Fatalf("%s: exit code %d, content %q, %v; want %q, kept %v:\n%s", what, code, got, err, content, kept, out)
	}
}

func TestGetKeepsOnlyTheCurrentVersion(t *testing.T) {
	if speedtest.Fork(t) {
		return
	}
	root := t.TempDir()
	t.Setenv("GODWIT_DATA_DIR", t.TempDir())
	web := httptest.NewServer(http.FileServer(http.Dir(root))) // it honors If-Modified-Since
	defer web.Close()
	sftp := sftptest.New(t, root, nil)
	server := serveHere(t, root)
	for name, args := range map[string][]string{
		"http": {web.URL + "/http", "--if-newer"},
		"ftp":  {"ftp://bob:sesame@" + ftptest.New(t, root).Addr + "/ftp", "--if-newer", "--server", server},
		"sftp": {"sftp://bob:sesame@" + sftp.Addr + "/~/sftp", "--host-key", ssh.FingerprintSHA256(sftp.HostKey), "--if-newer", "--server", server},
		"file": {"file://" + root + "/file", "--if-newer", "--server", server},
	} {
		t.Run(name, func(t *testing.T) {
			source := filepath.Join(root, name)
			old := time.Now().Add(-time.Hour)
			n := nightly{t, source + ".copy", args}
			writeDated(t, source, "first", old)
			n.expect("first download", "first", false)
			for range 3 {
				n.expect("unchanged", "first", true)
			}
			old = old.Add(-time.Hour)
			writeDated(t, source, "older", old)
			n.expect("earlier date", "older", false)
			writeDated(t, source, "longer", old)
			n.expect("same date, other size", "longer", false)
			writeDated(t, n.dest, "long", time.Now())
			n.expect("cut", "longer", false)
			writeDated(t, n.dest, "edited", old)
			n.expect("edited", "longer", false)
			writeDated(t, n.dest, "longer", old)
			n.expect("touched", "longer", true)
			future := time.Now().Add(time.Hour) // not yet in the past, however slow the test is
			writeDated(t, source, "fresh 1", future)
			n.expect("fresh date", "fresh 1", false)
			if name != "file" { // whose versions differ in the time of the change alone
				writeDated(t, source, "fresh 2", future)
				n.expect("same fresh date", "fresh 2", false)
			}
		})
	}
}

func TestGetIfNewerWithoutRecord(t *testing.T) {
	t.Chdir(t.TempDir())
	t.Setenv("GODWIT_DATA_DIR", t.TempDir())
	web := httptest.NewServer(http.FileServer(http.Dir(".")))
	defer web.Close()
	old := time.Now().Add(-time.Hour)
	writeDated(t, "source", "whole", old)
	args := []string{web.URL + "/source?signature=CANARY", "--if-newer", "-H", "X-Api-Key: CANARY"}

	writeDated(t, "cut", "who", time.Now())
	nightly{t, "cut", args}.expect("different size", "whole", false)

	writeDated(t, "damaged", "wh0le", time.Now())
	checked := append([]string{"--checksum", "md5:356c9ee60e9da05301adc3bd96f6b383"}, args...)
	nightly{t, "damaged", checked}.expect("other checksum", "whole", false)

	writeDated(t, "adopted", "whole", time.Now())
	if code, out := get(t, append(args, "adopted", "-o", "json")...); code != 0 || !strings.Contains(out, `"skipped": true`) || strings.Contains(out, "CANARY") {
		t.Errorf("same size: exit code %d:\n%s", code, out)
	}
	nightly{t, "adopted", args}.expect("unchanged", "whole", true)
	writeDated(t, "source", "older", old.Add(-time.Hour))
	nightly{t, "adopted", args}.expect("earlier date", "older", false)
}

// Two files have the same entity tag and size, behind a redirect that is signed for GET only.
func TestGetComparesVersionsOfOneResource(t *testing.T) {
	t.Chdir(t.TempDir())
	t.Setenv("GODWIT_DATA_DIR", t.TempDir())
	var release, requests atomic.Int32
	web := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch {
		case r.URL.Path == "/latest":
			http.Redirect(w, r, fmt.Sprintf("/file?id=%d&signature=%d", release.Load(), requests.Add(1)), http.StatusFound)
		case r.Method == http.MethodHead:
			w.WriteHeader(http.StatusForbidden)
		default:
			w.Header().Set("ETag", `"same"`)
			http.ServeContent(w, r, "", time.Time{}, strings.NewReader("release "+r.FormValue("id")))
		}
	}))
	defer web.Close()
	n := nightly{t, "out", []string{web.URL + "/latest", "--if-newer"}}
	n.expect("first download", "release 0", false)
	n.expect("new signature", "release 0", true)
	release.Add(1)
	n.expect("other target", "release 1", false)
	nightly{t, "out", []string{web.URL + "/file?id=2", "--if-newer"}}.expect("other URL", "release 2", false)
	nightly{t, "out", []string{web.URL + "/file?id=3", "--if-newer"}}.expect("other query", "release 3", false)
}

func TestGetNoticesWebPage(t *testing.T) {
	t.Chdir(t.TempDir())
	t.Setenv("GODWIT_DATA_DIR", t.TempDir())
	const table, page = "id,name\n", "<!DOCTYPE html><title>Sign in</title>"
	var loggedOut atomic.Bool
	web := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/b.zip" {
			w.Header().Set("Content-Type", "text/html")
			w.Header().Set("Content-Encoding", "gzip")
			packed := gzip.NewWriter(w)
			_, _ = io.WriteString(packed, page)
			_ = packed.Close()
			return
		}
		if loggedOut.Load() {
			_, _ = io.WriteString(w, page)
			return
		}
		w.Header().Set("ETag", `"1"`)
		http.ServeContent(w, r, "", time.Time{}, strings.NewReader(table))
	}))
	defer web.Close()
	n := nightly{t, "export", []string{web.URL + "/export", "--if-newer"}}
	n.expect("first download", table, false)
	loggedOut.Store(true)
	for range 2 {
		code, out := get(t, web.URL+"/export", "--if-newer")
		if got, _ := os.ReadFile("export"); code != 1 || string(got) != table || !strings.Contains(out, "source.web_page") {
			t.Fatalf("exit code %d, content %q:\n%s", code, got, out)
		}
	}
	for _, c := range []struct {
		args []string
		exit int
	}{
		{[]string{web.URL + "/a.zip", "-q"}, 1},
		{[]string{web.URL + "/b.zip", "-o", "json"}, 1},
		{[]string{web.URL + "/c.zip", web.URL + "/about"}, 7},
		{[]string{web.URL + "/d.zip", "-O", "-"}, 1},
	} {
		if code, out := get(t, c.args...); code != c.exit || !strings.Contains(out, "source.web_page") || strings.Contains(out, page) {
			t.Errorf("%v: exit code %d:\n%s", c.args, code, out)
		}
	}
	loggedOut.Store(false)
	n.expect("logged in again", table, true)
	loggedOut.Store(true)
	n.args = append(n.args, "-H", "Accept: text/html")
	n.expect("page wanted", page, false)
}
