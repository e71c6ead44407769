package azure

import (
	"net/http"
	"strings"
	"sync/atomic"
	"testing"

	"godwit/storage"
)

func TestOlderServers(t *testing.T) {
	for newest, refusals := range map[string]int32{"": 0, "2023-01-03": 1, "2019-07-07": 2, "2019-02-02": 3} {
		fake, _ := newScene(t)
		fake.NewestVersion = newest
		var requests atomic.Int32
		count := func(w http.ResponseWriter, r *http.Request) {
			requests.Add(1)
			fake.ServeHTTP(w, r)
		}
		s := behind(t, count)
		must(t, s.put(t, "f", "x", optionsFor("x")))
		s.stat(t, "f")
		if got := requests.Load(); got != refusals+2 {
			t.Errorf("%q: %d requests, want %d", newest, got, refusals+2)
		}
		behind(t, count).stat(t, "f") // the refusal of a HEAD tells nothing
	}
}

func TestRefusedVersionsAreNotKept(t *testing.T) {
	fake, _ := newScene(t)
	fake.NewestVersion = "2017-11-09"
	var version atomic.Value
	s := behind(t, func(w http.ResponseWriter, r *http.Request) {
		version.CompareAndSwap("", r.Header.Get(versionHeader))
		fake.ServeHTTP(w, r)
	})
	for range 2 {
		version.Store("")
		err := s.put(t, "f", "x", optionsFor("x"))
		if storage.KindOf(err) != storage.ErrInvalid || !strings.Contains(err.Error(), "unsupported API version") {
			t.Errorf("got %v", err)
		}
		if first := version.Load().(string); first <= apiVersions[1] {
			t.Errorf("the first request has the version %s", first)
		}
	}
}
