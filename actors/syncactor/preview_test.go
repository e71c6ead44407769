package syncactor_test

import (
	"os"
	"path/filepath"
	"reflect"
	"testing"
	"time"

	"godwit/actors/internal/base/entity/entitytest"
	"godwit/internal/speedtest"
	"godwit/syncs"
	"godwit/syncs/plan"
)

// preview makes a dry run with the given settings, and returns it when it has completed.
func (f *fixture) preview(spec plan.Spec) *syncs.Run {
	f.Helper()
	spec.DryRun = true
	return f.awaitPreview(f.mustSync(f.syncs.Create(f.Context(), &spec, true, true)))
}

func (f *fixture) awaitPreview(started *syncs.State) *syncs.Run {
	f.Helper()
	entitytest.Settle(10 * time.Second)
	run := f.mustSync(f.syncs.Get(f.Context(), started.Spec.Name)).Numbered(started.Requested().Number)
	if !run.DryRun || run.Status != syncs.StatusSucceeded {
		f.Fatalf("the dry run is %+v", run)
	}
	return run
}

// reported returns the paths with an outcome in the report of a run.
func (f *fixture) reported(run int64, outcome plan.Outcome) (paths []string) {
	f.Helper()
	for page, err := range f.syncs.Report(f.Context(), "s", run, []plan.Outcome{outcome}) {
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
func (f *fixture) withoutPreview() *syncs.State {
	f.Helper()
	s := f.state()
	s.Preview = nil
	s.Updated = time.Time{}
	return s
}

func TestSyncPreviewLeavesTheSyncAsItIs(t *testing.T) {
	speedtest.Slow(t)
	for name, prepare := range map[string]func(*fixture){
		"paused schedule": func(f *fixture) {
			f.settings.Every = time.Minute
			f.write(f.from, "f", 2, 10)
			f.start()
			f.runSync(syncs.StatusSucceeded)
			f.mustSync(f.syncs.Pause(f.Context(), "s"))
		},
		"paused and queued runs": func(f *fixture) {
			f.duringRun(false)
			f.mustSync(f.startSync())
			f.mustSync(f.syncs.Pause(f.Context(), "s"))
		},
		"interrupted run": func(f *fixture) {
			f.duringRun(true)
			f.host.Kill()
			f.start()
		},
	} {
		t.Run(name, func(t *testing.T) {
			inBubble(t, func(f *fixture) {
				prepare(f)
				entitytest.Settle(2 * time.Minute)
				f.write(f.from, "later", 1, 10)
				before := f.withoutPreview()
				files := f.published()
				other := f.settings
				other.Filter.Include = []string{"later*"}
				other.Every = 0
				if c := f.preview(other).Counts; c.Done[plan.New].Files != 1 {
					f.Errorf("the dry run with other settings has %+v", c)
				}
				f.awaitPreview(f.mustSync(f.syncs.Run(f.Context(), "s", true)))
				if len(f.reported(0, plan.New)) == 0 {
					f.Error("the report of the dry run has no new file")
				}
				entitytest.Settle(5 * time.Minute)
				if after := f.withoutPreview(); !reflect.DeepEqual(before, after) || f.published() != files {
					f.Errorf("%d files and %+v have become\n%d files and %+v", files, before, f.published(), after)
				}
				f.runSync(syncs.StatusSucceeded)
				f.wantEqualFolders()
				f.wantNoTrace()
			})
		})
	}
}

func TestSyncPreviewKeepsDeletionsThatWaitForApproval(t *testing.T) {
	inBubble(t, func(f *fixture) {
		f.write(f.to, "extra", 3, 10)
		f.start()
		held := f.runSync(syncs.StatusHeld).Number
		other := f.settings
		other.Filter.Include = []string{"extra000"}
		f.preview(other)
		dry := f.preview(other).Number
		waiting := f.reported(0, plan.Deleted)
		predicted := f.reported(dry, plan.Deleted)
		if len(waiting) != 3 || len(predicted) != 1 {
			f.Errorf("the report has %q, that of the dry run %q", waiting, predicted)
		}
		if keys, err := f.records.List(f.Context(), "pages/", "", 10); len(keys) != 2 {
			f.Errorf("the pages are %v, %v; want one of the run and one of the last dry run", keys, err)
		}
		f.mustSync(f.syncs.Approve(f.Context(), "s", held))
		f.awaitRun(syncs.StatusSucceeded)
		f.wantEqualFolders()
	})
}

func TestSyncPreviewUsesTheIndex(t *testing.T) {
	inBubble(t, func(f *fixture) {
		f.settings.Delete = ""
		f.write(f.from, "f", 2, 10)
		f.start()
		f.runSync(syncs.StatusSucceeded)
		f.write(f.to, "foreign", 1, 10)
		if err := os.Remove(filepath.Join(f.from, "f000")); err != nil {
			f.Fatal(err)
		}
		other := f.settings
		other.Delete = plan.DeleteOwn
		f.preview(other)
		if paths := f.reported(0, plan.Deleted); len(paths) != 1 || paths[0] != "f000" {
			f.Errorf("the dry run would delete %q", paths)
		}
	})
}

func TestSyncDraftCannotRunAndExpires(t *testing.T) {
	inBubble(t, func(f *fixture) {
		f.write(f.from, "f", 2, 10)
		f.start()
		f.preview(f.settings)
		if _, err := f.syncs.Run(f.Context(), "s", false); err == nil {
			f.Error("a sync that was never created has a run")
		}
		entitytest.Settle(syncs.DraftLifetime + time.Minute)
		for _, prefix := range []string{"shards/", "pages/"} {
			if keys, err := f.records.List(f.Context(), prefix, "", 10); err != nil || len(keys) > 0 {
				f.Errorf("left: %v, %v", keys, err)
			}
		}

		f.preview(f.settings)
		f.mustSync(f.syncs.Create(f.Context(), &f.settings, false, true))
		entitytest.Settle(2 * syncs.DraftLifetime)
		f.awaitRun(syncs.StatusSucceeded)
		f.wantEqualFolders()
	})
}

func TestSyncThatIsStoredAsDryStaysDry(t *testing.T) {
	inBubble(t, func(f *fixture) {
		f.settings.DryRun = true
		f.write(f.from, "f", 2, 10)
		f.start()
		f.mustSync(f.syncs.Create(f.Context(), &f.settings, false, false))
		f.mustSync(f.syncs.Run(f.Context(), "s", false))
		if run := f.awaitRun(syncs.StatusSucceeded); !run.DryRun || f.published() != 0 {
			f.Errorf("%d files after the run %+v", f.published(), run)
		}
	})
}
