package syncio_test

import (
	"context"
	"net/http"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"golang.org/x/net/webdav"

	"godwit/internal/speedtest"
	"godwit/storage/backend"
	"godwit/storage/backend/ftp/ftptest"
	"godwit/storage/backend/s3/s3test"
	"godwit/syncs/plan"
	"godwit/syncs/syncio"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
	"godwit/transfer/remote"
	"godwit/transfer/request"
)

func wantCode(t *testing.T, err error, want errcode.Code) {
	t.Helper()
	if err == nil || backend.AsError(err).Code != want {
		t.Fatalf("got %v, want %s", err, want)
	}
}

func TestFilesDoNotVanishFromASourceThatBecameEmpty(t *testing.T) {
	for _, source := range append([]string{"http"}, destinations...) {
		t.Run(source, func(t *testing.T) {
			t.Parallel()
			p := newPair(t, source, "file")
			p.from.put("a", "x")
			p.from.put("b", "x")
			entries := p.plan()
			p.from.remove("a")
			p.from.remove("b")
			wantCode(t, p.Apply(t.Context(), entries, syncio.Hooks{}), errcode.SourceMissing)
			missing := errcode.Errorf(errcode.SourceMissing, "no such file")
			wantCode(t, p.FinishFailed(t.Context(), &entries[1], missing), errcode.SourceMissing)
		})
	}
}

func TestListedObjectThatIsNotSentHasNotVanished(t *testing.T) {
	p := newPair(t, "s3", "file")
	for _, name := range []string{"a", "gone", "unknown"} {
		p.from.put(name, "x")
	}
	entries := p.plan()
	large := slices.Clone(entries)
	p.from.remove("gone")
	p.fake.SetFaults(func(c s3test.Call) s3test.Fault {
		if strings.HasSuffix(c.Name, "/unknown") {
			return s3test.Fault{Status: http.StatusNotFound, Code: "NoSuchKey"}
		}
		return s3test.Fault{}
	})
	p.finish(entries, syncio.Hooks{}, "a=new", "gone=vanished", "unknown="+string(errcode.SourceMissing))
	for i := 1; i < len(large); i++ {
		must(t, p.FinishFailed(t.Context(), &large[i], errcode.Errorf(errcode.SourceMissing, "no such object")))
		if large[i].Outcome != entries[i].Outcome {
			t.Errorf("%s is %s as a large file, and %s as a small one", large[i].Path, large[i].Outcome, entries[i].Outcome)
		}
	}
}

func TestBrokenLinkKeepsItsCopies(t *testing.T) {
	p := newPair(t, "file", "file")
	p.spec.Links = plan.LinksFollow
	p.spec.Filter.Exclude = []string{"/v1/"}
	p.from.put("keep", "x")
	p.from.put("v1/f", "x")
	must(t, os.Symlink("v1", filepath.Join(p.from.folder, "latest")))
	must(t, os.Symlink("v1/f", filepath.Join(p.from.folder, "link")))
	planned := p.plan()
	p.finish(slices.Clone(planned), syncio.Hooks{}, "keep=new", "latest/f=new", "link=new")
	must(t, os.RemoveAll(filepath.Join(p.from.folder, "v1")))

	entries := p.plan()
	if len(p.folderErrs) != 1 || p.folderErrs[0].Folder != "latest/" {
		t.Fatalf("folder errors: %v", p.folderErrs)
	}
	p.folderErrs = nil
	p.finish(entries, syncio.Hooks{}, "latest=skipped", "link=list.failed")
	p.to.expect(map[string]string{"keep": "x", "latest/f": "x", "link": "x"})

	// The links break between the listing and the copy.
	p.number = 1
	p.finish(planned[1:], syncio.Hooks{}, "latest/f=list.failed", "link=list.failed")
}

// remotes has one remote under every name.
type remotes struct{ *remote.Remote }

func (r remotes) Cached(context.Context, string) (*remote.Remote, error)  { return r.Remote, nil }
func (r remotes) Current(context.Context, string) (*remote.Remote, error) { return r.Remote, nil }

func TestLocalRemoteIsALocalFolder(t *testing.T) {
	p := newPair(t, "file", "file")
	disk := &remote.Remote{Name: "disk", Root: strings.TrimSuffix(p.to.URL(), "to/")}
	p.backends.Remotes = remotes{disk}
	p.spec.Template.Destination.Account.Remote = "disk"
	p.spec.BackupDir = p.to.beside("backup").URL()
	p.from.put("sub/a", "old")
	p.run("sub/a=new")
	p.from.put("sub/a", "newer")
	p.run("sub/a=changed")
	p.to.beside("backup").expect(map[string]string{"sub/a": "old"})

	p.from.put("sub/a", "refused")
	disk.ReadOnly = true
	entries := p.plan()
	wantCode(t, p.Apply(t.Context(), entries, syncio.Hooks{}), errcode.RemoteReadOnly)
	p.to.expect(map[string]string{"sub/a": "newer"})

	must(t, os.RemoveAll(p.to.folder))
	must(t, os.Symlink(filepath.Dir(p.from.folder), p.to.folder))
	_, err := syncio.New(p.backends, &p.spec, p.spec.Rules(1, time.Now()))
	wantCode(t, err, errcode.DestInvalid)
}

func TestUnmountedDisks(t *testing.T) {
	p := newPair(t, "file", "file")
	p.from.put("inner/a", "x")
	p.run("inner/a=new")
	source, _ := filepath.EvalSymlinks(p.from.folder)
	destination, _ := filepath.EvalSymlinks(p.to.folder)
	inner := source + "/inner"
	sample := func(string) []plan.Entry { return p.index }
	p.SetMounts("/", "/elsewhere", source, inner, destination)
	known, folderErrs, failure := p.Mounts().Check(nil, sample)
	if len(known) != 3 || len(folderErrs) > 0 || failure != nil {
		t.Fatalf("got %q, %v, %v", known, folderErrs, failure)
	}

	// Folders that still have their files were only mounted in another way.
	p.SetMounts("/")
	if mounts, folderErrs, failure := p.Mounts().Check(known, sample); len(mounts)+len(folderErrs) > 0 || failure != nil {
		t.Errorf("got %q, %v, %v", mounts, folderErrs, failure)
	}
	if failure := p.Mounts().CheckStillMounted([]string{destination}); failure == nil || failure.Code != errcode.DestUnmounted {
		t.Errorf("a destination that is unmounted during the run: %v", failure)
	}

	noFiles := func(string) []plan.Entry { return nil }
	if _, _, failure := p.Mounts().Check([]string{destination}, noFiles); failure == nil || failure.Code != errcode.DestUnmounted {
		t.Errorf("a first run that resumes without its disk: %v", failure)
	}

	p.from.remove("inner/a")
	p.from.put("inner/stray", "written while the disk is missing")
	p.SetMounts(source)
	if mounts, folderErrs, failure := p.Mounts().Check(known, sample); !slices.Equal(mounts, []string{source, inner}) || len(folderErrs) != 1 || folderErrs[0].Folder != "inner/" || failure != nil {
		t.Errorf("a disk inside the source: %q, %v, %v", mounts, folderErrs, failure)
	}
	p.SetMounts("/")
	if _, _, failure := p.Mounts().Check(known, sample); failure == nil || failure.Code != errcode.SourceUnmounted {
		t.Errorf("the disk of the source: %v", failure)
	}
	must(t, os.RemoveAll(destination+"/inner"))
	p.SetMounts(source)
	if _, _, failure := p.Mounts().Check(known, sample); failure == nil || failure.Code != errcode.DestUnmounted {
		t.Errorf("the disk of the destination: %v", failure)
	}
}

func TestDestinationBelowAnEmptyFolderLooksUnmounted(t *testing.T) {
	for _, destination := range []string{"file", "sftp", "ftp", "webdav"} {
		t.Run(destination, func(t *testing.T) {
			t.Parallel()
			p := newPair(t, "file", destination)
			p.spec.Template.Destination.Place = place.Of(p.spec.Template.Destination.URL() + "backup/today/")
			p.from.put("a", "x")
			p.run("a=new")
			must(t, os.RemoveAll(filepath.Join(p.to.folder, "backup")))
			if err := p.CheckDestination(t.Context()); err == nil || err.Code != errcode.DestUnmounted {
				t.Errorf("got %v", err)
			}
			p.to.put("other", "x")
			if err := p.CheckDestination(t.Context()); err != nil {
				t.Errorf("a destination that was removed: %v", err)
			}
		})
	}
}

// withoutDotFiles is a WebDAV file system that does not list names with a leading dot, like nginx.
type withoutDotFiles struct{ webdav.FileSystem }

type folderWithoutDotFiles struct{ webdav.File }

func (fs withoutDotFiles) OpenFile(ctx context.Context, name string, flag int, perm os.FileMode) (webdav.File, error) {
	f, err := fs.FileSystem.OpenFile(ctx, name, flag, perm)
	return folderWithoutDotFiles{f}, err
}

func (f folderWithoutDotFiles) Readdir(n int) ([]os.FileInfo, error) {
	all, err := f.File.Readdir(n)
	return slices.DeleteFunc(all, func(info os.FileInfo) bool { return strings.HasPrefix(path.Base(info.Name()), ".") }), err
}

func TestDestinationThatDoesNotListDotFiles(t *testing.T) {
	p := newPair(t, "file", "webdav")
	p.to.put(".differs", "theirs")
	server := &webdav.Handler{FileSystem: withoutDotFiles{webdav.Dir(p.to.folder)}, LockSystem: webdav.NewMemLS()}
	p.spec.Template.Destination.Place = place.Of("webdav://" + p.serve(server) + "/")
	for _, name := range []string{".differs", ".git/é", "a"} {
		p.from.put(name, "x")
	}
	p.run(".differs=changed", ".git/é=new", "a=new")
	p.run()
	must(t, os.RemoveAll(filepath.Join(p.from.folder, ".git")))
	p.run(".git/é=deleted")
	p.to.expect(p.from.files())
}

func TestHiddenFileSurvivesARenameOfCase(t *testing.T) {
	p := newPair(t, "file", "webdav")
	p.to.put("other", "x")
	server := &webdav.Handler{FileSystem: withoutDotFiles{webdav.Dir(p.to.folder)}, LockSystem: webdav.NewMemLS()}
	p.spec.Template.Destination.Place = place.Of("webdav://" + p.serve(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		r.URL.Path = strings.ToLower(r.URL.Path)
		server.ServeHTTP(w, r)
	})) + "/")
	p.spec.Compare = plan.CompareChecksum
	p.from.put(".name", "x")
	p.run(".name=new")
	must(t, os.Rename(filepath.Join(p.from.folder, ".name"), filepath.Join(p.from.folder, ".Name")))
	p.run(".Name=adopted", ".name=skipped")
	p.to.expect(map[string]string{".name": "x", "other": "x"})
}

// A node dies after it has written a file, and the source loses the file before the run resumes or
// after it was canceled.
func TestFileWrittenBeforeACrashIsDeleted(t *testing.T) {
	for _, destination := range destinations {
		for _, resumed := range []bool{false, true} {
			p := newPair(t, "file", destination)
			p.from.put("a", "ours")
			p.from.put("b", "ours")
			p.from.put("stays", "x")
			entries := p.plan()
			must(t, p.Apply(t.Context(), []plan.Entry{entries[0]}, syncio.Hooks{}))
			p.to.put("b", "somebody else's")
			p.from.remove("a")
			p.from.remove("b")
			if resumed {
				must(t, p.Apply(t.Context(), entries[:2], syncio.Hooks{Resumed: true}))
			}
			p.index = entries
			p.run("a=deleted", "stays=new")
			p.to.expect(map[string]string{"b": "somebody else's", "stays": "x"})
		}
	}
}

// A node dies after it has replaced a file with one of the same size, and the next node compares again.
func TestUnrecordedReplacementCountsAsChanged(t *testing.T) {
	p := newPair(t, "s3", "file")
	p.from.put("f", "old")
	p.run("f=new")
	p.from.put("f", "new")
	entries := p.plan()
	must(t, p.Apply(t.Context(), []plan.Entry{entries[0]}, syncio.Hooks{}))
	p.finish(entries, syncio.Hooks{Resumed: true}, "f=changed")
	p.to.expect(map[string]string{"f": "new"})
}

// Both versions have the same size and time, so only the token shows that the run has written the second.
func TestUnrecordedReplacementIsDeletedWithItsSource(t *testing.T) {
	speedtest.Linux(t, "extended attributes")
	p := newPair(t, "file", "file")
	source := filepath.Join(p.from.folder, "f")
	write := func(text string) {
		must(t, os.WriteFile(source+".new", []byte(text), 0o600))
		must(t, os.Chtimes(source+".new", time.Time{}, time.Unix(1_600_000_000, 0)))
		must(t, os.Rename(source+".new", source))
	}
	p.from.put("f", "")
	write("old")
	p.run("f=new")
	write("new")
	entries := p.plan()
	must(t, p.Apply(t.Context(), []plan.Entry{entries[0]}, syncio.Hooks{}))
	must(t, os.Remove(source))
	p.finish(entries, syncio.Hooks{Resumed: true}, "f=changed")
	p.run("f=deleted")
	p.to.expect(map[string]string{})
}

func TestFileThatBecameAFolderIsBlocked(t *testing.T) {
	for _, destination := range []string{"file", "sftp", "ftp", "webdav"} {
		t.Run(destination, func(t *testing.T) {
			t.Parallel()
			p := newPair(t, "file", destination)
			p.to.put("file", "x")
			p.to.put("folder/f", "x")
			p.from.put("file/deep/f", "x")
			p.from.put("folder", "x")
			entries := p.plan()
			p.finish(entries, syncio.Hooks{}, "file/deep/f=path.invalid", "folder=path.invalid")
			if !entries[0].Blocked() || !entries[1].Blocked() {
				t.Errorf("got %+v", entries)
			}
			p.to.expect(map[string]string{"file": "x", "folder/f": "x"})
		})
	}
}

func TestEmptyFoldersMakeRoomForAFile(t *testing.T) {
	for _, destination := range []string{"file", "sftp", "ftp", "webdav"} {
		t.Run(destination, func(t *testing.T) {
			t.Parallel()
			p := newPair(t, "file", destination)
			must(t, os.MkdirAll(filepath.Join(p.to.folder, "empty", "a", "b"), 0o700))
			p.to.put("used/a/f", "x")
			p.from.put("empty", "x")
			p.from.put("used", "x")
			p.spec.Delete = ""
			p.spec.IfExists = request.IfExistsFail
			p.run("empty=path.invalid", "used=path.invalid")
			p.spec.Delete = plan.DeleteOwn
			p.run("empty=new", "used=path.invalid")
			p.to.expect(map[string]string{"empty": "x", "used/a/f": "x"})
		})
	}
}

// The action Stat has described the file more exactly than the next listing does.
func TestForeignFileIsNotRecoveredAfterAFailure(t *testing.T) {
	p := newPair(t, "file", "file")
	modified := time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC)
	stated := content.Version{Size: 1, ModTime: modified, Precision: time.Second}
	listed := content.Version{Size: 1, ModTime: modified.Truncate(time.Minute), Precision: time.Minute}
	index := []plan.Entry{{Path: "a", Source: &content.Version{Size: 1}, Destination: &stated, Outcome: plan.Vanished}}
	for page, err := range plan.Pages(p.spec.Rules(2, modified), plan.Input{
		Source:      slices.Values([]plan.File{}),
		Destination: slices.Values([]plan.File{{Path: "a", Version: listed}}),
		Index:       func(yield func([]plan.Entry, error) bool) { yield(index, nil) },
	}) {
		must(t, err)
		if len(page.Entries) > 0 {
			t.Errorf("got %+v", page.Entries)
		}
	}
}

func TestFolderWithATimeIsNotAFile(t *testing.T) {
	p := newPair(t, "file", "ftp")
	server := ftptest.New(t, filepath.Dir(p.to.folder))
	server.Refuse = func(command, argument string) string {
		if command == "MDTM" && path.Base(argument) == "folder" {
			return "213 20260102030405"
		}
		return ""
	}
	p.spec.Template.Destination.Place = place.Of("ftp://" + server.Addr + "/to/")
	p.to.put("folder/other", "x")
	p.from.put("folder/large", "")
	must(t, os.Truncate(filepath.Join(p.from.folder, "folder/large"), plan.LargeFile+1))
	p.run("folder/large=pending")
}

// A web server answers a request for the file with the index page of the folder.
func TestCopyOfAFileThatBecameAFolderIsDeleted(t *testing.T) {
	p := newPair(t, "http", "file")
	p.from.put("a", "x")
	p.run("a=new")
	p.from.remove("a")
	p.from.put("a/b", "x")
	p.run("a=deleted", "a/b=path.invalid")
}
