//go:build integration || race

package systemtest

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path"
	"path/filepath"
	"slices"
	"testing"

	"godwit/internal/speedtest"
)

func TestListKeepsItsOrderInQueue(t *testing.T) {
	if speedtest.Fork(t) {
		return
	}
	const files = 16
	requested := make(chan string, 4*files)
	handler := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method == http.MethodGet || r.Method == http.MethodPut {
			requested <- path.Base(r.URL.Path)
		}
		w.Header().Set("Content-Type", "application/octet-stream")
	})
	hosts := []*httptest.Server{httptest.NewServer(handler), httptest.NewServer(handler)}
	defer hosts[0].Close()
	defer hosts[1].Close()
	w := newCopyWorld(t)
	root := t.TempDir()
	server := "--server=" + serveHere(t, root)
	w.succeeds(t, "group", "create", "q", "--behavior=serialized", "--strict-order")
	w.succeeds(t, "group", "create", "q", "--limit=1", server)
	for name, flags := range map[string][]string{
		"slots":         {"--slots=1"},
		"group":         {"--group=q"},
		"service-slots": {"--server=" + serveHere(t, root, "--slots=1")},
		"service-group": {"--group=q", server},
	} {
		var names, urls, copies []string
		for i := range files {
			names = append(names, fmt.Sprint(files-i, ".bin"))
			urls = append(urls, hosts[i%2].URL+"/"+names[i])
			copies = append(copies, filepath.Join(root, name, names[i]))
		}
		expectOrder := func(args ...string) {
			t.Helper()
			w.succeeds(t, append(args, flags...)...)
			var got []string
			for len(requested) > 0 {
				got = append(got, <-requested)
			}
			if !slices.Equal(got, names) {
				t.Errorf("%s with %s requested %v, want %v", args[0], flags, got, names)
			}
		}
		// A destination of an earlier download takes another path than a new one.
		w.succeeds(t, append([]string{"get", urls[1], copies[1]}, flags...)...)
		<-requested
		if err := os.Remove(copies[1]); err != nil {
			t.Fatal(err)
		}
		expectOrder(slices.Concat([]string{"get"}, urls, []string{filepath.Join(root, name) + "/"})...)
		expectOrder(slices.Concat([]string{"put"}, copies, []string{hosts[0].URL + "/" + name + "/"})...)
	}
}
