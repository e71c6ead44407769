package syncio_test

import (
	"iter"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"godwit/syncs/filter"
	"godwit/syncs/plan"
	"godwit/syncs/syncio"
	"godwit/transfer/errcode"
)

// forEachDestination runs a test with a local source and each kind of destination.
func forEachDestination(t *testing.T, test func(p *pair)) {
	for _, scheme := range []string{"file", "s3", "sftp", "ftp", "webdav"} {
		t.Run(scheme, func(t *testing.T) {
			t.Parallel()
			test(newPair(t, "file", scheme))
		})
	}
}

// date sets the modification time of a file in a folder.
func (p *side) date(name string, at time.Time) {
	must(p.T, os.Chtimes(filepath.Join(p.folder, name), at, at))
}

func TestUpdateKeepsNewerFiles(t *testing.T) {
	forEachDestination(t, func(p *pair) {
		p.spec.Update = true
		large := strings.Repeat("x", plan.LargeFile+1)
		p.to.put("large", "edited")
		p.to.put("newer", "edited")
		p.to.put("older", "stale")
		p.from.put("large", large)
		p.from.put("newer", "old")
		p.from.put("older", "the latest")
		p.from.date("large", time.Now().Add(-24*time.Hour))
		p.from.date("newer", time.Now().Add(-24*time.Hour))
		p.from.date("older", time.Now().Add(time.Hour))
		preview := p.plan()
		must(p.T, p.Preview(p.Context(), preview, syncio.Hooks{}))
		if counts := plan.Predict(preview, p.number); counts.Done[plan.Skipped].Files != 2 {
			p.Errorf("a dry run counts %+v", counts)
		}
		p.run("large=skipped", "newer=skipped", "older=changed")
		p.to.expect(map[string]string{"large": "edited", "newer": "edited", "older": "the latest"})
	})
}

// The time of an upload says nothing about the age of the content.
func TestUpdateIgnoresTheTimeOfAnUpload(t *testing.T) {
	forEachDestination(t, func(p *pair) {
		p.spec.Update = true
		p.from.put("a", "first")
		p.run("a=new")
		p.from.put("a", "the second")
		p.from.date("a", time.Now().Add(-30*time.Minute))
		p.run("a=changed")
	})
	p := newPair(t, "file", "s3")
	p.from.put("a", "first")
	p.run("a=new")
	p.from.put("a", "the second")
	p.from.date("a", time.Now().Add(-30*time.Minute))
	p.index = nil
	p.spec.Update = true
	p.spec.Template.Source = p.to.End
	p.spec.Template.Destination = p.from.End
	p.run("a=skipped")
}

func TestBackupsWithSuffixStayBesideTheirFiles(t *testing.T) {
	forEachDestination(t, func(p *pair) {
		p.spec.Delete = plan.DeleteAll
		p.spec.BackupSuffix = ".bak"
		p.from.put("a", "first")
		p.from.put("sub/b", "gone")
		p.run("a=new", "sub/b=new")
		p.from.put("a", "the second")
		p.from.remove("sub/b")
		p.run("a=changed", "sub/b=deleted")
		p.run()
		p.to.expect(map[string]string{"a": "the second", "a.bak": "first", "sub/b.bak": "gone"})

		p.from.put("c", "c")
		p.from.put("c.bak", "not a backup")
		p.run("c=new", "c.bak=new")
		p.from.put("c", "changed")
		p.run("c=" + string(errcode.NameCollision))
	})
}

func TestBackupWithTooLongName(t *testing.T) {
	for _, scheme := range []string{"sftp", "ftp", "webdav"} {
		t.Run(scheme, func(t *testing.T) {
			t.Parallel()
			p := newPair(t, "file", scheme)
			p.spec.BackupSuffix = ".previous"
			name := strings.Repeat("x", 250)
			p.from.put(name, "new")
			p.to.put(name, "the old one")
			entries := p.plan()
			must(t, p.Apply(p.Context(), entries, syncio.Hooks{}))
			want := name + `.previous" (name is probably too long: 259 bytes`
			if e := entries[0].Err; e == nil || !strings.Contains(e.Message, want) {
				t.Errorf("got %v", e)
			}
			p.to.expect(map[string]string{name: "the old one"})
		})
	}
}

func TestBackupSuffixInBackupFolder(t *testing.T) {
	forEachDestination(t, func(p *pair) {
		backup := p.to.beside("backup")
		p.spec.Delete = plan.DeleteAll
		p.spec.BackupDir = backup.URL()
		p.spec.BackupSuffix = "~"
		p.from.put("a", "new")
		p.to.put("a", "the old one")
		p.to.put("b~", "extra")
		p.run("a=changed", "b~=deleted")
		backup.expect(map[string]string{"a~": "the old one", "b~~": "extra"})
	})
}

func TestDeleteExcluded(t *testing.T) {
	forEachDestination(t, func(p *pair) {
		for _, name := range []string{"a", "cache/b", "c.tmp"} {
			p.from.put(name, "x")
		}
		p.from.put("big", "too large")
		p.run("a=new", "big=new", "c.tmp=new", "cache/b=new")
		p.to.put("foreign.tmp", "x")
		p.spec.Filter = filter.Filter{Exclude: []string{"*.tmp", "cache/"}, MaxSize: 5}
		p.run()
		p.spec.DeleteExcluded = true
		p.run("big=deleted", "c.tmp=deleted", "cache/b=deleted")
		p.spec.Delete = plan.DeleteAll
		p.run("foreign.tmp=deleted")
		p.to.expect(map[string]string{"a": "x"})
	})
}

func TestEmptyFolders(t *testing.T) {
	for _, ends := range [][2]string{{"file", "file"}, {"sftp", "ftp"}, {"ftp", "webdav"}, {"http", "sftp"}} {
		t.Run(ends[0]+" to "+ends[1], func(t *testing.T) {
			t.Parallel()
			p := newPair(t, ends[0], ends[1])
			p.spec.EmptyDirs = new(true)
			p.spec.Filter.Exclude = []string{"cache/", "*.tmp"}
			p.from.put("only/a.tmp", "x")
			for _, folder := range []string{"a/b c", "cache"} {
				must(t, os.MkdirAll(filepath.Join(p.from.folder, folder), 0o700))
			}
			copyFolders := func(prune bool, want map[string]bool) []plan.FolderError {
				t.Helper()
				p.run()
				var copied iter.Seq[string]
				if prune {
					copied = slices.Values([]string{"a/b c/"})
				}
				folderErrs := p.Folders(nil).Copy(t.Context(), copied)
				for folder, exists := range want {
					if info, err := os.Stat(filepath.Join(p.to.folder, folder)); (err == nil && info.IsDir()) != exists {
						t.Errorf("the folder %s: %v, want it to exist: %v", folder, err, exists)
					}
				}
				return folderErrs
			}
			folderErrs := copyFolders(false, map[string]bool{"a/b c": true, "only": true, "cache": false})
			must(t, os.Remove(filepath.Join(p.from.folder, "a/b c")))
			folderErrs = append(folderErrs, copyFolders(false, map[string]bool{"a/b c": true})...)
			folderErrs = append(folderErrs, copyFolders(true, map[string]bool{"a/b c": false, "a": true})...)
			if len(folderErrs) > 0 {
				t.Errorf("folder errors: %v", folderErrs)
			}
			p.to.put("file", "x")
			must(t, os.Mkdir(filepath.Join(p.from.folder, "file"), 0o700))
			if folderErrs := copyFolders(false, nil); len(folderErrs) != 1 || folderErrs[0].Err.Code != errcode.NameCollision {
				t.Errorf("with a file in the way: %v", folderErrs)
			}
		})
	}
}
