package syncs_test

import (
	"math/rand/v2"
	"reflect"
	"testing"
	"time"

	"pgregory.net/rapid"

	_ "godwit/internal/seedtest"
	"godwit/syncs"
	"godwit/syncs/plan"
	"godwit/transfer/place"
)

// randomHistory returns a sync after random requests, faults and crashes.
func randomHistory(t *rapid.T) *simulation {
	w := newSimulation(t)
	// The order of events comes from one seed, because rapid prefers small numbers.
	random := rand.New(rand.NewPCG(rapid.Uint64().Draw(t, "seed"), 0))
	w.choose = random.IntN
	w.nodes = rapid.IntRange(1, 3).Draw(t, "nodes")
	w.sync.OnDemand = rapid.IntRange(0, 3).Draw(t, "kind of node") == 3
	w.list = func() []page {
		pages := make([]page, random.IntN(7))
		for i := range pages {
			pages[i] = page{copies: random.Int64N(3), deletions: random.Int64N(3), folderErr: random.IntN(20) == 0}
		}
		return pages
	}
	w.disturb("create")
	for _, kind := range rapid.SliceOfN(rapid.SampledFrom(disturbances), 10, 60).Draw(t, "history") {
		for range random.IntN(1 << random.IntN(9)) {
			w.step()
			w.checkShown()
			w.checkPaused()
		}
		w.disturb(kind)
	}
	return w
}

var disturbances = []string{
	"crash", "approve", "run", "crash", "resume", "pause", "cancel", "create", "replace", "preview", "wait", "remove",
}

func (w *simulation) disturb(kind string) {
	switch kind {
	case "crash":
		w.crash()
	case "wait":
		w.now = w.now.Add([]time.Duration{3 * time.Second, 25 * time.Hour}[w.choose(2)])
	case "run":
		if w.apply(syncs.RequestRun{}) == nil && w.runs[w.sync.Requested().Number] != nil {
			w.t.Fatalf("the caller gets a run that has listed the source before the request")
		}
	case "approve":
		w.apply(syncs.Approve{})
	case "pause":
		w.apply(syncs.Pause{})
	case "resume":
		w.apply(syncs.Resume{})
	case "cancel":
		w.apply(syncs.Cancel{})
	case "preview":
		w.apply(w.previewRequest())
	case "remove":
		if w.choose(3) == 0 {
			w.apply(syncs.Remove{})
		}
	case "create":
		spec := settings()
		w.apply(syncs.Create{Spec: &spec, Replace: true, Run: true})
	case "replace":
		spec := w.otherSettings()
		w.apply(syncs.Create{Spec: spec, Replace: w.choose(4) > 0, Run: w.choose(2) == 0})
	}
}

func (w *simulation) otherSettings() *plan.Spec {
	spec := settings()
	switch w.choose(5) {
	case 0:
		spec.Filter.Exclude = []string{"*.tmp"}
	case 1:
		spec.Every = 24 * time.Hour
	case 2:
		spec.Template.Source = place.EndAt("file:///other/")
	case 3:
		spec.Perms = true
	case 4:
		spec.Every = 24 * time.Hour
		spec.DryRun = true
	}
	return &spec
}

func (w *simulation) previewRequest() syncs.Event {
	if w.choose(2) == 0 {
		return syncs.RequestRun{DryRun: true}
	}
	spec := w.otherSettings()
	spec.DryRun = true
	spec.Every = 0
	return syncs.Create{Spec: spec, Replace: true, Run: true}
}

// checkShown checks that whoever sees the end of a run finds its task.
func (w *simulation) checkShown() {
	run := w.sync.Shown().Last()
	if run == nil || !run.Status.Ended() || run.TaskID == "" {
		return
	}
	if _, ok := w.tasks[run.TaskID]; !ok {
		w.t.Fatalf("run %d is shown as %s before its task exists", run.Number, run.Status)
	}
}

// checkPaused checks that no batch works for a sync that has come to rest.
func (w *simulation) checkPaused() {
	if idle, _ := w.sync.Idle(); !idle {
		return
	}
	for _, b := range w.batches {
		if b.status.Result == nil && !b.status.Paused {
			w.t.Fatalf("a batch works while its sync is idle")
		}
	}
}

// The simulation checks each effect of the history: see its methods whose names begin with check.
func TestRunsEndAfterAnyHistory(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		w := randomHistory(t)
		w.runUntilIdle()
		w.list = func() []page { return []page{{copies: 1}, {}} }
		w.disturb("create")
		w.runUntilIdle()
		run := w.record.Last()
		if run.Status != syncs.StatusSucceeded || w.record.Queued || len(w.batches) > 0 {
			t.Fatalf("the last run is %+v, and %d batches are left", run, len(w.batches))
		}
		if _, ok := w.tasks[run.TaskID]; !ok {
			t.Fatal("the last run has no task")
		}
		for at, id := range w.ends {
			if _, ok := w.tasks[id]; !ok {
				t.Fatalf("%+v has no task", at)
			}
		}
	})
}

func TestCancelEndsAnyRun(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		w := randomHistory(t)
		w.disturb("pause") // so that the schedule starts no run
		w.disturb("cancel")
		w.disturb("cancel") // the first may have ended only a preview
		w.runUntilIdle()
		if s := &w.sync; s.Active() != nil || s.Queued || s.Previewing() || len(w.batches) > 0 {
			t.Fatalf("%d batches are left; active: %v, queued: %v, previewing: %v",
				len(w.batches), s.Active() != nil, s.Queued, s.Previewing())
		}
	})
}

func TestPreviewChangesNothing(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		w := randomHistory(t)
		if rapid.Bool().Draw(t, "paused") {
			w.disturb("pause")
		}
		w.runUntilIdle()
		if !w.sync.Exists() || w.sync.Draft {
			return
		}
		withoutPreview := func() syncs.Sync {
			s := recorded(&w.sync)
			s.Preview = nil
			s.Sealed.Preview = nil
			s.Updated = time.Time{}
			s.Work.EndedBatches = append([]string{}, s.Work.EndedBatches...)
			return s
		}
		before := withoutPreview()
		tasks := len(w.tasks)
		batches := len(w.batches)
		if err := w.apply(w.previewRequest()); err != nil {
			t.Fatal(err)
		}
		w.execute() // the response follows the write
		for range w.choose(30) {
			w.step()
		}
		if !w.sync.OnDemand && rapid.Bool().Draw(t, "crash") {
			w.crash()
		}
		w.runUntilIdle()
		if run := w.sync.Previewed(); run == nil || !run.Status.Ended() {
			t.Fatalf("the preview is %+v", run)
		}
		now := withoutPreview()
		if !reflect.DeepEqual(before, now) || len(w.tasks) != tasks || len(w.batches) != batches {
			t.Fatalf("the sync was\n%+v\nand is\n%+v", before, now)
		}
	})
}
