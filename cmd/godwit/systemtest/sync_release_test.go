//go:build integration || race

package systemtest

import (
	"fmt"
	"maps"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"
)

func TestReleaseDuringASync(t *testing.T) {
	var version atomic.Int64
	version.Store(1)
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/2.deb" {
			version.Store(3)
		}
		current := version.Load()
		name := fmt.Sprint(current, ".deb")
		switch r.URL.Path {
		case "/":
			fmt.Fprintf(w, `<html><title>Index of /</title><body><a href="%s">%[1]s</a> <a href="NEWS">NEWS</a></body></html>`, name)
		case "/" + name:
			http.ServeContent(w, r, "", time.Unix(1_700_000_000+current, 0), strings.NewReader(name))
		case "/NEWS":
			fixed := min(current, 2)
			http.ServeContent(w, r, "", time.Unix(1_700_000_000+fixed, 0), strings.NewReader(fmt.Sprint(fixed)))
		default:
			http.NotFound(w, r)
		}
	}))
	defer server.Close()
	w := newCopyWorld(t)
	mirror := t.TempDir()
	w.godwit(t, 0, "sync", server.URL+"/", mirror, "--delete")
	version.Store(2)
	out := w.godwit(t, 0, "sync", server.URL+"/", mirror, "--delete", "-v")
	if got, want := filesIn(t, mirror), map[string]string{"3.deb": "3.deb", "NEWS": "2"}; !maps.Equal(got, want) {
		t.Errorf("the mirror has %v, want %v", got, want)
	}
	for _, want := range []string{"NEWS\n", "1.deb\n", "3.deb\n", "1 new, 1 changed, 0 unchanged, 1 deleted"} {
		if strings.Count(out, want) != 1 {
			t.Errorf("the output must have %q once:\n%s", want, out)
		}
	}
}
