package syncactor_test

import (
	"fmt"
	"os"
	"sync/atomic"
	"testing"
	"time"

	"godwit/actors/internal/base/entity/entitytest"
	"godwit/internal/faulttest"
	"godwit/internal/speedtest"
	"godwit/storage"
	"godwit/storage/storagetest"
	"godwit/syncs"
	"godwit/syncs/plan"
)

// startRename is like startMove for a move that renames, as mv -r does.
func (f *fixture) startRename() {
	f.startMove(func(s *plan.Spec) {
		s.Template.NoMetadata = false
		s.RemoveSourceDirs = true
		s.EmptyDirs = new(true)
	})
}

func TestRenameSurvivesCrashAtEveryWrite(t *testing.T) {
	speedtest.Slow(t)
	faulttest.Total(t)
	for name, files := range map[string]int64{"new destination": 0, "existing destination": 1} {
		for crashed, n := true, 0; crashed && !t.Failed(); n++ {
			inBubble(t, func(f *fixture) {
				f.put(f.from, tree{"a": "1", "d/b": "2"})
				if files == 0 {
					f.must(os.Remove(f.to))
				}
				var writes atomic.Int32
				f.hook = func(c storagetest.Call) storagetest.Fault {
					if int(writes.Load()) > n || (isWrite(c) && int(writes.Add(1)) > n) {
						return storagetest.Fault{Kind: storage.ErrUnavailable}
					}
					return storagetest.Fault{}
				}
				f.startRename()
				_, _ = f.startSync()
				entitytest.Settle(5 * time.Second)
				crashed = int(writes.Load()) > n
				f.host.Kill()
				f.hook = nil
				f.start()
				if _, err := f.syncs.Get(f.Context(), "s"); err != nil {
					f.mustSync(f.startSync())
				}
				run := f.awaitRun(syncs.StatusSucceeded)
				f.wantMoved(run, files, files)
				if _, err := os.Stat(f.from); err == nil || run.RenamedFolders != 1 || len(f.read(f.to)) != 2 {
					f.Errorf("%s, crash at write %d: the run is %+v, and the destination has %v", name, n, run, f.read(f.to))
				}
			})
		}
	}
}

func TestRenameOfManyFolders(t *testing.T) {
	speedtest.Slow(t)
	inBubble(t, func(f *fixture) {
		const folders = 210 // more than one record holds
		f.must(os.Mkdir(f.to+"/shared", 0o755))
		for i := range folders {
			f.must(os.MkdirAll(fmt.Sprintf("%s/shared/%d", f.from, i), 0o755))
		}
		f.startRename()
		if run := f.runSync(syncs.StatusSucceeded); run.RenamedFolders != folders {
			f.Errorf("%d folders were renamed", run.RenamedFolders)
		}
	})
}
