package syncio_test

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"godwit/internal/faulttest"
	"godwit/storage/backend/s3/s3test"
	"godwit/storage/backend/sftp/sftptest"
	"godwit/syncs/syncio"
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
