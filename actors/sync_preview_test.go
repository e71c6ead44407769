package actors_test

import (
	"os"
	"path/filepath"
	"reflect"
	"testing"
	"time"

	"godwit/actors"
	"godwit/transfer/syncs"
)

// preview makes a dry run with the given settings, and returns it when it has completed.
func (f *batchFixture) preview(sys *actors.System, spec syncs.Spec) *syncs.Run {
	f.Helper()
	spec.DryRun = true
	return f.awaitPreview(sys, f.mustSync(sys.Syncs().Create(f.Context(), &spec, true, true)))
}

func (f *batchFixture) awaitPreview(sys *actors.System, started *syncs.State) *syncs.Run {
	f.Helper()
	settle(10 * time.Second)
	run := f.mustSync(sys.Syncs().Get(f.Context(), started.Spec.Name)).Numbered(started.Requested().Number)
	if !run.DryRun || run.Status != syncs.StatusSucceeded {
		f.Fatalf("the dry run is %+v", run)
	}
	return run
}

// reported returns the paths with an outcome in the report of a run.
func (f *batchFixture) reported(sys *actors.System, run int64, outcome syncs.Outcome) (paths []string) {
	f.Helper()
	for page, err := range sys.Syncs().Report(f.Context(), "s", run, []syncs.Outcome{outcome}) {
		if err != nil {
			f.Fatal(err)
		}
		for _, e := range page {
			paths = append(paths, e.Path)
		}
	}
	return paths
}

// withoutPreview returns the parts of the state that a dry run must not change.
func (f *batchFixture) withoutPreview(sys *actors.System) *syncs.State {
	f.Helper()
	s := f.state(sys)
	s.Preview = nil
	s.Updated = time.Time{}
	return s
}

func TestSyncPreviewLeavesTheSyncAsItIs(t *testing.T) {
	for name, prepare := range map[string]func(*bubble) (*batchFixture, *actors.System){
		"paused schedule": func(b *bubble) (*batchFixture, *actors.System) {
			f := newBatchFixture(b, 0)
			f.settings.Every = time.Minute
			f.write(f.from, "f", 2, 10)
			sys := b.node()
			f.runSync(sys, syncs.StatusSucceeded)
			f.mustSync(sys.Syncs().Pause(b.Context(), "s"))
			return f, sys
		},
		"paused and queued runs": func(b *bubble) (*batchFixture, *actors.System) {
			f, sys := duringRun(b, false)
			f.mustSync(f.startSync(sys))
			f.mustSync(sys.Syncs().Pause(b.Context(), "s"))
			return f, sys
		},
		"interrupted run": func(b *bubble) (*batchFixture, *actors.System) {
			f, sys := duringRun(b, true)
			sys.Abandon()
			return f, b.node()
		},
	} {
		t.Run(name, func(t *testing.T) {
			inBubble(t, 1, func(b *bubble) {
				f, sys := prepare(b)
				settle(2 * time.Minute)
				f.write(f.from, "later", 1, 10)
				before, files := f.withoutPreview(sys), f.published()
				other := f.settings
				other.Filter.Include = []string{"later*"}
				other.Every = 0
				if c := f.preview(sys, other).Counts; c.Done[syncs.New].Files != 1 {
					b.Errorf("the dry run with other settings has %+v", c)
				}
				f.awaitPreview(sys, f.mustSync(sys.Syncs().Run(b.Context(), "s", true)))
				if len(f.reported(sys, 0, syncs.New)) == 0 {
					b.Error("the report of the dry run has no new file")
				}
				settle(5 * time.Minute)
				if after := f.withoutPreview(sys); !reflect.DeepEqual(before, after) || f.published() != files {
					b.Errorf("%d files and %+v have become\n%d files and %+v", files, before, f.published(), after)
				}
				f.runSync(sys, syncs.StatusSucceeded)
				f.wantEqualFolders()
				f.wantNoTrace(sys)
			})
		})
	}
}

func TestSyncPreviewKeepsDeletionsThatWaitForApproval(t *testing.T) {
	inBubble(t, 1, func(b *bubble) {
		f := newBatchFixture(b, 0)
		f.write(f.to, "extra", 3, 10)
		sys := b.node()
		held := f.runSync(sys, syncs.StatusHeld).Number
		other := f.settings
		other.Filter.Include = []string{"extra000"}
		f.preview(sys, other)
		dry := f.preview(sys, other).Number
		if waiting, predicted := f.reported(sys, 0, syncs.Deleted), f.reported(sys, dry, syncs.Deleted); len(waiting) != 3 || len(predicted) != 1 {
			b.Errorf("the report has %q, that of the dry run %q", waiting, predicted)
		}
		if keys, err := f.records.List(b.Context(), "pages/", "", 10); len(keys) != 2 {
			b.Errorf("the pages are %v, %v; want one of the run and one of the last dry run", keys, err)
		}
		f.mustSync(sys.Syncs().Approve(b.Context(), "s", held))
		f.awaitRun(sys, syncs.StatusSucceeded)
		f.wantEqualFolders()
	})
}

func TestSyncPreviewUsesTheIndex(t *testing.T) {
	inBubble(t, 1, func(b *bubble) {
		f := newBatchFixture(b, 0)
		f.settings.Delete = ""
		f.write(f.from, "f", 2, 10)
		f.write(f.to, "foreign", 1, 10)
		sys := b.node()
		f.runSync(sys, syncs.StatusSucceeded)
		if err := os.Remove(filepath.Join(f.from, "f000")); err != nil {
			b.Fatal(err)
		}
		other := f.settings
		other.Delete = syncs.DeleteOwn
		f.preview(sys, other)
		if paths := f.reported(sys, 0, syncs.Deleted); len(paths) != 1 || paths[0] != "f000" {
			b.Errorf("the dry run would delete %q", paths)
		}
	})
}

func TestSyncDraftCannotRunAndExpires(t *testing.T) {
	inBubble(t, 1, func(b *bubble) {
		f := newBatchFixture(b, 0)
		f.write(f.from, "f", 2, 10)
		sys := b.node()
		f.preview(sys, f.settings)
		if _, err := sys.Syncs().Run(b.Context(), "s", false); err == nil {
			b.Error("a sync that was never created has a run")
		}
		settle(syncs.DraftLifetime + time.Minute)
		for _, prefix := range []string{"shards/", "pages/"} {
			if keys, err := f.records.List(b.Context(), prefix, "", 10); err != nil || len(keys) > 0 {
				b.Errorf("left: %v, %v", keys, err)
			}
		}

		f.preview(sys, f.settings)
		f.mustSync(sys.Syncs().Create(b.Context(), &f.settings, false, true))
		settle(2 * syncs.DraftLifetime)
		f.awaitRun(sys, syncs.StatusSucceeded)
		f.wantEqualFolders()
	})
}

func TestSyncThatIsStoredAsDryStaysDry(t *testing.T) {
	inBubble(t, 1, func(b *bubble) {
		f := newBatchFixture(b, 0)
		f.settings.DryRun = true
		f.write(f.from, "f", 2, 10)
		sys := b.node()
		f.mustSync(sys.Syncs().Create(b.Context(), &f.settings, false, false))
		f.mustSync(sys.Syncs().Run(b.Context(), "s", false))
		if run := f.awaitRun(sys, syncs.StatusSucceeded); !run.DryRun || f.published() != 0 {
			b.Errorf("%d files after the run %+v", f.published(), run)
		}
	})
}
