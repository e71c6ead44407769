package syncio_test

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"godwit/internal/speedtest"
	"godwit/syncs/syncio"
	"godwit/transfer/place"
)

// busySite lists 40 files and the file "z". It responds to the first requests for each of the 40 with 503.
type busySite struct {
	failures int
	mu       sync.Mutex
	requests map[string]int
}

func (s *busySite) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	s.mu.Lock()
	defer s.mu.Unlock()
	const entry = `{"name":"%s","type":"file","mtime":"Mon, 02 Jan 2006 15:04:05 GMT","size":2}`
	name := r.URL.Path[1:]
	s.requests[name]++
	switch {
	case name == "":
		fmt.Fprint(w, "[")
		for i := range 40 {
			fmt.Fprintf(w, entry+",", fmt.Sprintf("f%02d", i))
		}
		fmt.Fprintf(w, entry+"]", "z")
	case strings.HasPrefix(name, "."):
		http.NotFound(w, r)
	case name != "z" && s.requests[name] <= s.failures:
		w.WriteHeader(http.StatusServiceUnavailable)
	default:
		fmt.Fprint(w, "ok")
	}
}

func TestFailingFilesShareTheirWaits(t *testing.T) {
	speedtest.Slow(t)
	for _, c := range []struct {
		retries, failures int
		outcome           string
	}{
		{retries: 0, failures: 1, outcome: "http.unavailable"},
		{retries: 6, failures: 6, outcome: "new"},
		{retries: 6, failures: 100, outcome: "http.unavailable"},
	} {
		site := &busySite{failures: c.failures, requests: map[string]int{}}
		p := newPair(t, "file", "file")
		p.spec.Template.Source.Place = place.Of("http://" + p.serve(site) + "/")
		p.spec.Template.Retries = c.retries
		entries := p.plan()
		var waits []int
		p.Backoff = func(failures int) time.Duration {
			waits = append(waits, failures)
			if p.to.files()["z"] != "ok" {
				t.Error("a good file waits for the failing ones")
			}
			return 0
		}
		var want []string
		for i := range 40 {
			want = append(want, fmt.Sprintf("f%02d=%s", i, c.outcome))
		}
		p.finish(entries, syncio.Hooks{}, append(want, "z=new")...)
		if !slices.Equal(waits, []int{1, 2, 3, 4, 5, 6}[:c.retries]) || site.requests["f07"] != c.retries+1 {
			t.Errorf("%+v: waits %v, %d requests for one file", c, waits, site.requests["f07"])
		}
	}
}

func TestRefusalAfterACopyMayBeALimit(t *testing.T) {
	for refused, want := range map[string]bool{"/f00": false, "/f01": true} {
		site := &busySite{requests: map[string]int{}}
		p := newPair(t, "file", "file")
		p.spec.Template.Source.Place = place.Of("http://" + p.serve(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if r.URL.Path == refused {
				w.WriteHeader(http.StatusUnauthorized)
				return
			}
			site.ServeHTTP(w, r)
		})) + "/")
		entries := p.plan()
		err := p.Apply(t.Context(), entries, syncio.Hooks{Concurrency: 1})
		if err == nil || strings.Contains(err.Error(), "may be limiting requests") != want {
			t.Errorf(`Apply with status 401 for %s = %v, want an error (with "may be limiting requests": %t)`, refused, err, want)
		}
	}
}
