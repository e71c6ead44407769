package syncactor_test

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"godwit/actors/internal/base/entity/entitytest"
	"godwit/internal/speedtest"
	"godwit/syncs"
	"godwit/syncs/plan"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
)

func TestSyncHoldsDeletionsUntilApproved(t *testing.T) {
	inBubble(t, func(f *fixture) {
		f.write(f.to, "extra", 3, 10)
		f.start()
		f.runSync(syncs.StatusHeld)
		if names, _ := os.ReadDir(f.to); len(names) != 3 {
			f.Fatalf("the destination has %v before the approval", names)
		}
		entitytest.Settle(time.Minute)
		f.host.Kill()
		f.start()
		f.write(f.from, "since the run", 1, 10)
		f.mustSync(f.syncs.Approve(f.Context(), "s", 0))
		f.awaitRun(syncs.StatusSucceeded)
		if run := f.state().Numbered(1); run.Counts.Done[plan.Deleted].Files != 3 {
			f.Errorf("counts %+v", run.Counts)
		}
		f.wantEqualFolders()
	})
}

// An approval applies to one run only, because a later run may delete files that the user has not
// reviewed.
func TestSyncDoesNotApproveDeletionsOfAnotherRun(t *testing.T) {
	inBubble(t, func(f *fixture) {
		f.write(f.to, "extra", 3, 10)
		f.start()
		reviewed := f.runSync(syncs.StatusHeld).Number
		f.write(f.to, "more", 2, 10)
		last := f.runSync(syncs.StatusHeld).Number
		_, err := f.syncs.Approve(f.Context(), "s", reviewed)
		entitytest.Settle(time.Minute)
		if names, _ := os.ReadDir(f.to); err == nil || len(names) != 5 {
			f.Errorf("the destination has %v; approval: %v", names, err)
		}
		f.mustSync(f.syncs.Approve(f.Context(), "s", last))
		f.awaitRun(syncs.StatusSucceeded)
		f.wantEqualFolders()
	})
}

// An approval of deletions is valid only for the settings that its run had.
func TestSyncDoesNotApproveDeletionsOfOtherSettings(t *testing.T) {
	inBubble(t, func(f *fixture) {
		f.write(f.to, "extra", 3, 10)
		f.start()
		f.runSync(syncs.StatusHeld)
		f.settings.Filter.Exclude = []string{"extra*"}
		f.mustSync(f.syncs.Create(f.Context(), &f.settings, true, false))
		_, err := f.syncs.Approve(f.Context(), "s", 0)
		entitytest.Settle(time.Minute)
		if names, _ := os.ReadDir(f.to); err == nil || len(names) != 3 {
			f.Errorf("the destination has %v; approval: %v", names, err)
		}
	})
}

func TestSyncWithMissingSourceDeletesNothing(t *testing.T) {
	inBubble(t, func(f *fixture) {
		f.settings.MaxDelete.Off = true
		f.write(f.from, "f", 3, 10)
		f.start()
		f.runSync(syncs.StatusSucceeded)
		if err := os.RemoveAll(f.from); err != nil {
			f.Fatal(err)
		}
		if run := f.runSync(syncs.StatusFailed); run.Err == nil || run.Err.Code != errcode.SourceMissing {
			f.Errorf("error %v", run.Err)
		}
		names, _ := os.ReadDir(f.to)
		if index := f.mustSync(f.syncs.Get(f.Context(), "s")).Index; len(names) != 3 || index.Last() != "f002" {
			f.Errorf("the destination has %v, the index %+v", names, index)
		}
	})
}

func TestSyncDryRunChangesNothing(t *testing.T) {
	inBubble(t, func(f *fixture) {
		f.settings.DryRun = true
		f.write(f.from, "f", 2, 10)
		f.write(f.from, "same-size", 1, 10)
		f.write(f.to, "extra", 1, 10)
		old := filepath.Join(f.to, "same-size000")
		if os.WriteFile(old, []byte("0123456789"), 0o644) != nil || os.Chtimes(old, time.Unix(1, 0), time.Unix(1, 0)) != nil {
			f.Fatal("cannot write", old)
		}
		f.start()
		if c := f.preview(f.settings).Counts; c.Done[plan.New].Files != 2 || c.Done[plan.Changed].Files != 1 || c.Done[plan.Deleted].Files != 1 {
			f.Errorf("counts %+v", c)
		}
		names, _ := os.ReadDir(f.to)
		if state := f.mustSync(f.syncs.Get(f.Context(), "s")); len(names) != 2 || len(state.Index) > 0 || !state.LastSuccess.IsZero() {
			f.Errorf("the destination has %v, the sync is %+v", names, state)
		}
	})
}

func TestSyncPausesAndKeepsWhatACanceledRunCopied(t *testing.T) {
	speedtest.Slow(t)
	inBubble(t, func(f *fixture) {
		f.settings.Template.RateLimit = 1024
		f.connections = 1
		f.write(f.from, "f", 60, 1000)
		f.start()
		f.mustSync(f.startSync())
		entitytest.Settle(20 * time.Second)
		f.mustSync(f.syncs.Pause(f.Context(), "s"))
		entitytest.Settle(5 * time.Second)
		before := f.published()
		entitytest.Settle(5 * time.Minute)
		if before == 0 || before == 60 || f.published() != before {
			f.Fatalf("%d files at the pause, %d later", before, f.published())
		}
		f.mustSync(f.syncs.Cancel(f.Context(), "s"))
		copied := f.awaitRun(syncs.StatusCanceled).Counts.Done[plan.New].Files
		if c := f.runSync(syncs.StatusSucceeded).Counts; copied == 0 || c.Done[plan.Unchanged].Files != copied {
			f.Errorf("the canceled run copied %d files; the next has %+v", copied, c)
		}
		f.wantEqualFolders()
		f.wantNoTrace()
	})
}

func TestSyncScheduleQueuesOneRunAndDropsOthers(t *testing.T) {
	inBubble(t, func(f *fixture) {
		f.settings.Template.RateLimit = 1024
		f.settings.Every = time.Minute
		f.write(f.from, "f", 1, 210<<10)
		f.start()
		f.mustSync(f.startSync())
		entitytest.Settle(190 * time.Second)
		if s := f.mustSync(f.syncs.Get(f.Context(), "s")); len(s.Runs) != 1 || !s.Queued || s.Dropped != 2 {
			f.Errorf("%d runs, queued %v, dropped %d; want 1, true, 2", len(s.Runs), s.Queued, s.Dropped)
		}
		f.write(f.from, "f", 1, 10)
		entitytest.Settle(5 * time.Minute)
		if s := f.mustSync(f.syncs.Get(f.Context(), "s")); len(s.Runs) < 5 || time.Since(s.LastSuccess) > 61*time.Second {
			f.Errorf("%d runs, the last success at %v", len(s.Runs), s.LastSuccess)
		}
	})
}

func TestSyncRefusesSecondSyncThatDeletes(t *testing.T) {
	inBubble(t, func(f *fixture) {
		f.start()
		f.mustSync(f.syncs.Create(f.Context(), &f.settings, false, false))
		other := f.settings
		other.Name = "other"
		other.Template.Destination.Place = place.Of(other.Template.Destination.URL() + "below/")
		if _, err := f.syncs.Create(f.Context(), &other, false, false); err == nil {
			f.Error("a second sync that deletes was created")
		}
		other.Delete = ""
		f.mustSync(f.syncs.Create(f.Context(), &other, false, false))
	})
}

func TestSyncDryRunLeavesAnActiveRunAlone(t *testing.T) {
	inBubble(t, func(f *fixture) {
		f.settings.Template.RateLimit = 1024
		f.write(f.from, "f", 10, 1000)
		f.start()
		f.mustSync(f.startSync())
		entitytest.Settle(2 * time.Second)
		f.settings.DryRun = true
		if _, err := f.startSync(); err == nil {
			f.Error("the dry run was not refused")
		}
		f.awaitRun(syncs.StatusSucceeded)
		f.wantEqualFolders()
	})
}

// An earlier version has stored patterns that a new sync cannot have.
func TestSyncWithARefusedPatternFailsAndDeletesNothing(t *testing.T) {
	inBubble(t, func(f *fixture) {
		f.write(f.to, "extra", 3, 10)
		f.settings.Filter.Exclude = []string{"P extra*"}
		f.start()
		run := f.runSync(syncs.StatusFailed)
		names, _ := os.ReadDir(f.to)
		if len(names) != 3 || run.Err == nil || run.Err.Code != errcode.Filter {
			f.Errorf("the destination has %v; error: %v", names, run.Err)
		}
	})
}
