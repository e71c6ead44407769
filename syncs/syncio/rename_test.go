package syncio_test

import (
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"godwit/syncs/plan"
	"godwit/syncs/syncio"
	"godwit/transfer/content"
	"godwit/transfer/request"
)

// inEachPlace runs a test for a move between two folders of one place, as mv -r sets it up.
func inEachPlace(t *testing.T, test func(p *pair)) {
	for _, scheme := range []string{"file", "sftp", "ftp", "webdav"} {
		t.Run(scheme, func(t *testing.T) { test(newMove(t, scheme)) })
	}
}

func newMove(t *testing.T, scheme string) *pair {
	w := newWorld(t)
	p := &pair{world: w, from: w.side(scheme, "from")}
	p.to = p.from.beside("to")
	template := request.Spec{Source: p.from.End, Destination: p.to.End, Direction: request.DirectionTo(p.to.Place)}
	options := plan.Options{RemoveSource: true, RemoveSourceDirs: true}
	p.spec = plan.Spec{Name: "test", Template: template, Options: options, IfExists: request.IfExistsFail}
	return p
}

func (p *side) lstat(name string) fs.FileInfo {
	p.Helper()
	info, err := os.Lstat(filepath.Join(p.folder, name))
	must(p.T, err)
	return info
}

// expectRenamed checks that the destination has the very file or folder that the source had.
func (p *pair) expectRenamed(name string, was fs.FileInfo) {
	p.Helper()
	if !os.SameFile(was, p.to.lstat(name)) {
		p.Errorf("%q was not renamed", name)
	}
}

// renameFolders makes each call twice, as after an interruption, and returns the folders that it has found.
func (p *pair) renameFolders() (all []string) {
	p.Helper()
	syncer, err := syncio.New(p.backends, &p.spec, p.spec.Rules(1, time.Now()))
	must(p.T, err)
	var folders []string
	for {
		var next []string
		for range 2 {
			var count int64
			count, next, err = syncer.RenameFolders(p.Context(), nil, folders)
			if err != nil || int(count) != len(folders) {
				p.Fatalf("%d of %q are renamed: %v", count, folders, err)
			}
		}
		if len(next) == 0 {
			return all
		}
		all = append(all, next...)
		folders = next
	}
}

func TestFilesAreRenamed(t *testing.T) {
	inEachPlace(t, func(p *pair) {
		p.spec.IfExists = request.IfExistsOverwrite
		p.from.put("d/e/new", "1")
		p.from.put("other", "22")
		p.to.put("other", "33")
		fresh := p.from.lstat("d/e/new")
		other := p.from.lstat("other")
		planned := p.plan()
		for _, resumed := range []bool{false, true} { // the first result is not recorded
			entries := make([]plan.Entry, len(planned))
			for i := range planned {
				entries[i] = planned[i].Clone()
			}
			p.finish(entries, syncio.Hooks{Resumed: resumed}, "d/e/new=new", "other=changed")
			if c := plan.Predict(entries, 1); c.Renamed.Files != 2 || c.Removed != 2 || !entries[0].ArrivedIn(1) {
				p.Errorf("resumed %v: the counts are %+v", resumed, c)
			}
		}
		p.from.expect(nil)
		p.expectRenamed("d/e/new", fresh)
		p.expectRenamed("other", other)
	})
}

func TestRenameKeepsAFileThatHasAppeared(t *testing.T) {
	inEachPlace(t, func(p *pair) {
		p.from.put("a", "1")
		entries := p.plan()
		p.to.put("a", "22")
		p.finish(entries, syncio.Hooks{}, "a=dest.exists")
		p.from.expect(map[string]string{"a": "1"})
		p.to.expect(map[string]string{"a": "22"})
	})
}

func TestRenameChecksADeclaredChecksum(t *testing.T) {
	p := newMove(t, "file")
	p.from.put("a", "1")
	p.spec.Checksums = map[string]content.Checksum{"a": {Algorithm: "sha256", Digits: strings.Repeat("0", 64)}}
	p.run("a=checksum.mismatch")
	p.from.expect(map[string]string{"a": "1"})
}

func TestCreatedFoldersAreLikeTheirSources(t *testing.T) {
	for scheme, mode := range map[string]fs.FileMode{"file": fs.ModeSetgid | 0o770, "sftp": 0o710} {
		p := newMove(t, scheme)
		p.from.put("d/a", "1")
		must(t, os.Chmod(p.from.folder+"/d", mode))
		entries := p.plan()
		must(t, p.Overlap().CheckApart(p.Context(), nil))
		p.finish(entries, syncio.Hooks{}, "d/a=new")
		for _, folder := range []string{"", "d"} {
			if got, want := p.to.lstat(folder).Mode(), p.from.lstat(folder).Mode(); got != want {
				t.Errorf("%s: the folder %q has the mode %v, want %v", scheme, folder, got, want)
			}
		}
	}
}

func TestLinksAreRenamedOnlyToFreeNames(t *testing.T) {
	for _, scheme := range []string{"file", "sftp"} {
		p := newMove(t, scheme)
		p.spec.IfExists = request.IfExistsOverwrite
		p.from.put("a", "1")
		p.to.put("taken", "2")
		must(t, os.Symlink("a", p.from.folder+"/free"))
		must(t, os.Symlink("../to/taken", p.from.folder+"/taken"))
		link := p.from.lstat("free")
		refusal := map[string]string{"file": "dest.exists", "sftp": "path.invalid"}[scheme]
		p.run("a=new", "free=new", "taken="+refusal)
		p.expectRenamed("free", link)
		p.to.expect(map[string]string{"a": "1", "taken": "2"})
	}
}

func TestFoldersAreRenamed(t *testing.T) {
	inEachPlace(t, func(p *pair) {
		p.from.put("d/a", "1")
		top := p.from.lstat("")
		if got := p.renameFolders(); !slices.Equal(got, []string{""}) {
			p.Fatalf("renamed %q", got)
		}
		p.expectRenamed("", top)

		p.to.put("file", "2")
		for _, name := range []string{"d/b", "d/e/c", "file/d", "new/e"} {
			p.from.put(name, "3")
		}
		if got := p.renameFolders(); !slices.Equal(got, []string{"d/e/", "new/"}) {
			p.Errorf("renamed %q", got)
		}
		p.from.expect(map[string]string{"d/b": "3", "file/d": "3"})
		p.to.expect(map[string]string{"d/a": "1", "d/e/c": "3", "file": "2", "new/e": "3"})
	})
}

func TestFoldersWithOwnFilesStay(t *testing.T) {
	p := newMove(t, "file")
	p.backends.Hidden = func(folder string) func(string) bool {
		return func(path string) bool { return folder == p.from.URL() && strings.TrimSuffix(path, "/") == "d/state" }
	}
	for _, name := range []string{"d/state/a", "d/sub/b", "plain/c", "upload/.x.godwit-part"} {
		p.from.put(name, "1")
	}
	if got := p.renameFolders(); !slices.Equal(got, []string{"d/sub/", "plain/"}) {
		t.Errorf("renamed %q", got)
	}
	p.from.expect(map[string]string{"d/state/a": "1", "upload/.x.godwit-part": "1"})
}
