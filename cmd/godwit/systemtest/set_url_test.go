//go:build integration || race

package systemtest

import (
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
)

func TestNewURLGetsCredentialsOnlyOnTheSameServer(t *testing.T) {
	var seen atomic.Value
	handler := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		_, password, _ := r.BasicAuth()
		seen.Store(password + "," + r.Header.Get("X-Api-Key") + "," + r.Header.Get("X-Plain"))
		_, _ = w.Write([]byte("content"))
	})
	first := httptest.NewServer(handler)
	second := httptest.NewServer(handler)
	defer first.Close()
	defer second.Close()
	w := newCopyWorld(t)
	godwit := func(args ...string) {
		t.Helper()
		var out lockedBuffer
		if code := run(t.Context(), slices.Concat(args, []string{"--data-dir", w.data}), strings.NewReader(""), &out, &out); code != 0 {
			t.Fatalf("%s: exit code %d\n%s", args, code, out.String())
		}
	}
	options := []string{"-u", "bob:old", "-H", "X-Api-Key: key", "-H", "X-Plain: plain"}
	for id, c := range map[string]struct{ url, want string }{
		"same":  {first.URL, "old,key,plain"},
		"other": {second.URL, ",,plain"},
		"given": {strings.Replace(second.URL, "//", "//bob:new@", 1), "new,,plain"},
	} {
		godwit(slices.Concat([]string{"get", first.URL + "/a", filepath.Join(t.TempDir(), "a"), "--id", id, "--no-start"}, options)...)
		godwit("transfer", "set", id, "--url", c.url+"/b")
		godwit("transfer", "start", id)
		godwit("transfer", "watch", id)
		if got := seen.Load(); got != c.want {
			t.Errorf("%s: the server got %q, want %q", id, got, c.want)
		}
	}
	// If a command is repeated with a corrected host, its credentials are sent to the new host.
	out := filepath.Join(t.TempDir(), "a")
	godwit(slices.Concat([]string{"get", first.URL + "/a", out, "--no-start"}, options)...)
	godwit(slices.Concat([]string{"get", second.URL + "/a", out}, options)...)
	if got := seen.Load(); got != "old,key,plain" {
		t.Errorf("a corrected host got %q", got)
	}
}
