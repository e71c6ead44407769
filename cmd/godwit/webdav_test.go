package main

import (
	"bytes"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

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
			t.Errorf("%q, %v", got, err)
		}
	}
}
