package syncio_test

import (
	"cmp"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"golang.org/x/net/webdav"

	"godwit/storage"
	"godwit/storage/backend"
	"godwit/storage/backend/ftp/ftptest"
	"godwit/storage/backend/s3"
	"godwit/storage/backend/s3/s3test"
	"godwit/storage/backend/sftp/sftptest"
	"godwit/syncs/plan"
	"godwit/syncs/syncio"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

func TestBucketOnAFileSystemReportsWhatIsInTheWay(t *testing.T) {
	for code, blocked := range map[string]bool{
		"ExistingObjectIsDirectory": true, "ObjectParentIsFile": true, "XMinioObjectExistsAsDirectory": true, "XMinioParentIsObject": true,
		"KeyTooLongError": false,
	} {
		p := newPair(t, "file", "s3")
		p.from.put("f", "x")
		p.fake.SetFaults(func(c s3test.Call) s3test.Fault {
			if c.Op == "PutObject" && c.Name == "bucket/to/f" {
				return s3test.Fault{Status: http.StatusConflict, Code: code}
			}
			return s3test.Fault{}
		})
		entries := p.plan()
		must(t, p.Apply(t.Context(), entries, syncio.Hooks{}))
		if e := entries[0]; e.Outcome != plan.Failed || e.Blocked() != blocked {
			t.Errorf("%s: a small file ends with %v", code, e.Err)
		}

		stored := backend.StoreError(&storage.Error{Op: "complete", Kind: storage.ErrInvalid, Err: &s3.ResponseError{Code: code}})
		stored.Err = nil // the record of a transfer has no cause
		var large plan.Entry
		must(t, p.FinishFailed(t.Context(), &large, stored))
		if large.Blocked() != blocked {
			t.Errorf("%s: a large file ends with %v", code, large.Err)
		}
	}
}

func TestDeleteIsAdvisedOnlyWhereItHelps(t *testing.T) {
	for _, c := range []struct {
		destination string
		delete      plan.DeleteMode
		advised     bool
	}{{"file", "", true}, {"file", plan.DeleteOwn, false}, {"webdav", "", true}, {"webdav", plan.DeleteAll, false}} {
		p := newPair(t, "file", c.destination)
		p.spec.Delete = c.delete
		p.from.put("d", "x")
		p.to.put("d/f", "x")
		entries := p.plan()
		must(t, p.Apply(t.Context(), entries, syncio.Hooks{}))
		if e := entries[0]; !e.Blocked() || strings.Contains(e.Err.Message, "--delete") != c.advised {
			t.Errorf("%+v: got %v", c, e.Err)
		}
	}
}

func TestFolderWithBackupsIsToBeMoved(t *testing.T) {
	p := newPair(t, "file", "file")
	p.spec.BackupSuffix = ".bak"
	p.from.put("d", "x")
	p.to.put("d/f.bak", "the only copy")
	p.run("d=path.invalid")
	e := p.index[0]
	if !e.Blocked() || strings.Contains(e.Err.Message, "remove") {
		t.Errorf("got %v", e.Err)
	}
	for _, want := range []string{"contains backups", "move it", "--backup-dir"} {
		if !strings.Contains(e.Err.Message, want) {
			t.Errorf("%q lacks %q", e.Err.Message, want)
		}
	}
}

func TestFileReplacesAFolder(t *testing.T) {
	for _, destination := range []string{"file", "sftp", "ftp", "webdav"} {
		p := newPair(t, "file", destination)
		p.from.put("d", "x")
		must(t, os.MkdirAll(filepath.Join(p.to.folder, "d", "empty"), 0o700))
		p.run("d=new")
		p.to.expect(map[string]string{"d": "x"})
	}
}

func TestEarlierBackupIsNoObstacle(t *testing.T) {
	for _, destination := range []string{"file", "sftp", "ftp", "webdav"} {
		p := newPair(t, "file", destination)
		backup := p.to.beside("backup")
		p.spec.BackupDir = backup.URL()
		p.spec.Delete = plan.DeleteAll
		p.from.put("a/changed", "new content")
		p.to.put("a/changed", "1")
		p.to.put("a/deleted", "2")
		p.to.put("b", "3")
		backup.put("a", "4")
		backup.put("b/f", "5")
		p.run("a/changed=changed", "a/deleted=deleted", "b=deleted")
		backup.expect(map[string]string{"a~folder/changed": "1", "a~folder/deleted": "2", "b~file": "3", "a": "4", "b/f": "5"})
	}
}

func TestLeftoversOfAKilledRunAreNoObstacle(t *testing.T) {
	const partial = "d/sub/.f.abc.godwit-part"
	for _, destination := range []string{"file", "sftp", "ftp", "webdav"} {
		for name, c := range map[string]struct {
			delete   plan.DeleteMode
			ifExists request.IfExists
			folder   string
			file     string
			blocked  bool
		}{
			"empty folders":           {},
			"a partial file":          {delete: plan.DeleteOwn, file: partial},
			"a probe":                 {delete: plan.DeleteOwn, folder: "d/sub/.godwit-probe-listed"},
			"nothing may be replaced": {ifExists: request.IfExistsFail, blocked: true},
			"nothing may be deleted":  {file: partial, blocked: true},
			"a file that was aside":   {delete: plan.DeleteOwn, file: "d/sub/.f.abc.godwit-old", blocked: true},
			"a file of somebody else": {delete: plan.DeleteOwn, file: "d/sub/.f", blocked: true},
			"an excluded file":        {delete: plan.DeleteAll, file: "d/sub/f.bak", blocked: true},
			"an excluded folder":      {delete: plan.DeleteAll, file: "d/cache/f", blocked: true},
			"a file in a probe":       {delete: plan.DeleteOwn, file: "d/.godwit-probe-listed/f", blocked: true},
		} {
			t.Run(destination+"/"+name, func(t *testing.T) {
				p := newPair(t, "file", destination)
				p.spec.Delete = c.delete
				p.spec.IfExists = c.ifExists
				p.spec.Filter.Exclude = []string{"*.bak", "cache/"}
				p.from.put("d", "x")
				must(t, os.MkdirAll(filepath.Join(p.to.folder, cmp.Or(c.folder, "d/sub/deep")), 0o700))
				if c.file != "" {
					p.to.put(c.file, "y")
				}
				if c.blocked {
					before := p.to.files()
					p.run("d=path.invalid")
					p.to.expect(before)
					return
				}
				p.run("d=new")
				p.to.expect(map[string]string{"d": "x"})
			})
		}
	}
}

// failRemovals makes the destination fail the removal of a folder, temporarily or permanently, if fails returns true.
func (p *pair) failRemovals(temporary bool, fails func() bool) {
	top := filepath.Dir(p.to.folder)
	switch {
	case p.to.sftp != nil:
		p.to.sftp.Intercept(func(r sftptest.Request, serve func()) sftptest.Status {
			if r.Type != "rmdir" || !fails() {
				serve()
				return sftptest.OK
			}
			if temporary {
				p.to.sftp.Cut()
			}
			return sftptest.Denied
		})
	case p.to.Scheme().OverHTTP():
		server := &webdav.Handler{FileSystem: webdav.Dir(top), LockSystem: webdav.NewMemLS()}
		addr := p.serve(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			switch {
			case r.Method != http.MethodDelete || !strings.HasSuffix(r.URL.Path, "/sub/") || !fails():
				server.ServeHTTP(w, r)
			case temporary:
				w.WriteHeader(http.StatusBadGateway)
			default:
				w.WriteHeader(http.StatusMultiStatus)
			}
		}))
		p.to.Place = place.Of("webdav://" + addr + "/to/")
	default:
		server := ftptest.New(p.T, top)
		server.Refuse = func(command, _ string) string {
			if command != "RMD" || !fails() {
				return ""
			}
			if temporary {
				return "421 closing the connection"
			}
			return "450 cannot remove"
		}
		p.to.Place = place.Of("ftp://" + server.Addr + "/to/")
	}
	p.spec.Template.Destination = p.to.End
}

func TestRemovalOfEmptyFoldersIsRetried(t *testing.T) {
	for _, destination := range []string{"sftp", "ftp", "webdav"} {
		for name, c := range map[string]struct {
			temporary bool
			want      string
		}{
			"temporary error": {true, "d=new"},
			"refusal":         {false, "d=path.invalid"},
		} {
			t.Run(destination+"/"+name, func(t *testing.T) {
				p := newPair(t, "file", destination)
				var requests atomic.Int32
				p.failRemovals(c.temporary, func() bool { return requests.Add(1) <= 2 })
				p.from.put("d", "x")
				must(t, os.MkdirAll(filepath.Join(p.to.folder, "d/sub"), 0o700))
				p.run(c.want)
			})
		}
	}
}
