package syncactor_test

import (
	"fmt"
	"iter"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"godwit/actors/internal/base/entity/entitytest"
	"godwit/internal/speedtest"
	"godwit/storage/storagetest"
	"godwit/syncs"
	"godwit/syncs/pages"
	"godwit/syncs/plan"
	"godwit/transfer/errcode"
)

func (f *fixture) wantEntries(entries iter.Seq2[[]plan.Entry, error], want string) {
	f.Helper()
	var got []string
	for page, err := range entries {
		if err != nil {
			f.Fatal(err)
		}
		for _, e := range page {
			got = append(got, fmt.Sprint(e.Outcome, " ", e.Path))
		}
	}
	if text := strings.Join(got, ", "); text != want {
		f.Errorf("the report has %q, want %q", text, want)
	}
}

func (f *fixture) wantReport(run int64, want string) {
	f.Helper()
	f.wantEntries(f.syncs.Report(f.Context(), "s", run, nil), want)
}

func (f *fixture) check(err error) {
	f.Helper()
	if err != nil {
		f.Fatal(err)
	}
}

func TestHistoryOutlastsIdleRunsOutagesAndNodes(t *testing.T) {
	speedtest.Slow(t)
	inBubble(t, func(f *fixture) {
		f.settings.KeepRuns = 2
		f.start()
		f.write(f.from, "a", 2, 1)
		f.runSync(syncs.StatusSucceeded)
		f.check(os.Remove(filepath.Join(f.from, "a000")))
		f.runSync(syncs.StatusSucceeded)
		for range syncs.MaxRuns {
			f.runSync(syncs.StatusSucceeded)
		}
		f.check(os.Rename(f.from, f.from+".away"))
		for range 3 {
			f.runSync(syncs.StatusFailed)
		}
		f.check(os.Rename(f.from+".away", f.from))
		f.host.Kill()
		f.start()
		f.wantReport(1, "new a000, new a001")
		f.wantReport(2, "deleted a000")

		for _, prefix := range []string{"b", "c", "d"} {
			f.write(f.from, prefix, 1, 1)
			f.runSync(syncs.StatusSucceeded)
		}
		f.wantReport(17, "new c000")
		if f.state().PastReport(16) != nil {
			f.Error("a third run is kept")
		}
		if keys, err := f.records.List(f.Context(), pages.Root, "", 10); err != nil || len(keys) != 2 {
			f.Errorf("the pages are %v, %v; want one for each run", keys, err)
		}
		f.wantNoTrace()
	})
}

func TestHistoryKeepsOnlyTheChangesOfALargeFolder(t *testing.T) {
	speedtest.Slow(t)
	inBubble(t, func(f *fixture) {
		f.start()
		f.write(f.from, "m", 1100, 1)
		f.runSync(syncs.StatusSucceeded)
		f.write(f.from, "a", 1, 1)
		f.check(os.Remove(filepath.Join(f.from, "m999")))
		f.runSync(syncs.StatusSucceeded)
		f.runSync(syncs.StatusSucceeded)
		f.host.Kill()
		f.start()
		f.runSync(syncs.StatusSucceeded)
		f.wantReport(2, "new a000, deleted m999")
		f.wantEntries(f.syncs.Changes(f.Context(), "s", 2, "a000", nil), "deleted m999")
		if past := f.state().PastReport(2); past.Table.Counts().Entries() != 2 || past.Omitted != 0 {
			f.Errorf("the history has %+v", past)
		}
	})
}

func TestChangesAreListedWhileARunCleansUp(t *testing.T) {
	inBubble(t, func(f *fixture) {
		proceed := make(chan struct{})
		defer close(proceed)
		f.hook = func(c storagetest.Call) (fault storagetest.Fault) {
			if c.Op == storagetest.OpList && strings.HasPrefix(c.Name, pages.Root) {
				fault.Until = proceed
			}
			return fault
		}
		f.start()
		f.write(f.from, "a", 2, 1)
		f.mustSync(f.startSync())
		entitytest.Settle(5 * time.Second)
		if run := f.state().Last(); run.Status != syncs.StatusRunning || f.published() != 2 {
			f.Fatalf("the run is %+v, want it to be running with both files copied", run)
		}
		f.wantEntries(f.syncs.Changes(f.Context(), "s", 1, "", nil), "new a000, new a001")
	})
}

func TestConcurrentUpdatesAreBothKept(t *testing.T) {
	inBubble(t, func(f *fixture) {
		f.settings.Every = time.Hour
		f.start()
		next := f.mustSync(f.startSync()).NextRun
		entitytest.Settle(time.Minute)
		state := f.mustSync(f.syncs.Update(f.Context(), "s", func(spec *plan.Spec) (*plan.Spec, error) {
			if !spec.Perms {
				f.mustSync(f.syncs.Update(f.Context(), "s", func(spec *plan.Spec) (*plan.Spec, error) {
					spec.Perms = true
					return spec, nil
				}))
			}
			spec.KeepRuns = 5
			return spec, nil
		}))
		if !state.Spec.Perms || state.Spec.KeepRuns != 5 || !state.NextRun.Equal(next) {
			f.Errorf("the sync is %+v; want both changes, and the next run at %v", state, next)
		}
	})
}

func TestRetryOfFailedFilesIsBoundToItsPreview(t *testing.T) {
	inBubble(t, func(f *fixture) {
		f.settings.Delete = ""
		f.start()
		f.write(f.from, "a", 3, 1)
		f.check(os.MkdirAll(filepath.Join(f.to, "a001"), 0o755))
		f.check(os.MkdirAll(filepath.Join(f.to, "a002"), 0o755))
		f.write(f.to, "a001/in", 1, 1)
		f.write(f.to, "a002/in", 1, 1)
		f.runSync(syncs.StatusIncomplete)
		f.check(os.RemoveAll(filepath.Join(f.to, "a001")))
		f.check(os.RemoveAll(filepath.Join(f.to, "a002")))
		f.write(f.from, "later", 1, 1)

		f.mustSync(f.syncs.RunFailed(f.Context(), "s", true, nil))
		entitytest.Settle(time.Minute)
		f.wantReport(2, "new a001, new a002")
		f.check(os.WriteFile(filepath.Join(f.to, "a002"), []byte("not previewed"), 0o644))
		f.mustSync(f.syncs.RunFailed(f.Context(), "s", false, &syncs.PreviewID{Sync: "s", Run: 2}))
		f.awaitRun(syncs.StatusIncomplete)
		f.wantReport(3, "new a001, failed a002")

		f.mustSync(f.syncs.RunFailed(f.Context(), "s", false, nil))
		f.awaitRun(syncs.StatusSucceeded)
		if _, err := f.syncs.RunFailed(f.Context(), "s", false, nil); !errcode.Has(err, errcode.State) {
			f.Errorf("a retry without failed files returns %v", err)
		}
	})
}
