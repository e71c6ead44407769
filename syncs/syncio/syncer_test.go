package syncio_test

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"math/rand/v2"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"golang.org/x/net/webdav"

	"godwit/internal/faulttest"
	"godwit/internal/speedtest"
	"godwit/storage/backend"
	"godwit/storage/backend/s3/s3test"
	"godwit/syncs/filetree"
	"godwit/syncs/plan"
	"godwit/syncs/syncio"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
)

var destinations = []string{"file", "s3", "sftp", "ftp", "webdav"}

// noReads are hooks that stop a page as soon as it reads any content.
var noReads = syncio.Hooks{Transferred: func(context.Context, int) error { return errors.New("content was read") }}

func TestAllPairs(t *testing.T) {
	speedtest.Slow(t)
	for _, source := range append([]string{"http"}, destinations...) {
		for _, destination := range destinations {
			t.Run(source+" to "+destination, func(t *testing.T) {
				t.Parallel()
				p := newPair(t, source, destination)
				p.copyChangeDelete()
			})
		}
	}
}

// copyChangeDelete makes a first run, one without changes, and one with all kinds of changes.
func (p *pair) copyChangeDelete() {
	t := p.T
	p.from.put("a b%41#?.txt", "odd")
	p.from.put("empty", "")
	if p.from.Scheme().ReadsUnchecked() { // such a server may report the size 0 for a large file, which needs a transfer
		p.from.put("empty", "\n")
	}
	p.from.put("sub/deep/gone", "one")
	p.from.put("z", "first")
	p.run("a b%41#?.txt=new", "empty=new", "sub/deep/gone=new", "z=new")
	p.to.expect(p.from.files())
	p.finish(p.plan(), noReads)

	p.from.put("z", "other")
	p.from.remove("sub/deep/gone")
	if p.from.folder != "" {
		must(t, os.RemoveAll(filepath.Join(p.from.folder, "sub")))
	}
	p.to.remove("empty")
	backup := p.to.beside("backup")
	p.spec.BackupDir = backup.URL()
	p.run("empty=repaired", "sub/deep/gone=deleted", "z=changed")
	p.to.expect(p.from.files())
	backup.expect(map[string]string{"sub/deep/gone": "one", "z": "first"})
	if _, err := os.Stat(filepath.Join(p.to.folder, "sub")); err == nil && !strings.HasPrefix(p.to.URL(), "webdav") {
		t.Error("the emptied folder is still there")
	}
}

// The entries of a page are executed twice, as after a crash before their results were recorded.
func TestRepeatedPage(t *testing.T) {
	for _, destination := range destinations {
		t.Run(destination, func(t *testing.T) {
			if destination == "file" {
				speedtest.Linux(t, "extended attributes")
			}
			t.Parallel()
			p := newPair(t, "file", destination)
			p.from.put("a", "content")
			p.from.put("taken", "ours")
			entries := p.plan()
			p.to.put("taken", "them")
			p.finish(slices.Clone(entries), syncio.Hooks{}, "a=new", "taken=dest.exists")
			p.finish(slices.Clone(entries), syncio.Hooks{}, "a=new", "taken=dest.exists")
			hooks := syncio.Hooks{}
			if destination == "file" || destination == "s3" {
				hooks = noReads
			}
			hooks.Resumed = true
			p.finish(entries[:1], hooks, "a=new")
			p.to.expect(map[string]string{"a": "content", "taken": "them"})
		})
	}
}

func TestChangesAfterTheListing(t *testing.T) {
	for _, source := range append([]string{"http"}, destinations...) {
		t.Run(source, func(t *testing.T) {
			t.Parallel()
			p := newPair(t, source, "file")
			for _, name := range []string{"back", "edited", "stays"} {
				p.from.put(name, "old")
			}
			p.run("back=new", "edited=new", "stays=new")
			p.from.remove("back")
			p.from.remove("edited")
			p.from.put("grows", "short")
			p.from.put("vanishes", "x")
			entries := p.plan()
			p.from.put("back", "old")
			p.to.put("edited", "new")
			p.from.put("grows", "much longer")
			p.from.remove("vanishes")
			p.finish(entries, syncio.Hooks{}, "back=list.failed", "edited=skipped", "grows=new", "vanishes=vanished")
			p.to.expect(map[string]string{"back": "old", "edited": "new", "grows": "much longer", "stays": "old"})
		})
	}
}

func TestMissingSource(t *testing.T) {
	p := newPair(t, "file", "file")
	p.plan()
	if len(p.folderErrs) != 1 || p.folderErrs[0].AtDestination || p.folderErrs[0].Err.Code != errcode.SourceMissing {
		t.Fatalf("folder errors: %v", p.folderErrs)
	}
	p.from.put("a", "x")
	entries := p.plan()
	must(t, os.RemoveAll(p.from.folder))
	if err := p.Apply(t.Context(), entries, syncio.Hooks{}); err == nil || entries[0].Action != plan.Copy {
		t.Errorf("a source that is gone: %v, %+v", err, entries[0])
	}
}

func TestFoldersThatOverlapThroughALinkAreRefused(t *testing.T) {
	p := newPair(t, "file", "file")
	p.from.put("sub/a", "x")
	must(t, os.Symlink(p.from.folder+"/sub", p.to.folder))
	if _, err := syncio.New(p.backends, &p.spec, p.spec.Rules(1, time.Now())); err == nil || !strings.Contains(err.Error(), "overlap") {
		t.Errorf("got %v", err)
	}
}

func TestUnsafeNamesFailAlone(t *testing.T) {
	p := newPair(t, "s3", "file")
	for _, name := range []string{"../up", "a", "a/b", "c//d", "ok"} {
		p.from.put(name, "x")
	}
	p.run("../up=path.escape", "a=new", "a/b=name.collision", "c//d=path.invalid", "ok=new")
	p.to.beside("").expect(map[string]string{"to/a": "x", "to/ok": "x"})
}

func TestNothingIsWrittenThroughLinks(t *testing.T) {
	for _, destination := range []string{"file", "sftp"} {
		p := newPair(t, "file", destination)
		outside := p.to.beside("to/outside")
		outside.put("file", "precious")
		p.from.put("early/file", "x")
		must(t, os.Symlink("outside", filepath.Join(p.to.folder, "early")))
		p.run("early/file=name.collision")
		if destination == "file" {
			p.from.put("late/file", "x")
			p.from.put("link", "x")
			must(t, os.Symlink("outside/file", filepath.Join(p.to.folder, "link")))
			entries := p.plan()
			must(t, os.Symlink("outside", filepath.Join(p.to.folder, "late")))
			p.finish(entries, syncio.Hooks{}, "early/file=name.collision", "late/file=path.invalid", "link=changed")
		}
		outside.expect(map[string]string{"file": "precious"})
	}
}

func TestLinkThatBecameAFolderIsBlocked(t *testing.T) {
	p := newPair(t, "file", "file")
	p.spec.Links = plan.LinksKeep
	p.from.put("other/f", "x")
	must(t, os.Symlink("other", filepath.Join(p.from.folder, "d")))
	p.run("d=new", "other/f=new")
	p.from.remove("d")
	p.from.put("d/f", "own")
	p.run("d=deleted", "d/f=name.collision")
	if !p.spec.Rules(p.number, time.Now()).PrepareStep(p.index, plan.StepUnblock) {
		t.Fatalf("nothing is tried again: %+v", p.index)
	}
	p.finish(p.index, syncio.Hooks{}, "d=deleted", "d/f=new")
	p.to.expect(p.from.files())
}

func TestLinkModes(t *testing.T) {
	for mode, want := range map[plan.LinkMode][]string{
		plan.LinksSkip:   {"d/f=new", "d/loop=skipped", "file=skipped", "folder=skipped", "out=skipped"},
		plan.LinksKeep:   {"d/f=new", "d/loop=new", "file=new", "folder=new", "out=new"},
		plan.LinksFollow: {"d/f=new", "d/loop=skipped", "file=new", "folder/f=new", "folder/loop=skipped", "out=skipped"},
	} {
		p := newPair(t, "file", "file")
		p.spec.Links = mode
		p.from.put("d/f", "x")
		p.from.beside("secret").put("f", "secret")
		for name, target := range map[string]string{"d/loop": "../d", "file": "d/f", "folder": filepath.Join(p.from.folder, "d"), "out": "../secret/f"} {
			must(t, os.Symlink(target, filepath.Join(p.from.folder, name)))
		}
		p.run(want...)
		p.finish(p.plan(), noReads, slices.DeleteFunc(want, func(s string) bool { return strings.HasSuffix(s, "new") })...)
		if target, _ := os.Readlink(filepath.Join(p.to.folder, "out")); (target == "../secret/f") != (mode == plan.LinksKeep) {
			t.Errorf("mode %q: the link is %q", mode, target)
		}
	}
}

func TestTimesAndPermissions(t *testing.T) {
	p := newPair(t, "file", "file")
	p.spec.Perms = true
	p.from.put("a", "x")
	for i, mode := range []os.FileMode{0o555 | os.ModeSetuid, 0o666} {
		must(t, os.Chmod(filepath.Join(p.from.folder, "a"), mode))
		p.run([]string{"a=new"}[i:]...)
		info, err := os.Stat(filepath.Join(p.to.folder, "a"))
		must(t, err)
		if info.Mode() != mode.Perm() || !info.ModTime().Equal(p.from.clock) {
			t.Errorf("mode %v, time %v", info.Mode(), info.ModTime())
		}
	}
	p.finish(p.plan(), noReads)
}

func TestDeclaredChecksums(t *testing.T) {
	p := newPair(t, "s3", "s3")
	sum := content.Checksum{Algorithm: "sha256", Digits: fmt.Sprintf("%x", sha256.Sum256([]byte("good")))}
	p.spec.Checksums = map[string]content.Checksum{"bad": sum, "good": sum}
	p.from.put("bad", "evil")
	p.from.put("good", "good")
	p.run("bad="+string(errcode.Mismatch), "good=new")
	p.to.expect(map[string]string{"good": "good"})
}

func TestAdoptsByMD5AndServerCopies(t *testing.T) {
	for _, ends := range [][2]string{{"s3", "file"}, {"file", "s3"}} {
		p := newPair(t, ends[0], ends[1])
		p.from.put("differs", "one")
		p.to.put("differs", "two")
		p.from.put("equal", "one")
		p.to.put("equal", "one")
		p.run("differs=changed", "equal=adopted")
		p.to.expect(p.from.files())
	}
	p := newPair(t, "s3", "s3")
	p.from.put("a", "x")
	p.finish(p.plan(), noReads, "a=new")
}

func TestOneRequestForEachFile(t *testing.T) {
	for _, ends := range [][2]string{{"s3", "file"}, {"file", "s3"}} {
		p := newPair(t, ends[0], ends[1])
		var first []string // enough files to see that the server obeys conditions
		for letter := 'a'; letter <= 't'; letter++ {
			name := "first-" + string(letter)
			p.from.put(name, "x")
			first = append(first, name+"=new")
		}
		p.run(first...)
		p.from.put("a", "x")
		p.from.put("b", "x")
		entries := p.plan()
		var requests atomic.Int32
		p.fake.SetFaults(func(s3test.Call) s3test.Fault {
			faulttest.Hit(t)
			requests.Add(1)
			return s3test.Fault{}
		})
		p.finish(entries, syncio.Hooks{}, "a=new", "b=new")
		if requests.Load() != 2 {
			t.Errorf("%v: %d requests for 2 files", ends, requests.Load())
		}
	}
}

func TestLargeFile(t *testing.T) {
	p := newPair(t, "file", "file")
	p.from.put("large", "")
	must(t, os.Truncate(filepath.Join(p.from.folder, "large"), plan.LargeFile+1))
	must(t, os.Chtimes(filepath.Join(p.from.folder, "large"), p.from.clock, p.from.clock))
	entries := p.plan()
	calls := 0
	p.finish(entries, syncio.Hooks{Large: func(int, plan.Entry) { calls++ }}, "large=pending")
	p.to.put("large", "")
	must(t, os.Truncate(filepath.Join(p.to.folder, "large"), plan.LargeFile+1))
	must(t, p.Finish(t.Context(), &entries[0], backend.Info{}))
	if calls != 1 || entries[0].Action != plan.NoAction {
		t.Fatalf("%d calls, %+v", calls, entries[0])
	}
	p.finish(p.plan(), noReads)
}

// A web server lists four files and responds to all but the first with a status or a login page.
func TestErrorsOfFilesAndOfTheRun(t *testing.T) {
	for status, want := range map[int]errcode.Code{200: errcode.WebPage, 403: errcode.Status, 404: errcode.Status, 500: errcode.StatusRetry, 401: "", 429: "", 503: ""} {
		t.Run(fmt.Sprint(status), func(t *testing.T) {
			t.Parallel()
			p := newPair(t, "file", "file")
			var requests atomic.Int32
			p.spec.Template.Source.Place = place.Of("http://" + p.serve(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				const entry = `{"name":%q,"type":"file","mtime":"Mon, 02 Jan 2006 15:04:05 GMT","size":2}`
				switch {
				case r.URL.Path == "/":
					fmt.Fprintf(w, "["+entry+","+entry+"]", "a.bin", "b.bin")
				case r.URL.Path == "/a.bin" || want == "":
					requests.Add(1)
					w.Header().Set("Content-Type", "text/html")
					w.WriteHeader(status)
					fmt.Fprint(w, "<html>Sign in</html>")
				default:
					fmt.Fprint(w, "ok")
				}
			})) + "/")
			entries := p.plan()
			if want != "" {
				p.finish(entries, syncio.Hooks{}, "a.bin="+string(want), "b.bin=new")
				return
			}
			err := p.Apply(t.Context(), entries, syncio.Hooks{})
			if err == nil || !filetree.StopsRun(backend.AsError(err)) || entries[0].Action != plan.Copy || entries[1].Action != plan.Copy {
				t.Errorf("Apply = %v and leaves the entries %+v, want an error that stops the run and both entries still to be copied",
					err, entries)
			}
			if status != 503 && requests.Load() != 1 {
				t.Errorf("%d requests after a refusal", requests.Load())
			}
		})
	}
}

func TestGuardStopsAllChanges(t *testing.T) {
	p := newPair(t, "file", "file")
	p.from.put("old", "x")
	p.run("old=new")
	p.from.remove("old")
	p.from.put("new", "x")
	entries := p.plan()
	refusal := errors.New("no lease")
	hooks := syncio.Hooks{Guard: func(context.Context) error { return refusal }}
	a := p.Apply(t.Context(), entries, hooks)
	d := p.Delete(t.Context(), entries, hooks)
	if !errors.Is(a, refusal) || !errors.Is(d, refusal) {
		t.Errorf("with a refusing guard Apply = %v and Delete = %v, want %q from both", a, d, refusal)
	}
	p.to.expect(map[string]string{"old": "x"})
}

// Requests fail before or after they have taken effect, and the page is interrupted and resumed.
func TestSeededFaults(t *testing.T) {
	speedtest.Full(t)
	for seed, ends := range [][2]string{{"s3", "file"}, {"file", "s3"}, {"s3", "s3"}, {"s3", "sftp"}, {"s3", "ftp"}, {"s3", "webdav"}} {
		t.Run(fmt.Sprint(ends), func(t *testing.T) {
			t.Parallel()
			p := newPair(t, ends[0], ends[1])
			var want []string
			for i := range 20 {
				p.from.put(fmt.Sprintf("f%02d", i), strings.Repeat(fmt.Sprint(i), 1000))
				want = append(want, fmt.Sprintf("f%02d=new", i))
			}
			entries := p.plan()
			random := rand.New(rand.NewPCG(uint64(seed), 1))
			seen := map[string]bool{}
			var mu sync.Mutex
			p.fake.SetFaults(func(c s3test.Call) s3test.Fault {
				mu.Lock()
				defer mu.Unlock()
				if seen[c.Op+c.Name] {
					return s3test.Fault{}
				}
				seen[c.Op+c.Name] = true
				return []s3test.Fault{{}, {Drop: true}, {Drop: true, Apply: true}, {Status: 500, Code: "InternalError", Apply: true}}[random.IntN(4)]
			})
			ctx, cancel := context.WithCancel(t.Context())
			defer cancel()
			done := 0
			err := p.Apply(ctx, slices.Clone(entries), syncio.Hooks{Concurrency: 3, Done: func(int, plan.Entry) {
				done++
				if done == 4 {
					cancel()
				}
			}})
			if !errors.Is(err, context.Canceled) {
				t.Fatal(err)
			}
			p.finish(entries, syncio.Hooks{Resumed: true}, want...)
			p.to.expect(p.from.files())
			p.finish(p.plan(), noReads)
		})
	}
}

func TestStateOfTheNodeIsLeftAlone(t *testing.T) {
	p := newPair(t, "file", "file")
	p.spec.Delete = plan.DeleteAll
	for _, name := range []string{"key", "keys", "state/records"} {
		p.from.put(name, "source")
	}
	p.to.put("state/records", "node")
	p.to.put("state/more", "node")
	p.backends.Hidden = func(folder string) func(string) bool {
		return func(path string) bool { return folder+path == p.from.URL()+"key" || folder+path == p.to.URL()+"state/" }
	}
	entries := p.plan()
	if len(p.folderErrs) != 1 || p.folderErrs[0].Err.Code != errcode.PathDenied {
		t.Fatalf("folder errors: %v", p.folderErrs)
	}
	p.folderErrs = nil
	p.finish(entries, syncio.Hooks{}, "keys=new")
	p.to.expect(map[string]string{"keys": "source", "state/records": "node", "state/more": "node"})
}

func TestCanceledRunLeavesNoTemporaryFile(t *testing.T) {
	p := newPair(t, "file", "file")
	p.from.put("a", "x")
	entries := p.plan()
	p.to.put(".a."+p.Token("a")+".godwit-part", "half")
	must(t, p.Discard(t.Context(), entries))
	p.to.expect(map[string]string{})

	p.to.put(".a."+p.Token("a")+".godwit-part", "half")
	p.from.remove("a")
	p.from.put("b", "x")
	p.finish(entries, syncio.Hooks{Resumed: true}, "a=vanished")
	p.to.expect(map[string]string{})
}

func TestExcludedAndUnreadableFolders(t *testing.T) {
	p := newPair(t, "file", "file")
	for _, name := range []string{"a", "excluded/f", "locked/f", "z"} {
		p.from.put(name, "x")
	}
	p.spec.Filter.Exclude = []string{"excluded/"}
	p.spec.Template.Source.Place = place.Of("http://" + p.serve(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch r.URL.Path {
		case "/excluded/":
			t.Error("the excluded folder is listed")
		case "/locked/":
			w.WriteHeader(http.StatusForbidden)
		default:
			indexPages(p.from.folder)(w, r)
		}
	})) + "/")
	entries := p.plan()
	if len(p.folderErrs) != 1 || p.folderErrs[0].Folder != "locked/" || p.folderErrs[0].Err.Code != errcode.ListDenied {
		t.Fatalf("folder errors: %v", p.folderErrs)
	}
	p.folderErrs = nil
	p.finish(entries, syncio.Hooks{}, "a=new", "z=new")
	if rest := slices.Collect(p.Lister().ListSource(t.Context(), "locked0")); len(rest) != 1 || rest[0].Path != "z" {
		t.Errorf("after a cursor: %v", rest)
	}
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if files := slices.Collect(p.Lister().ListDestination(ctx, "")); len(files) == 0 || files[len(files)-1].Err == nil {
		t.Errorf("an interrupted listing looks complete: %v", files)
	}
}

// The destination ignores case. If its file were accepted as the copy of a source name that differs
// only in case, deleting the old spelling would remove the only copy.
func TestDestinationThatIgnoresCase(t *testing.T) {
	p := newPair(t, "file", "webdav")
	p.from.put("Name", "x")
	p.to.put("name", "x")
	server := &webdav.Handler{FileSystem: webdav.Dir(p.to.folder), LockSystem: webdav.NewMemLS()}
	p.spec.Template.Destination.Place = place.Of("webdav://" + p.serve(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		r.URL.Path = strings.ToLower(r.URL.Path)
		server.ServeHTTP(w, r)
	})) + "/")
	p.run("Name=name.collision")
	p.to.expect(map[string]string{"name": "x"})
}

func TestRefusalsOfABucket(t *testing.T) {
	for code, stops := range map[string]bool{"AccessDenied": false, "ExpiredToken": true, "QuotaExceeded": true} {
		p := newPair(t, "file", "s3")
		p.from.put("a", "x")
		entries := p.plan()
		p.fake.SetFaults(func(s3test.Call) s3test.Fault { return s3test.Fault{Status: http.StatusForbidden, Code: code} })
		if err := p.Apply(t.Context(), entries, syncio.Hooks{}); (err != nil) != stops || (entries[0].Outcome == plan.Failed) == stops {
			t.Errorf("Apply with the S3 error %s = %v and leaves the entry %+v; want an error: %t, and the entry failed: %t",
				code, err, entries[0], stops, !stops)
		}
	}
}

func TestCompareChecksumFindsSilentDamage(t *testing.T) {
	p := newPair(t, "file", "sftp")
	p.from.put("a", "good")
	p.from.put("b", "good")
	p.run("a=new", "b=new")
	p.to.clock = p.from.clock.Add(time.Minute)
	p.to.put("b", "evil")
	p.run()
	p.spec.Compare = plan.CompareChecksum
	p.run("b=changed")
	p.to.expect(p.from.files())
}
