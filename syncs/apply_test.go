package syncs_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"godwit/syncs"
	"godwit/syncs/plan"
	"godwit/transfer/errcode"
	"godwit/transfer/request"
)

// start creates the sync and requests a run.
func (w *simulation) start(spec plan.Spec) {
	if err := w.apply(syncs.Create{Spec: &spec, Replace: true, Run: true}); err != nil {
		w.t.Fatalf("applying Create: %v, want no error", err)
	}
}

// until lets things happen until a condition holds.
func (w *simulation) until(done func() bool) {
	for steps := 0; !done(); steps++ {
		if !w.step() || steps == 50_000 {
			w.t.Fatalf("the condition never holds: %+v", w.sync.Last())
		}
	}
}

func (w *simulation) wantLast(status syncs.Status) *syncs.Run {
	w.runUntilIdle()
	run := w.record.Last()
	if run.Status != status {
		w.t.Fatalf("the run is %+v, want %s", run, status)
	}
	return run
}

// An owner of another release may have created the task already, from the same recorded salt.
func TestTaskKeepsItsID(t *testing.T) {
	w := newSimulation(t, page{copies: 1})
	spec := settings()
	spec.Notifications = []request.Notification{
		{Channel: "ops", Success: "{id}: {completed} of {total}", TTL: time.Hour},
		{Channel: "ops", Failure: "bad"},
	}
	w.start(spec)
	run := w.wantLast(syncs.StatusSucceeded)
	report := w.tasks[run.TaskID].Text
	if run.TaskID != "sync_wydcpf6534mzcvmr2myxjfl7" || !strings.Contains(report, `"status":"COMPLETED"`) {
		t.Errorf("the task %s is %+v", run.TaskID, w.tasks[run.TaskID])
	}
	delete(w.tasks, run.TaskID)
	if len(w.tasks) != 1 {
		t.Fatalf("the notifications are %+v", w.tasks)
	}
	for _, notice := range w.tasks {
		if notice.Text != "s: 2 of 2" || !notice.Expires.Equal(run.Finished.Add(time.Hour)) {
			t.Errorf("the notification is %+v", notice)
		}
	}
}

func TestHeldRunHasATaskAndItsApprovalAnother(t *testing.T) {
	w := newSimulation(t, page{deletions: maxDeletions + 1})
	w.start(settings())
	w.wantLast(syncs.StatusHeld)
	if err := w.apply(syncs.Approve{Run: 2}); err == nil {
		t.Error("the approval of another run was accepted")
	}
	w.list = func() []page { return []page{{}} }
	w.apply(syncs.Approve{Run: 1})
	run := w.wantLast(syncs.StatusSucceeded)
	if run.Number != 2 || run.Total().Done[plan.Deleted].Files != maxDeletions+1 || len(w.tasks) != 2 {
		t.Errorf("%d tasks after %+v", len(w.tasks), run)
	}
}

func TestBatchesAreLimited(t *testing.T) {
	for name, c := range map[string]struct {
		nodes       int
		rate        int64
		connections int
		want        int
	}{
		"one node":    {nodes: 1, want: 3},
		"three nodes": {nodes: 3, want: 9},
		"rate limit":  {nodes: 3, rate: 1000, want: 1},
		"connections": {nodes: 3, connections: 4, want: 1},
	} {
		t.Run(name, func(t *testing.T) {
			w := newSimulation(t, slices.Repeat([]page{{copies: 1}}, 60)...)
			w.nodes = c.nodes
			spec := settings()
			spec.Template.RateLimit = c.rate
			spec.Template.Connections = c.connections
			w.start(spec)
			most := 0
			for w.step() {
				working := 0
				for _, b := range w.batches {
					if b.status.Result == nil {
						working++
					}
				}
				most = max(most, working)
			}
			if run := w.wantLast(syncs.StatusSucceeded); most != c.want || run.Counts.Done[plan.New].Files != 60 {
				t.Errorf("%d batches at a time, want %d; the counts are %+v", most, c.want, run.Counts)
			}
		})
	}
}

func TestListingIsRetriedFromItsCursor(t *testing.T) {
	w := newSimulation(t, page{}, page{}, page{})
	w.start(settings())
	fail := func() {
		number := w.planner.Plan
		w.planner = nil
		w.apply(syncs.PlanEnded{Plan: number, Err: errcode.Errorf(errcode.Overloaded, "busy")})
	}
	for pages := 1; pages <= 2; pages++ { // progress gives the listing its retries back
		w.until(func() bool { return w.planner != nil && len(w.planner.Run.Table) == pages })
		fail()
		w.until(func() bool { return strings.Contains(w.sync.Last().Reason, "will be retried") })
		w.until(func() bool { return w.planner != nil })
		if w.planner.Run.Cursor.After != w.sync.Last().Table.Last() {
			t.Fatalf("the listing resumes after %q", w.planner.Run.Cursor.After)
		}
	}
	fail()
	if run := w.wantLast(syncs.StatusFailed); run.Err.Code != errcode.Overloaded || w.record.Index.Len() != 2 {
		t.Errorf("the run is %+v, and the index has %d pages", run, w.record.Index.Len())
	}
}

func TestListingOfUnknownHost(t *testing.T) {
	for name, c := range map[string]struct {
		reason   errcode.Reason
		pages    int
		retryFor time.Duration
		ranOnce  bool
		want     syncs.Status
	}{
		"new sync":        {reason: errcode.UnknownHost, want: syncs.StatusFailed},
		"other error":     {want: syncs.StatusSucceeded},
		"after a page":    {reason: errcode.UnknownHost, pages: 1, want: syncs.StatusSucceeded},
		"after a run":     {reason: errcode.UnknownHost, ranOnce: true, want: syncs.StatusSucceeded},
		"with a deadline": {reason: errcode.UnknownHost, retryFor: time.Hour, want: syncs.StatusSucceeded},
	} {
		t.Run(name, func(t *testing.T) {
			w := newSimulation(t, page{}, page{})
			spec := settings()
			spec.Template.RetryFor = c.retryFor
			w.start(spec)
			if c.ranOnce {
				w.wantLast(syncs.StatusSucceeded)
				w.start(spec)
			}
			w.until(func() bool { return w.planner != nil && len(w.planner.Run.Table) == c.pages })
			number := w.planner.Plan
			w.planner = nil
			w.apply(syncs.PlanEnded{Plan: number, Err: &errcode.Error{Code: errcode.StoreUnavailable, Reason: c.reason}})
			w.wantLast(c.want)
		})
	}
}

func TestRunKeepsItsRevisionAfterACrash(t *testing.T) {
	const pinned = "file:///revision/"
	w := newSimulation(t, page{copies: 1})
	w.start(settings())
	w.until(func() bool { return w.call != nil })
	w.call = nil
	w.apply(syncs.SourcePinned{Source: pinned})
	w.until(func() bool { return len(w.batches) > 0 })
	w.crash()
	w.until(func() bool { return w.call != nil })
	if check, ok := w.call.(syncs.CheckMounts); !ok || check.Spec.Template.Source.URL() != pinned {
		t.Errorf("the next owner begins with %+v", w.call)
	}
}

func TestTakeoverRecordsTheIndexBeforeItRemovesThePredecessor(t *testing.T) {
	w := newSimulation(t, page{})
	spec := settings()
	index := plan.Table{{Name: "old", Last: "z", Pages: 1}}
	takeover := &plan.SourceChange{Pending: true, Predecessor: "earlier", Index: index}
	w.apply(syncs.Create{Spec: &spec, Replace: true, Run: true, Takeover: takeover})
	w.until(func() bool { return w.call == syncs.RemovePredecessor{Name: "earlier"} })
	if w.record.Index.Last() != "z" || w.record.SourceChange.Pending || len(w.record.Runs) > 0 {
		t.Errorf("the record has %+v", w.record.State)
	}
	w.wantLast(syncs.StatusSucceeded)
	if w.record.SourceChange != nil {
		t.Errorf("the change is not over: %+v", w.record.SourceChange)
	}
}

func TestTotalsAreKnownWhenThePlanEnds(t *testing.T) {
	w := newSimulation(t, page{copies: 1}, page{copies: 2})
	w.start(settings())
	w.until(func() bool { return w.planner != nil })
	for w.planner != nil {
		w.plan()
	}
	if run := w.sync.Last(); !run.Planned || run.Counts.Pending.Files != 3 {
		t.Errorf("the run is %+v", run)
	}
}

func TestOutdatedRunHasATaskIfItsSuccessorIsDropped(t *testing.T) {
	for name, wrappedUp := range map[string]bool{"during the wrap-up": false, "after the wrap-up": true} {
		t.Run(name, func(t *testing.T) {
			w := newSimulation(t, page{copies: 1})
			w.start(settings())
			w.apply(syncs.Pause{})
			w.apply(syncs.Resume{})
			w.until(func() bool { return w.record.Work.Announce })
			if wrappedUp {
				w.apply(syncs.Pause{})
				w.runUntilIdle()
			}
			w.apply(syncs.Cancel{})
			w.checkShown()
			run := w.wantLast(syncs.StatusSucceeded)
			if _, ok := w.tasks[run.TaskID]; !ok || len(w.tasks) != 1 || run.Number != 1 {
				t.Errorf("run %d names the task %q, and the tasks are %v", run.Number, run.TaskID, w.tasks)
			}
		})
	}
}

func TestListingGetsThePauseThatItsServerAsksFor(t *testing.T) {
	const pause = 30 * time.Second
	w := newSimulation(t, page{}, page{})
	w.start(settings())
	listing := func() bool { return w.planner != nil }
	w.until(listing)
	number := w.planner.Plan
	w.planner = nil
	refused := w.now
	w.apply(syncs.PlanEnded{Plan: number, Err: &errcode.Error{Code: errcode.StoreUnavailable, RetryAfter: pause}})
	w.until(listing)
	if waited := w.now.Sub(refused); waited < pause {
		t.Errorf("the listing resumes after %v", waited)
	}
}

func TestInboxWithAStuckListingReportsASilenceAndWaitsForTheEvent(t *testing.T) {
	w := newSimulation(t, page{copies: 1})
	spec := settings()
	spec.Delete = ""
	spec.RemoveSource = true
	spec.ExpectEvery = time.Hour
	w.start(spec)
	w.until(func() bool { return w.planner != nil && w.call == nil && len(w.pending) == 0 })
	w.now = w.now.Add(time.Hour)
	w.apply(syncs.Tick{})
	var report syncs.ReportSilence
	for _, effect := range w.pending {
		if r, ok := effect.(syncs.ReportSilence); ok {
			report = r
		}
	}
	if report.Event == nil {
		t.Fatalf("the effects of a silence are %+v; want an event", w.pending)
	}
	for w.step() {
		if len(w.batches) > 0 {
			t.Fatal("the run copies while the event is being created; want that it waits")
		}
	}
	w.apply(syncs.SilenceReported{From: report.From, Event: report.Event.ID})
	w.until(func() bool { return w.call != nil })
	if _, ok := w.call.(syncs.CheckEvents); !ok {
		t.Errorf("the run continues with %T; want that it waits for the event", w.call)
	}
}
