package syncactor_test

import (
	"os"
	"path/filepath"
	"sync/atomic"
	"testing"
	"time"

	"godwit/actors/internal/base/entity/entitytest"
	"godwit/storage"
	"godwit/storage/storagetest"
	"godwit/syncs"
	"godwit/syncs/plan"
	"godwit/transfer/place"
)

// useSource gives the sync a folder as its source. An unnamed sync gets the name that follows from it.
func (f *fixture) useSource(folder string, named bool) {
	f.from = folder
	f.settings.Delete = plan.DeleteOwn
	f.settings.Template.Source.Place = place.Of("file://" + folder + "/")
	if !named {
		f.settings.Name = plan.DeriveName(&f.settings.Template)
	}
}

// runAs runs the sync under its present name, and checks the status.
func (f *fixture) runAs(want syncs.Status) {
	f.Helper()
	number := f.mustSync(f.startSync()).Requested().Number
	entitytest.Settle(time.Minute)
	if run := f.mustSync(f.syncs.Get(f.Context(), f.settings.Name)).Numbered(number); run.Status != want {
		f.Fatalf("the run is %+v, want %s", run, want)
	}
}

func (f *fixture) wantOneSync() {
	f.Helper()
	if all, _, err := f.syncs.List(f.Context(), "", 10); len(all) != 1 {
		f.Errorf("%d syncs, %v", len(all), err)
	}
}

func TestSyncKeepsItsFilesWhenTheSourceChanges(t *testing.T) {
	for _, named := range []bool{true, false} {
		inBubble(t, func(f *fixture) {
			f.useSource(f.TempDir(), named)
			f.write(f.from, "f", 3, 10)
			f.write(f.from, "monday", 1, 10)
			f.start()
			f.runAs(syncs.StatusSucceeded)

			f.useSource(f.TempDir(), named)
			f.write(f.from, "f", 3, 10)
			if err := os.WriteFile(filepath.Join(f.from, "f000"), []byte("0123456789"), 0o644); err != nil {
				f.Fatal(err)
			}
			if c := f.preview(f.settings).Counts; c.Done[plan.Deleted].Files != 1 || f.published() != 4 {
				f.Errorf("%d files after a dry run with %+v", f.published(), c)
			}
			f.runAs(syncs.StatusSucceeded)
			f.wantEqualFolders()
			f.wantOneSync()
		})
	}
}

func TestSyncsThatFillOneFolderDoNotDeleteEachOthersFiles(t *testing.T) {
	inBubble(t, func(f *fixture) {
		photos := f.TempDir()
		music := f.TempDir()
		f.write(photos, "photo", 9, 10)
		f.write(music, "song", 1, 10)
		f.start()
		f.useSource(photos, false)
		f.runAs(syncs.StatusSucceeded)
		for _, source := range []string{music, music, photos, music, photos} {
			f.useSource(source, false)
			f.runAs(syncs.StatusHeld)
		}
		if f.published() != 10 {
			f.Errorf("%d of 10 files are left", f.published())
		}
	})
}

func TestSyncTakesOverFromAnInterruptedRunButNotFromARunningOne(t *testing.T) {
	inBubble(t, func(f *fixture) {
		f.settings.Template.RateLimit = 1024
		f.onDemand = true
		f.useSource(f.TempDir(), false)
		f.write(f.from, "f", 20, 1000)
		f.start()
		f.mustSync(f.startSync())
		entitytest.Settle(5 * time.Second)
		f.useSource(f.TempDir(), false)
		f.write(f.from, "f", 20, 1000)
		if _, err := f.startSync(); err == nil {
			f.Fatal("a running sync was replaced")
		}
		f.host.Kill()
		f.start()
		f.runAs(syncs.StatusSucceeded)
		f.wantEqualFolders()
		f.wantOneSync()
	})
}

// The node is killed after each write of a takeover in turn.
func TestSyncTakeoverSurvivesCrashAtEveryWrite(t *testing.T) {
	for crashed, n := true, 0; crashed && !t.Failed(); n++ {
		inBubble(t, func(f *fixture) {
			f.useSource(f.TempDir(), false)
			f.write(f.from, "f", 2, 10)
			f.start()
			f.runAs(syncs.StatusSucceeded)
			f.useSource(f.TempDir(), false)
			f.write(f.from, "f", 1, 10)
			var writes atomic.Int32
			f.hook = func(c storagetest.Call) storagetest.Fault {
				switch {
				case int(writes.Load()) > n:
					return storagetest.Fault{Delay: time.Hour}
				case isWrite(c) && int(writes.Add(1)) > n:
					return storagetest.Fault{Kind: storage.ErrUnknown, Executed: true}
				}
				return storagetest.Fault{}
			}
			_, _ = f.startSync()
			entitytest.Settle(5 * time.Second)
			crashed = int(writes.Load()) > n
			f.host.Kill()
			f.hook = nil
			f.start()
			f.runAs(syncs.StatusSucceeded)
			f.wantEqualFolders()
			f.wantOneSync()
		})
	}
}
