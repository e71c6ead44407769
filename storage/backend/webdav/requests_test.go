package webdav_test

import (
	"net/http"
	"strings"
	"sync"
	"testing"
)

// Each request costs a round trip, which is most of the time that a small file takes.
func TestRequestsOfUpload(t *testing.T) {
	var mu sync.Mutex
	var methods []string
	at := root(serve(t, t.TempDir(), func(w http.ResponseWriter, r *http.Request, server http.Handler) {
		mu.Lock()
		methods = append(methods, r.Method)
		mu.Unlock()
		server.ServeHTTP(w, r)
	}))
	at.Place = at.Below("file")
	code := send(t, newClient(t), at, false)
	mu.Lock()
	defer mu.Unlock()
	const want = "PROPFIND PROPFIND PUT PROPFIND PROPFIND MOVE"
	if got := strings.Join(methods, " "); code != "" || got != want {
		t.Errorf("code %q after\n%s, want\n%s", code, got, want)
	}
}
