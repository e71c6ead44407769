package syncio_test

import (
	"fmt"
	"maps"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"golang.org/x/net/webdav"

	"godwit/internal/faulttest"
	"godwit/storage/backend/s3/s3test"
	"godwit/storage/backend/sftp/sftptest"
	"godwit/syncs/plan"
	"godwit/syncs/syncio"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

// newMoveBetween returns a move that copies one file at a time and has the default stability check.
func newMoveBetween(t *testing.T, source, destination string) *pair {
	p := newPair(t, source, destination)
	p.from.recognize()
	p.spec.RemoveSource = true
	p.spec.Delete = ""
	p.spec.IfExists = request.IfExistsFail
	p.spec.StableFor = nil
	p.spec.Template.Connections = 1
	return p
}

func TestMoveTrustsTheListingOnlyForOldUnchangedFiles(t *testing.T) {
	for _, scheme := range []string{"sftp", "webdav"} {
		p := newMoveBetween(t, scheme, "file")
		touch := func(name string) {
			must(t, os.Chtimes(filepath.Join(p.from.folder, name), time.Now(), time.Now().Add(time.Minute)))
		}
		for _, name := range []string{"a", "b", "fresh", "touched"} {
			p.from.put(name, "x")
		}
		touch("fresh")
		entries := p.plan()
		touch("touched")
		var mu sync.Mutex
		lookups := map[string]int{}
		if p.from.sftp != nil {
			p.from.sftp.Intercept(func(r sftptest.Request, serve func()) sftptest.Status {
				faulttest.Hit(t)
				mu.Lock()
				if strings.HasSuffix(r.Type, "stat") && r.Type != "fstat" {
					lookups[filepath.Base(r.Path)]++
				}
				mu.Unlock()
				serve()
				return sftptest.OK
			})
		}
		p.finish(entries, syncio.Hooks{}, "a=new", "b=new", "fresh=unstable", "touched=unstable")
		p.to.expect(map[string]string{"a": "x", "b": "x"})
		mu.Lock()
		if p.from.sftp != nil && (lookups["a"] == 0 || lookups["b"] != 0) {
			t.Errorf("lookups: %v, want none for b", lookups)
		}
		mu.Unlock()
	}
}

func TestRequestsOfCopyForMoveWithinABucket(t *testing.T) {
	p := newMoveBetween(t, "s3", "s3")
	p.spec.StableFor = new(time.Duration(0))
	p.from.put("a", "x")
	entries := p.plan()
	var mu sync.Mutex
	lookups := map[string]int{}
	p.fake.SetFaults(func(c s3test.Call) s3test.Fault {
		faulttest.Hit(t)
		mu.Lock()
		defer mu.Unlock()
		if c.Op == "HeadObject" {
			lookups[c.Name]++
		}
		return s3test.Fault{}
	})
	p.finish(entries, syncio.Hooks{}, "a=new")
	mu.Lock()
	defer mu.Unlock()
	if want := map[string]int{"bucket/from/a": 1, "bucket/to/a": 1}; !maps.Equal(lookups, want) || !entries[0].Synced.Proven {
		t.Errorf("lookups: %v, want %v; copy: %+v", lookups, want, entries[0].Synced)
	}
}

func TestMoveRemovesFoldersLevelByLevel(t *testing.T) {
	for _, scheme := range []string{"file", "ftp", "sftp", "webdav"} {
		p := newMoveBetween(t, scheme, "file")
		p.spec.RemoveSourceDirs = true
		p.spec.Template.Connections = 0
		for i := range 12 {
			must(t, os.MkdirAll(filepath.Join(p.from.folder, fmt.Sprintf("%d/%d/%d", i%2, i%4, i)), 0o700))
		}
		p.from.put("0/0/0/late", "x")
		p.plan()
		if failed := p.Folders(nil).RemoveSource(t.Context(), func(func(string) bool) {}); failed != nil {
			t.Fatal(failed)
		}
		if left, _ := filepath.Glob(filepath.Join(p.from.folder, "*/*/*")); len(left) != 1 {
			t.Errorf("%s: %q are left", scheme, left)
		}
		if left, _ := os.ReadDir(p.from.folder); len(left) != 1 {
			t.Errorf("%s: %v are left", scheme, left)
		}
		p.from.expect(map[string]string{"0/0/0/late": "x"})
	}
}

// requestLog records the requests that a server receives.
type requestLog struct {
	mu       sync.Mutex
	requests []string
}

func (l *requestLog) add(request string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.requests = append(l.requests, request)
}

// take returns the requests since the last call.
func (l *requestLog) take() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	defer func() { l.requests = nil }()
	return strings.Join(l.requests, " ")
}

// newMoveFromWebDAV returns a move whose source logs the methods of the requests for paths that start with prefix.
func newMoveFromWebDAV(t *testing.T, prefix string) (*pair, *requestLog) {
	p := newMoveBetween(t, "file", "file")
	log := &requestLog{}
	dav := &webdav.Handler{FileSystem: webdav.Dir(filepath.Dir(p.from.folder)), LockSystem: webdav.NewMemLS()}
	addr := p.serve(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if strings.HasPrefix(r.URL.Path, "/from/"+prefix) {
			log.add(r.Method)
		}
		dav.ServeHTTP(w, r)
	}))
	p.spec.Template.Source.Place = place.Of("webdav://" + addr + "/from/")
	return p, log
}

// removeSources runs the step of a move that removes the sources of the copied entries.
func (p *pair) removeSources(entries []plan.Entry) {
	rules := p.spec.Rules(p.number, time.Now())
	rules.PrepareStep(entries, plan.StepRemove)
	syncer, err := syncio.New(p.backends, &p.spec, rules)
	must(p.T, err)
	must(p.T, syncer.Apply(p.Context(), entries, syncio.Hooks{}))
	p.from.expect(map[string]string{})
}

func TestRequestsOfRemovalFromWebDAV(t *testing.T) {
	p, log := newMoveFromWebDAV(t, "a")
	p.from.put("a", "x")
	p.run("a=new")
	log.take()
	p.removeSources(p.index)
	if got, want := log.take(), "HEAD PROPFIND MOVE GET HEAD DELETE"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func TestRequestsOfRemovalFromFTP(t *testing.T) {
	p := newMoveBetween(t, "ftp", "file")
	var log requestLog
	p.from.ftp.Refuse = func(command, _ string) string {
		faulttest.Hit(t)
		log.add(command)
		return ""
	}
	p.from.put("a", "x")
	p.run("a=new")
	p.removeSources(p.index)
	if got, want := log.take(), "RNFR RNTO EPSV RETR SIZE MDTM DELE"; !strings.HasSuffix(got, want) {
		t.Errorf("got %s, want it to end with %s", got, want)
	}
}

// The first rename is answered only once the second has arrived.
func TestRemovalsStartTogether(t *testing.T) {
	p := newMoveBetween(t, "ftp", "file")
	p.spec.Template.Connections = 0
	var renames atomic.Int32
	both := make(chan struct{})
	p.from.ftp.Refuse = func(command, _ string) string {
		faulttest.Hit(t)
		if command != "RNFR" {
			return ""
		}
		if renames.Add(1) == 2 {
			close(both)
		}
		select {
		case <-both:
		case <-time.After(20 * time.Second):
			t.Error("the first file was removed alone")
		}
		return ""
	}
	p.from.put("a", "x")
	p.from.put("b", "y")
	p.run("a=new", "b=new")
	p.removeSources(p.index)
}

func TestRequestsOfMovingAnEmptyFolder(t *testing.T) {
	p, log := newMoveFromWebDAV(t, "d/")
	p.spec.RemoveSourceDirs = true
	p.spec.EmptyDirs = new(true)
	must(t, os.MkdirAll(filepath.Join(p.from.folder, "d"), 0o700))
	p.plan()
	log.take()
	folders := p.Folders(nil)
	if failed := append(folders.Copy(t.Context(), nil), folders.RemoveSource(t.Context(), func(func(string) bool) {})...); len(failed) > 0 {
		t.Fatal(failed)
	}
	if got, want := log.take(), "PROPFIND PROPFIND MKCOL PROPFIND DELETE"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func TestProbeOpensNoGuessedPathOnOpenSSH(t *testing.T) {
	p := newMoveBetween(t, "sftp", "file")
	p.spec.Template.Connections = 0
	p.from.put("a", "x")
	p.plan()
	var opened sync.Map
	p.from.sftp.Intercept(func(r sftptest.Request, serve func()) sftptest.Status {
		faulttest.Hit(t)
		if r.Type == "open" {
			opened.Store(filepath.Base(filepath.Dir(r.Path)), true)
		}
		serve()
		return sftptest.OK
	})
	must(t, p.Overlap().CheckApart(t.Context(), nil))
	for folder := range opened.Range {
		if folder != "from" {
			t.Errorf("a file in %q was opened", folder)
		}
	}
}
