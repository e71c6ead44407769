package syncactor_test

import (
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"godwit/actors/internal/base/entity/entitytest"
	"godwit/internal/faulttest"
	"godwit/internal/speedtest"
	"godwit/storage/storagetest"
	"godwit/syncs"
	"godwit/syncs/plan"
	"godwit/transfer/errcode"
)

// tree has the content of files by path.
type tree map[string]string

// startMove starts the node, with the settings of a move that change may adjust.
func (f *fixture) startMove(change func(*plan.Spec)) {
	f.Helper()
	spec := plan.Spec{Name: "s"}
	spec.Template.Source = f.settings.Template.Source
	spec.Template.Destination = f.settings.Template.Destination
	spec.Template.NoMetadata = true // so that the files are copied, although they are on one disk
	spec.RemoveSource = true
	change(&spec)
	spec, invalid := plan.Normalize(spec)
	if invalid != nil {
		f.Fatalf("Normalize of the move: %v", invalid)
	}
	f.settings = spec
	f.start()
}

func (f *fixture) must(err error) {
	f.Helper()
	if err != nil {
		f.Fatal(err)
	}
}

// put writes files, all with the same modification time.
func (f *fixture) put(folder string, files tree) {
	f.Helper()
	for path, text := range files {
		name := filepath.Join(folder, path)
		f.must(os.MkdirAll(filepath.Dir(name), 0o755))
		f.must(os.WriteFile(name, []byte(text), 0o644))
		f.must(os.Chtimes(name, time.Time{}, time.Unix(8e8, 0)))
	}
}

func (f *fixture) read(folder string) tree {
	f.Helper()
	files := tree{}
	f.must(fs.WalkDir(os.DirFS(folder), ".", func(path string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		text, err := os.ReadFile(filepath.Join(folder, path))
		files[path] = string(text)
		return err
	}))
	return files
}

func (f *fixture) want(source, destination tree) {
	f.Helper()
	from := f.read(f.from)
	to := f.read(f.to)
	if !maps.Equal(from, source) || !maps.Equal(to, destination) {
		f.Fatalf("the source has %v and the destination %v, want %v and %v", from, to, source, destination)
	}
}

func (f *fixture) wantMoved(run *syncs.Run, arrived, removed int64) {
	f.Helper()
	if c := run.Counts; c.Arrived != arrived || c.Removed != removed {
		f.Fatalf("%d arrived and %d removed, want %d and %d", c.Arrived, c.Removed, arrived, removed)
	}
}

func TestMoveNeedsEqualContent(t *testing.T) {
	inBubble(t, func(f *fixture) {
		f.put(f.from, tree{"d/new": "1", "equal": "2", "other": "3"})
		f.put(f.to, tree{"equal": "2", "other": "4"})
		f.startMove(func(s *plan.Spec) { s.Compare = plan.CompareSize })
		f.wantMoved(f.runSync(syncs.StatusIncomplete), 2, 2)
		f.want(tree{"other": "3"}, tree{"d/new": "1", "equal": "2", "other": "4"})

		f.must(os.Remove(filepath.Join(f.to, "other")))
		f.wantMoved(f.runSync(syncs.StatusSucceeded), 1, 1)
		idle := f.runSync(syncs.StatusSucceeded)
		index := f.state().Index
		if warnings := syncs.Warnings(&f.settings, idle); len(index)+len(warnings) > 0 {
			f.Errorf("an empty inbox has the index %v and the warnings %q", index, warnings)
		}
	})
}

func TestMoveDoesNotTrustTheIndexOfACopy(t *testing.T) {
	inBubble(t, func(f *fixture) {
		f.put(f.from, tree{"a": "1"})
		f.put(f.to, tree{"a": "2"})
		f.startMove(func(*plan.Spec) {})
		f.settings.RemoveSource = false
		f.runSync(syncs.StatusSucceeded) // adopts the file by its size and time
		f.settings.RemoveSource = true
		f.wantMoved(f.runSync(syncs.StatusIncomplete), 0, 0)
		f.want(tree{"a": "1"}, tree{"a": "2"})
	})
}

func TestReusedNameKeepsEveryFile(t *testing.T) {
	inBubble(t, func(f *fixture) {
		f.startMove(func(s *plan.Spec) {
			s.BackupSuffix = ".{time}"
			s.ArchiveDir = "file://" + f.from + "/done"
		})
		versions := []string{"1", "2", "3"}
		for _, text := range versions { // all within one second
			f.put(f.from, tree{"a": text})
			f.mustSync(f.startSync())
			entitytest.Settle(300 * time.Millisecond)
			f.wantMoved(f.state().Last(), 1, 1)
		}
		for _, folder := range []string{f.to, f.from + "/done"} {
			if got := f.read(folder); !slices.Equal(slices.Sorted(maps.Values(got)), versions) {
				f.Errorf("%s has %v", folder, got)
			}
		}
	})
}

func TestAfterARefusedRemoval(t *testing.T) {
	speedtest.Slow(t)
	take := func(f *fixture) { f.must(os.Remove(f.to + "/d/a")) }
	write := func(text string) func(*fixture) { return func(f *fixture) { f.put(f.from, tree{"d/a": text}) } }
	setAside := func(f *fixture) { f.must(os.Rename(f.from+"/d/a", f.from+"/d/a.godwit-00000000.moving")) }
	for name, c := range map[string]struct {
		outbox              bool
		then                func(*fixture)
		arrived, removed    int64
		source, destination tree
	}{
		"the recipient takes the copy": {true, take, 0, 1, nil, nil},
		"the copy is lost":             {false, take, 1, 1, nil, tree{"d/a": "1"}},
		"the source grows":             {false, write("12"), 1, 1, nil, tree{"d/a": "12"}},
		"the source is replaced":       {false, write("22"), 0, 0, tree{"d/a": "22"}, tree{"d/a": "1"}},
		"the source is set aside":      {false, setAside, 0, 1, nil, tree{"d/a": "1"}},
	} {
		t.Run(name, func(t *testing.T) {
			inBubble(t, func(f *fixture) {
				archive := f.TempDir()
				f.put(archive, tree{"d": "in the way"})
				f.put(f.from, tree{"d/a": "1"})
				f.startMove(func(s *plan.Spec) {
					s.ArchiveDir = "file://" + archive
					s.Every = time.Hour
					s.Outbox = c.outbox
				})
				f.wantMoved(f.runSync(syncs.StatusIncomplete), 1, 0)
				if n := f.state().Last().Counts.UnremovedBytes; n != 1 {
					f.Errorf("%d bytes count as copied", n)
				}
				f.wantMoved(f.runSync(syncs.StatusIncomplete), 0, 0)
				c.then(f)
				f.must(os.Remove(archive + "/d"))
				status := syncs.StatusSucceeded
				if c.source != nil {
					status = syncs.StatusIncomplete
				}
				f.wantMoved(f.runSync(status), c.arrived, c.removed)
				f.want(c.source, c.destination)
			})
		})
	}
}

func TestMoveRemovesFolders(t *testing.T) {
	inBubble(t, func(f *fixture) {
		f.put(f.from, tree{"a/b/c.csv": "1", "d/e": "2"})
		f.must(os.Mkdir(f.from+"/empty", 0o755))
		f.startMove(func(s *plan.Spec) {
			s.RemoveSourceDirs = true
			s.Filter.Include = []string{"*.csv"}
		})
		f.runSync(syncs.StatusSucceeded)
		if left, _ := os.ReadDir(f.from); len(left) != 2 || left[0].Name() != "d" {
			f.Errorf("a move with a filter leaves %v", left)
		}
		f.settings.Filter.Include = nil
		f.runSync(syncs.StatusSucceeded)
		if _, err := os.Stat(f.from); err == nil {
			f.Error("the source is still there")
		}
		f.runSync(syncs.StatusSucceeded) // as after an interruption
	})
}

func TestRequestedRunWaitsOnceForStableFiles(t *testing.T) {
	inBubble(t, func(f *fixture) {
		f.put(f.from, tree{"done": "1", "growing": "1"})
		f.settings.StableFor = new(time.Minute)
		f.start()
		f.mustSync(f.startSync())
		entitytest.Settle(59 * time.Second)
		f.put(f.from, tree{"growing": "12"})
		f.want(f.read(f.from), nil)
		if run := f.awaitRun(syncs.StatusIncomplete); !strings.Contains(run.Reason, "files changed during the run") {
			f.Errorf("the reason is %q", run.Reason)
		}
		f.want(f.read(f.from), tree{"done": "1"})
		f.runSync(syncs.StatusSucceeded)
		f.wantEqualFolders()
	})
}

func TestInboxTakesAFileInTheSecondPollAndIdlesCheaply(t *testing.T) {
	inBubble(t, func(f *fixture) {
		var costly atomic.Int64
		f.hook = func(c storagetest.Call) (none storagetest.Fault) {
			if c.Op != storagetest.OpGet {
				faulttest.Hit(t)
				costly.Add(1)
			}
			return none
		}
		f.put(f.from, tree{"a": "1"})
		f.startMove(func(s *plan.Spec) {
			s.StableFor = new(time.Minute)
			s.Every = time.Minute
		})
		f.mustSync(f.syncs.Create(f.Context(), &f.settings, false, false))
		entitytest.Settle(90 * time.Second)
		f.wantMoved(f.awaitRun(syncs.StatusSucceeded), 0, 0)
		entitytest.Settle(time.Minute)
		f.want(nil, tree{"a": "1"})

		entitytest.Settle(time.Minute)
		f.must(os.RemoveAll(f.to))
		f.must(os.WriteFile(f.to, nil, 0o644)) // a listing of the destination would fail
		costly.Store(0)
		entitytest.Settle(10 * time.Minute)
		if run := f.awaitRun(syncs.StatusSucceeded); run.Number != 13 || costly.Load() > 20 {
			f.Errorf("the 10 polls up to run %d have cost %d writes and listings", run.Number, costly.Load())
		}
	})
}

func TestRunOfNamedFiles(t *testing.T) {
	inBubble(t, func(f *fixture) {
		f.settings.Delete = plan.DeleteOwn
		f.settings.Filter.Exclude = []string{"*.tmp"}
		f.put(f.from, tree{"changed": "1", "gone": "1", "named gone": "1"})
		f.start()
		f.runSync(syncs.StatusSucceeded)
		f.must(os.Remove(f.from + "/gone"))
		f.must(os.Remove(f.from + "/named gone"))
		f.put(f.from, tree{"changed": "22", "z/new": "1", "unnamed": "1", "x.tmp": "1"})
		if _, err := f.syncs.Run(f.Context(), "s", false, "../x"); !errcode.Has(err, errcode.PathEscape) {
			f.Errorf("a path outside the source: %v", err)
		}
		f.mustSync(f.syncs.Pause(f.Context(), "s"))
		f.mustSync(f.syncs.Run(f.Context(), "s", false, "z/new", "x.tmp"))
		f.mustSync(f.syncs.Run(f.Context(), "s", false, "changed", "named gone"))
		f.mustSync(f.syncs.Resume(f.Context(), "s"))
		run := f.awaitRun(syncs.StatusIncomplete)
		if warnings := syncs.Warnings(&f.settings, run); len(warnings) != 1 || !strings.Contains(warnings[0], "x.tmp") {
			f.Errorf("the warnings are %q", warnings)
		}
		done := run.Counts.Done
		if done[plan.New].Files != 1 || done[plan.Changed].Files != 1 || done[plan.Vanished].Files != 1 || done[plan.Unchanged].Files != 0 {
			f.Errorf("the counts are %v", done)
		}
		f.want(f.read(f.from), tree{"changed": "22", "gone": "1", "named gone": "1", "z/new": "1"})
		f.runSync(syncs.StatusSucceeded) // it deletes only what the index still has
		f.want(f.read(f.from), tree{"changed": "22", "unnamed": "1", "z/new": "1"})
	})
}
