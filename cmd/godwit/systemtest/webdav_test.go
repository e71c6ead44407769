//go:build integration || race

package systemtest

import (
	"bytes"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"golang.org/x/net/webdav"
)

// A name that looks escaped is decoded exactly the right number of times on the way from a folder
// to a WebDAV server and back.
func TestWebDAVRoundTrip(t *testing.T) {
	const name = "a b%41#.txt"
	t.Chdir(t.TempDir())
	t.Setenv("GODWIT_DATA_DIR", t.TempDir())
	served := t.TempDir()
	handler := &webdav.Handler{FileSystem: webdav.Dir(served), LockSystem: webdav.NewMemLS()}
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Header.Get("Authorization") != "Bearer sesame" {
			w.WriteHeader(http.StatusUnauthorized)
			return
		}
		handler.ServeHTTP(w, r)
	}))
	defer server.Close()
	if err := os.WriteFile(name, []byte("content"), 0o600); err != nil {
		t.Fatal(err)
	}
	folder := "webdav://" + server.Listener.Addr().String() + "/new/"
	back := t.TempDir()
	for _, c := range []struct {
		args   []string
		exit   int
		output string
	}{
		{[]string{"put", name, folder}, 0, ""},
		{[]string{"ls", folder}, 0, name},
		{[]string{"get", folder + "a%20b%2541#.txt", "file://" + back + "/%C3%A4/"}, 0, "ä/" + name},
		{[]string{"get", folder + "missing"}, 4, "source.not_found"},
	} {
		var out bytes.Buffer
		exit := run(t.Context(), append(c.args, "-H", "Authorization: Bearer sesame"), strings.NewReader(""), &out, &out)
		if exit != c.exit || !strings.Contains(out.String(), c.output) {
			t.Fatalf("%q: exit %d: %s", c.args, exit, &out)
		}
	}
	for _, path := range []string{filepath.Join(served, "new", name), filepath.Join(back, "ä", name)} {
		if got, err := os.ReadFile(path); err != nil || string(got) != "content" {
			t.Errorf(`ReadFile(%s) = %q, %v; want "content", nil`, path, got, err)
		}
	}
}

// The version of a file of several parts is checked again after its last part.
func TestWebDAVDownloadOfSeveralParts(t *testing.T) {
	modified := map[string]time.Time{"old": time.Unix(1e9, 0), "new": time.Unix(1e9+60, 0)}
	for _, last := range []string{"old", "new"} {
		t.Run(last, func(t *testing.T) {
			w := newCopyWorld(t)
			var checked atomic.Bool
			server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				if r.Header.Get("Range") == "bytes=0-0" {
					checked.Store(true)
				}
				version := "old"
				if checked.Load() {
					version = last
				}
				w.Header().Set("ETag", `"`+version+`"`)
				http.ServeContent(w, r, "", modified[version], strings.NewReader(version+largeContent()))
			}))
			defer server.Close()
			to := t.TempDir()
			w.godwit(t, 0, "cp", "webdav://"+server.Listener.Addr().String()+"/a", to+"/a", "--part-size", "5M")
			if got := filesIn(t, to)["a"]; got != last+largeContent() {
				t.Errorf("the copy has %d bytes and begins with %.3q", len(got), got)
			}
		})
	}
}
