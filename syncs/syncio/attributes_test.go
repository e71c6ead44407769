package syncio_test

import (
	"crypto/sha256"
	"fmt"
	"io/fs"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"godwit/internal/speedtest"
	"godwit/storage/backend"
	"godwit/syncs/plan"
	"godwit/syncs/syncio"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
)

func (p *side) chmod(modes map[string]fs.FileMode) {
	for name, mode := range modes {
		must(p.T, os.Chmod(filepath.Join(p.folder, name), mode))
	}
}

func (p *side) expectModes(want map[string]fs.FileMode) {
	p.Helper()
	for name, mode := range want {
		info, err := os.Stat(filepath.Join(p.folder, name))
		must(p.T, err)
		if got := info.Mode() &^ fs.ModeDir; got != mode {
			p.Errorf("%q has the mode %v, want %v", name, got, mode)
		}
	}
}

func TestPermsCoverFoldersAndUnchangedFiles(t *testing.T) {
	p := newPair(t, "file", "file")
	for _, name := range []string{"adopted", "private/f", "readonly/f", "shared/f"} {
		p.from.put(name, "x")
	}
	p.to.clock = p.from.clock.Add(4 * time.Minute)
	p.to.put("adopted", "x")
	p.run("adopted=adopted", "private/f=new", "readonly/f=new", "shared/f=new")

	modes := map[string]fs.FileMode{".": 0o751, "private": 0o700, "readonly": 0o555, "shared": 0o777 | fs.ModeSticky}
	p.from.chmod(modes)
	p.to.chmod(map[string]fs.FileMode{"adopted": 0o666, "private": 0o755})
	t.Cleanup(func() {
		p.from.chmod(map[string]fs.FileMode{"readonly": 0o700})
		p.to.chmod(map[string]fs.FileMode{"readonly": 0o700})
	})
	p.run()
	p.to.expectModes(map[string]fs.FileMode{"adopted": 0o666})

	p.spec.Perms = true
	p.finish(p.plan(), noReads)
	if folderErrs := p.Folders(nil).Finish(t.Context()); len(folderErrs) > 0 {
		t.Fatal(folderErrs)
	}
	modes["adopted"] = 0o600
	p.to.expectModes(modes)
	if slices.ContainsFunc(p.plan(), func(e plan.Entry) bool { return e.Action != plan.NoAction }) {
		t.Error("the next run has work")
	}
}

func TestNoLocalCopyIsMoreOpenThanItsSource(t *testing.T) {
	p := newPair(t, "file", "file")
	backup := p.to.beside("backup")
	p.spec.BackupDir = backup.URL()
	p.from.put("adopted", "x")
	p.to.clock = p.from.clock.Add(time.Minute)
	p.to.put("adopted", "x")
	p.to.chmod(map[string]fs.FileMode{"adopted": 0o644})
	p.from.put("private/f", "x")
	p.run("adopted=adopted", "private/f=new")
	p.to.expectModes(map[string]fs.FileMode{"adopted": 0o600, "private": 0o700, "private/f": 0o600})

	p.from.put("private/f", "changed")
	p.run("private/f=changed")
	backup.expectModes(map[string]fs.FileMode{"private": 0o700})
}

func TestNewTimeIsCopied(t *testing.T) {
	p := newPair(t, "file", "file")
	p.from.put("a", "x")
	p.run("a=new")
	p.from.put("a", "x")
	p.run()
	info, err := os.Stat(filepath.Join(p.to.folder, "a"))
	must(t, err)
	if !info.ModTime().Equal(p.from.clock) {
		t.Errorf("the copy has the time %v, want %v", info.ModTime(), p.from.clock)
	}
	p.finish(p.plan(), noReads)
}

func TestObjectThatIsStoredAgainPassesOnItsMetadata(t *testing.T) {
	for _, destination := range []string{"file", "s3"} {
		p := newPair(t, "s3", destination)
		store := func(at time.Time, mtime string) {
			p.fake.SetClock(func() time.Time { return at })
			r := httptest.NewRequest(http.MethodPut, "/bucket/from/a", strings.NewReader("x"))
			r.Header.Set("X-Amz-Meta-Mtime", mtime)
			p.fake.ServeHTTP(httptest.NewRecorder(), r)
		}
		store(time.Now().Add(-time.Hour), "1000")
		p.run("a=new")
		store(time.Now().Add(-time.Minute), "2000")
		if destination == "s3" {
			p.run("a=changed")
			w := httptest.NewRecorder()
			p.fake.ServeHTTP(w, httptest.NewRequest(http.MethodHead, "/bucket/to/a", nil))
			if got := w.Header().Get("X-Amz-Meta-Mtime"); got != "2000" {
				t.Errorf("the object has the time %q", got)
			}
		} else {
			p.finish(p.plan(), noReads)
			if info, err := os.Stat(filepath.Join(p.to.folder, "a")); err != nil || info.ModTime().Unix() != 2000 {
				t.Errorf("the file is %v, %v", info, err)
			}
		}
		if entries := p.plan(); entries[0].Action != plan.NoAction {
			t.Errorf("to %s: the next run has work", destination)
		}
	}
}

func TestChecksumsCoverFilesThatAreAlreadyThere(t *testing.T) {
	speedtest.Slow(t)
	good := content.Checksum{Algorithm: "sha256", Digits: fmt.Sprintf("%x", sha256.Sum256([]byte("good")))}
	for _, ends := range [][2]string{{"file", "file"}, {"s3", "file"}, {"sftp", "s3"}} {
		p := newPair(t, ends[0], ends[1])
		p.from.put("bad", "evil")
		p.from.put("good", "good")
		p.run("bad=new", "good=new")
		verified := func() int64 {
			var counts plan.Counts
			for i := range p.index {
				counts.Count(&p.index[i], p.number)
			}
			return counts.Verified
		}

		p.spec.Checksums = map[string]content.Checksum{"bad": good, "good": good}
		p.run("bad=" + string(errcode.Mismatch))
		if err := p.CheckChecksums(t.Context()); err != nil || verified() != 1 {
			t.Errorf("%v: %d files are verified; %v", ends, verified(), err)
		}
		delete(p.spec.Checksums, "bad")
		p.finish(p.plan(), noReads)
		if verified() != 1 {
			t.Errorf("%v: %d files are verified in a later run", ends, verified())
		}

		p.spec.Checksums = map[string]content.Checksum{"from/good": good}
		p.run()
		if err := p.CheckChecksums(t.Context()); err == nil || verified() != 0 {
			t.Errorf("%v: with other paths %d files are verified; %v", ends, verified(), err)
		}
	}
}

func TestPreviewAgreesWithTheRun(t *testing.T) {
	for _, ends := range [][2]string{{"http", "file"}, {"ftp", "file"}, {"file", "s3"}, {"file", "file"}} {
		p := newPair(t, ends[0], ends[1])
		p.from.put("changed", "one")
		p.from.put("same", "one")
		p.run("changed=new", "same=new")
		p.from.put("changed", "two")
		p.from.put("there", "one")
		p.to.clock = p.to.clock.Add(time.Second)
		p.to.put("there", "one")
		before := p.to.files()
		predicted := p.plan()
		must(t, p.Preview(t.Context(), predicted, syncio.Hooks{}))
		p.to.expect(before)
		done := p.plan()
		must(t, p.Apply(t.Context(), done, syncio.Hooks{}))
		for i, e := range done {
			if want := e.OutcomeIn(p.number); predicted[i].OutcomeIn(p.number-1) != want {
				t.Errorf("%v: %s is predicted as %s, and is %s", ends, e.Path, predicted[i].Outcome, want)
			}
		}
	}
}

// The owner of a copy that has no access to it could never list it again, or restore its mode.
func TestPermsKeepFoldersListable(t *testing.T) {
	p := newPair(t, "file", "file")
	p.spec.Perms = true
	p.from.put("closed/f", "x")
	p.run("closed/f=new")
	p.from.chmod(map[string]fs.FileMode{"closed": 0})
	t.Cleanup(func() {
		p.from.chmod(map[string]fs.FileMode{"closed": 0o700})
		p.to.chmod(map[string]fs.FileMode{"closed": 0o700})
	})
	if folderErrs := p.Folders(nil).Finish(t.Context()); len(folderErrs) > 0 {
		t.Fatal(folderErrs)
	}
	p.to.expectModes(map[string]fs.FileMode{"closed": 0o500})
}

func TestChangedCopyIsNotVerifiedByItsSize(t *testing.T) {
	p := newPair(t, "file", "file")
	p.spec.Compare = plan.CompareSize
	p.spec.Checksums = map[string]content.Checksum{"a": {Algorithm: "sha256", Digits: fmt.Sprintf("%x", sha256.Sum256([]byte("good")))}}
	p.from.put("a", "good")
	p.run("a=new")
	p.to.put("a", "evil")
	p.to.put("a", "evil") // with another time than the source
	p.run("a=repaired")
	p.to.expect(map[string]string{"a": "good"})
}

func TestLargeFileIsFinishedAfterItsSourceIsGone(t *testing.T) {
	p := newPair(t, "file", "file")
	p.from.put("a", "x")
	e := p.plan()[0]
	p.to.put("a", "x")
	p.from.remove("a")
	must(t, p.Finish(t.Context(), &e, backend.Info{}))
	if e.Outcome != plan.New || e.Synced == nil {
		t.Errorf("got %v: %v", e.Outcome, e.Err)
	}
}
