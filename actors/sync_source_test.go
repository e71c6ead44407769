package actors_test

import (
	"os"
	"path/filepath"
	"sync/atomic"
	"testing"
	"time"

	"godwit/actors"
	"godwit/storage"
	"godwit/storage/storagetest"
	"godwit/transfer/place"
	"godwit/transfer/syncs"
)

// useSource gives the sync a folder as its source. An unnamed sync gets the name that follows from it.
func (f *batchFixture) useSource(folder string, named bool) {
	f.from = folder
	f.settings.Delete = syncs.DeleteOwn
	f.settings.Template.Source.Place = place.Of("file://" + folder + "/")
	if !named {
		f.settings.Name = syncs.DeriveName(&f.settings.Template)
	}
}

// runAs runs the sync under its present name, and checks the status.
func (f *batchFixture) runAs(sys *actors.System, want syncs.Status) {
	f.Helper()
	number := f.mustSync(f.startSync(sys)).Requested().Number
	settle(time.Minute)
	if run := f.mustSync(sys.Syncs().Get(f.Context(), f.settings.Name)).Numbered(number); run.Status != want {
		f.Fatalf("the run is %+v, want %s", run, want)
	}
}

func (f *batchFixture) wantOneSync(sys *actors.System) {
	f.Helper()
	if all, _, err := sys.Syncs().List(f.Context(), "", 10); len(all) != 1 {
		f.Errorf("%d syncs, %v", len(all), err)
	}
}

func TestSyncKeepsItsFilesWhenTheSourceChanges(t *testing.T) {
	for _, named := range []bool{true, false} {
		inBubble(t, 1, func(b *bubble) {
			f := newBatchFixture(b, 0)
			f.useSource(b.TempDir(), named)
			f.write(f.from, "f", 3, 10)
			f.write(f.from, "monday", 1, 10)
			sys := b.node()
			f.runAs(sys, syncs.StatusSucceeded)

			f.useSource(b.TempDir(), named)
			f.write(f.from, "f", 3, 10)
			if err := os.WriteFile(filepath.Join(f.from, "f000"), []byte("0123456789"), 0o644); err != nil {
				b.Fatal(err)
			}
			if c := f.preview(sys, f.settings).Counts; c.Done[syncs.Deleted].Files != 1 || f.published() != 4 {
				b.Errorf("%d files after a dry run with %+v", f.published(), c)
			}
			f.runAs(sys, syncs.StatusSucceeded)
			f.wantEqualFolders()
			f.wantOneSync(sys)
		})
	}
}

func TestSyncsThatFillOneFolderDoNotDeleteEachOthersFiles(t *testing.T) {
	inBubble(t, 1, func(b *bubble) {
		f := newBatchFixture(b, 0)
		photos, music := b.TempDir(), b.TempDir()
		f.write(photos, "photo", 9, 10)
		f.write(music, "song", 1, 10)
		sys := b.node()
		f.useSource(photos, false)
		f.runAs(sys, syncs.StatusSucceeded)
		for _, source := range []string{music, music, photos, music, photos} {
			f.useSource(source, false)
			f.runAs(sys, syncs.StatusHeld)
		}
		if f.published() != 10 {
			b.Errorf("%d of 10 files are left", f.published())
		}
	})
}

func TestSyncTakesOverFromAnInterruptedRunButNotFromARunningOne(t *testing.T) {
	inBubble(t, 1, func(b *bubble) {
		f := newBatchFixture(b, 1024)
		b.config = func(c *actors.Config) {
			c.Backends = f.backends
			c.OnDemand = true
		}
		f.useSource(b.TempDir(), false)
		f.write(f.from, "f", 20, 1000)
		sys := b.node()
		f.mustSync(f.startSync(sys))
		settle(5 * time.Second)
		f.useSource(b.TempDir(), false)
		f.write(f.from, "f", 20, 1000)
		if _, err := f.startSync(sys); err == nil {
			b.Fatal("a running sync was replaced")
		}
		sys.Abandon()
		sys = b.node()
		f.runAs(sys, syncs.StatusSucceeded)
		f.wantEqualFolders()
		f.wantOneSync(sys)
	})
}

// The node is killed after each write of a takeover in turn.
func TestSyncTakeoverSurvivesCrashAtEveryWrite(t *testing.T) {
	for crashed, n := true, 0; crashed && !t.Failed(); n++ {
		inBubble(t, 1, func(b *bubble) {
			f := newBatchFixture(b, 0)
			f.useSource(b.TempDir(), false)
			f.write(f.from, "f", 2, 10)
			sys := b.node()
			f.runAs(sys, syncs.StatusSucceeded)
			f.useSource(b.TempDir(), false)
			f.write(f.from, "f", 1, 10)
			var writes atomic.Int32
			b.hook = func(c storagetest.Call) storagetest.Fault {
				switch {
				case int(writes.Load()) > n:
					return storagetest.Fault{Delay: time.Hour}
				case isBatchWrite(c) && int(writes.Add(1)) > n:
					return storagetest.Fault{Kind: storage.ErrUnknown, Executed: true}
				}
				return storagetest.Fault{}
			}
			_, _ = f.startSync(sys)
			settle(5 * time.Second)
			crashed = int(writes.Load()) > n
			sys.Abandon()
			b.hook = nil
			sys = b.node()
			f.runAs(sys, syncs.StatusSucceeded)
			f.wantEqualFolders()
			f.wantOneSync(sys)
		})
	}
}
