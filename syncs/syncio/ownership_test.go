package syncio_test

import (
	"net/http"
	"path/filepath"
	"slices"
	"sync/atomic"
	"testing"

	"golang.org/x/net/webdav"

	"godwit/internal/faulttest"
	"godwit/storage/backend/s3/s3test"
	"godwit/syncs/syncio"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
)

// pairWithNewFile returns a sync with a new file f. Another file keeps its source from becoming empty.
func pairWithNewFile(t *testing.T, source, destination string) *pair {
	p := newPair(t, source, destination)
	p.from.put("stays", "x")
	p.run("stays=new")
	p.from.put("f", "ours")
	return p
}

// The file of the other writer has the name and the size of one that a run has planned to copy.
func TestDeleteKeepsTheFileOfAnotherWriter(t *testing.T) {
	for name, play := range map[string]func(*pair){
		"source has vanished": func(p *pair) {
			entries := p.plan()
			p.from.remove("f")
			p.finish(entries, syncio.Hooks{}, "f=vanished")
			p.to.put("f", "hers")
		},
		"name was taken": func(p *pair) {
			entries := p.plan()
			p.to.put("f", "hers")
			p.finish(entries, syncio.Hooks{}, "f=dest.exists")
			p.from.remove("f")
		},
		"transfer was refused": func(p *pair) {
			p.index = p.plan()
			must(p.T, p.FinishFailed(p.Context(), &p.index[0], errcode.Errorf(errcode.PathDenied, "denied")))
			p.to.put("f", "hers")
			p.from.remove("f")
		},
	} {
		for _, ends := range [][2]string{{"file", "s3"}, {"s3", "s3"}, {"s3", "file"}, {"file", "webdav"}} {
			t.Run(name+"/"+ends[0]+" to "+ends[1], func(t *testing.T) {
				p := pairWithNewFile(t, ends[0], ends[1])
				play(p)
				p.run()
				p.run()
				p.to.expect(map[string]string{"f": "hers", "stays": "x"})
			})
		}
	}
}

func TestDeleteKeepsTheFileThatOvertookAWrite(t *testing.T) {
	p := pairWithNewFile(t, "file", "s3")
	p.run("f=new")
	p.from.put("f", "ours 2")
	entries := p.plan()
	p.to.put("f", "theirs")
	var removed atomic.Bool
	p.fake.SetFaults(func(s3test.Call) s3test.Fault {
		if !removed.Swap(true) { // the write begins with a lookup of its name
			faulttest.Hit(t)
			p.from.remove("f")
		}
		return s3test.Fault{}
	})
	p.finish(entries, syncio.Hooks{}, "f="+string(errcode.SourceMissing))
	p.run("f=skipped")
	p.to.expect(map[string]string{"f": "theirs", "stays": "x"})
}

func TestDeleteRemovesTheCopyOfAnInterruptedAttempt(t *testing.T) {
	p := pairWithNewFile(t, "file", "webdav")
	entries := p.plan()
	must(t, p.Apply(t.Context(), slices.Clone(entries), syncio.Hooks{}))
	p.from.remove("f")
	p.finish(entries, syncio.Hooks{Resumed: true}, "f=vanished")
	p.run("f=deleted")
	p.to.expect(map[string]string{"stays": "x"})
}

func TestDeleteRemovesTheCopyThatCouldNotBeDescribed(t *testing.T) {
	p := pairWithNewFile(t, "file", "webdav")
	dav := &webdav.Handler{FileSystem: webdav.Dir(filepath.Dir(p.to.folder)), LockSystem: webdav.NewMemLS()}
	var denied atomic.Bool
	addr := p.serve(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/to/f" && denied.Load() {
			w.WriteHeader(http.StatusForbidden)
			return
		}
		if r.Method == "MOVE" {
			denied.Store(true)
		}
		dav.ServeHTTP(w, r)
	}))
	p.spec.Template.Destination.Place = place.Of("webdav://" + addr + "/to/")
	p.run("f=http.status")
	denied.Store(false)
	p.from.remove("f")
	p.run("f=deleted")
	p.to.expect(map[string]string{"stays": "x"})
}
