package syncio_test

import (
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"godwit/syncs/plan"
	"godwit/syncs/syncio"
	"godwit/transfer/place"
)

// webMirror is a sync from a web server whose responses a test can replace.
type webMirror struct {
	*pair
	// override, if set, responds to a request and returns true, or returns false.
	override atomic.Pointer[func(http.ResponseWriter, *http.Request) bool]
}

func newWebMirror(t *testing.T) *webMirror {
	m := &webMirror{pair: newPair(t, "file", "file")}
	addr := m.serve(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if override := m.override.Load(); override == nil || !(*override)(w, r) {
			indexPages(m.from.folder)(w, r)
		}
	}))
	m.spec.Template.Source.Place = place.Of("http://" + addr + "/")
	m.from.put("keep.deb", "keep")
	m.from.put("pool/old.deb", "old")
	m.run("keep.deb=new", "pool/old.deb=new")
	return m
}

// onMissing sets the response for the paths that the source folder lacks.
func (m *webMirror) onMissing(respond http.HandlerFunc) {
	m.override.Store(new(func(w http.ResponseWriter, r *http.Request) bool {
		_, err := os.Stat(filepath.Join(m.from.folder, r.URL.Path))
		if err != nil {
			respond(w, r)
		}
		return err != nil
	}))
}

func TestDeleteFromWebServer(t *testing.T) {
	sendFile := func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, "old") }
	for name, missing := range map[string]http.HandlerFunc{
		"404":           http.NotFound,
		"403":           func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusForbidden) },
		"redirect":      http.RedirectHandler("/", http.StatusFound).ServeHTTP,
		"fallback page": func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, maintenancePage) },
		"cached copy":   sendFile,
	} {
		for _, removed := range []string{"pool/old.deb", "pool"} {
			t.Run(name+" for "+removed, func(t *testing.T) {
				m := newWebMirror(t)
				m.onMissing(missing)
				must(t, os.RemoveAll(filepath.Join(m.from.folder, removed)))
				m.run("pool/old.deb=deleted")
				m.to.expect(map[string]string{"keep.deb": "keep"})
			})
		}
	}
	t.Run("never listed", func(t *testing.T) {
		m := newWebMirror(t)
		m.spec.Delete = plan.DeleteAll
		m.to.put(".hidden", "old")
		m.onMissing(sendFile)
		m.run(".hidden=list.failed")
		m.onMissing(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusForbidden) })
		entries := m.plan()
		m.finish(entries, syncio.Hooks{}, ".hidden=http.status")
		if got := entries[0].Err; got == nil || !strings.HasPrefix(got.Message, "not deleted") {
			t.Errorf("got error %v, want one that names the deletion", got)
		}
		m.onMissing(http.NotFound)
		m.run(".hidden=deleted")
	})
	t.Run("dot file that was copied", func(t *testing.T) {
		m := newWebMirror(t)
		m.from.put(".hidden", "old")
		m.run(".hidden=new")
		m.from.remove(".hidden")
		m.onMissing(sendFile)
		m.run(".hidden=list.failed")
	})
	t.Run("listed by another source", func(t *testing.T) {
		m := newWebMirror(t)
		m.index = plan.Trust{Destination: plan.AllVersions}.Apply(m.index)
		m.from.remove("pool/old.deb")
		m.onMissing(sendFile)
		m.run("keep.deb=changed", "pool/old.deb=list.failed")
	})
	t.Run("back after the listing", func(t *testing.T) {
		m := newWebMirror(t)
		m.from.remove("pool/old.deb")
		entries := m.plan()
		m.from.put("pool/old.deb", "new")
		m.finish(entries, syncio.Hooks{}, "pool/old.deb=list.failed")
		m.to.expect(map[string]string{"keep.deb": "keep", "pool/old.deb": "old"})
	})
	t.Run("folder unreadable after the listing", func(t *testing.T) {
		m := newWebMirror(t)
		m.from.remove("pool/old.deb")
		entries := m.plan()
		m.override.Store(new(func(w http.ResponseWriter, r *http.Request) bool {
			broken := strings.HasPrefix(r.URL.Path, "/pool/")
			if broken {
				fmt.Fprint(w, maintenancePage)
			}
			return broken
		}))
		m.finish(entries, syncio.Hooks{}, "pool/old.deb=list.failed")
		m.to.expect(map[string]string{"keep.deb": "keep", "pool/old.deb": "old"})
	})
}
