package batch

import (
	"slices"
	"testing"
	"time"

	"godwit/syncs/plan"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
	"godwit/transfer/request"
	"godwit/transfer/syncid"
)

// copyingBatch returns a batch with two retries that has begun to copy files.
func copyingBatch(t *testing.T, files int) *simulation {
	spec := plan.Spec{Template: request.Spec{Retries: 2}}
	w := newSimulation(t, spec, false, slices.Repeat([]plan.Action{plan.Copy}, files)...)
	w.apply(Create{w.request})
	w.endWrite()
	w.endStep(nil)
	w.grant()
	return w
}

func TestSmallFileCausesNoEffect(t *testing.T) {
	w := copyingBatch(t, 2)
	index, e := w.takeSmall(0)
	done := SmallDone{Index: index, Entry: w.decide(e, plan.New)}
	if _, effects, _ := Apply(w.state, done, Context{Now: w.now.Add(time.Hour)}); len(effects) > 0 {
		t.Errorf("effects %v", effects)
	}
}

func TestLeavingBatchRecordsItsProgressFirst(t *testing.T) {
	w := copyingBatch(t, 2)
	w.finishSmall(0, plan.New)
	state, effects, _ := Apply(w.state, Leaving{}, Context{Now: w.now})
	if want := []Effect{StopSmall{}}; !slices.Equal(effects, want) {
		t.Errorf("got %#v while files are copied, want %#v", effects, want)
	}
	_, effects, _ = Apply(state, SmallEnded{Stopped: true}, Context{Now: w.now})
	if want := []Effect{ReleaseSlot{}, Persist{}, Release{}}; !slices.Equal(effects, want) {
		t.Errorf("got %#v afterwards, want %#v", effects, want)
	}
}

func TestBatchStaysIfAnInterruptionCouldCostAFile(t *testing.T) {
	for _, tc := range []struct {
		source        string
		removes, want bool
	}{
		{"s3://bucket/", false, true},
		{"webdav://host.test/", false, true},
		{"s3://bucket/", true, false},
		{"sftp://host.test/", false, false},
		{"ftp://host.test/", false, false},
	} {
		spec := &plan.Spec{Template: request.Spec{Source: place.EndAt(tc.source)}}
		spec.RemoveSource = tc.removes
		state := State{Record: Record{Spec: spec}}
		if got := state.movable(); got != tc.want {
			t.Errorf("%+v: got %v", tc, got)
		}
	}
}

func TestProgressIsRecordedEveryTenSeconds(t *testing.T) {
	for seconds, want := range map[int]int{9: 3, 10: 4, 29: 5} {
		w := copyingBatch(t, 40)
		for range seconds {
			w.finishSmall(0, plan.New)
			w.tick(time.Second, "")
			if w.writing != nil {
				w.endWrite()
			}
		}
		w.drain()
		w.wantGone()
		if w.writes != want {
			t.Errorf("%d writes for %d s of work, want %d", w.writes, seconds, want)
		}
	}
}

func TestFeedRepeatsFewFiles(t *testing.T) {
	w := copyingBatch(t, 2)
	w.state.Spec.Outbox = true
	w.finishSmall(0, plan.New)
	w.tick(2*time.Second, "")
	if w.writing == nil || w.state.movable() {
		t.Errorf("2 s after a file, a feed records it: %t, and may be interrupted: %t; want only the first", w.writing != nil, w.state.movable())
	}
}

func TestProblemsOfTheRun(t *testing.T) {
	const limit = 20
	for code, want := range map[errcode.Code]int{
		errcode.Login:            1,
		errcode.StatusRetry:      3,
		errcode.Offline:          3,
		errcode.StoreFull:        3,
		errcode.StoreUnavailable: 3,
	} {
		w := copyingBatch(t, 1)
		attempts := 1
		for ; attempts < limit; attempts++ {
			w.endSmall(errcode.Errorf(code, "trouble"))
			if w.slot == "" {
				break
			}
			w.grant()
		}
		if attempts != want {
			t.Errorf("%s: %d attempts, want %d", code, attempts, want)
		}
	}
}

func TestStatusNamesAFileThatIsBeingCopied(t *testing.T) {
	w := copyingBatch(t, 2)
	want := func(index int) {
		t.Helper()
		if got := w.state.Status(0, 0).Current; got != w.state.entries[index].Path {
			t.Errorf("the current file is %q, want entry %d", got, index)
		}
	}
	want(0)
	w.findLarge(0)
	want(1)
	w.apply(LargeProgress{Index: 0, Done: 1})
	want(0)
}

func TestRestrictionFreesTheSlot(t *testing.T) {
	w := copyingBatch(t, 2)
	w.tick(time.Second, "the link is closed")
	w.drain()
	if status := w.state.Status(0, 0); w.slot != "" || status.Counts.Pending.Files != 2 || status.Reason != "the link is closed" {
		t.Errorf("slot %q, status %+v", w.slot, status)
	}
}

func TestBatchWithoutSyncDeletesItself(t *testing.T) {
	w := copyingBatch(t, 1)
	w.findLarge(0)
	w.tick(orphanAfter-time.Second, "")
	w.endWrite()
	if w.ask {
		t.Fatal("the batch asks its sync too early")
	}
	w.tick(time.Second, "")
	if !w.ask {
		t.Fatal("the batch does not ask its sync")
	}
	w.apply(SyncAnswered{Err: &errcode.Error{Code: errcode.SyncNotFound}})
	if err := w.apply(Poll{}); err == nil || err.Code != errcode.Overloaded {
		t.Errorf("during the deletion: %v", err)
	}
	w.drain()
	if err := w.apply(Poll{}); err == nil || err.Code != NotFound || w.stored != nil {
		t.Errorf("after the deletion: %v, record %v", err, w.stored)
	}
}

func TestRecordedTransferOverridesThePlannedVariant(t *testing.T) {
	for _, recorded := range []bool{false, true} {
		w := copyingBatch(t, 1)
		index, e := w.takeSmall(0)
		e.Variant = 3
		want := syncid.Variant(w.state.Spec.Name, e.Path, e.Variant)
		if recorded {
			want = syncid.Of(w.state.Spec.Name, e.Path)
			w.state.Transfers = []string{want}
		}
		state, _, _ := Apply(w.state, LargeFound{Index: index, Entry: e}, Context{Now: w.now})
		if got := state.large[index].transfer; got != want || !slices.Equal(state.Transfers, []string{want}) {
			t.Errorf("the batch runs %s and has recorded %v, want %s", got, state.Transfers, want)
		}
	}
}
