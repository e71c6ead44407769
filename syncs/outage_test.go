package syncs_test

import (
	"slices"
	"testing"
	"time"

	"godwit/syncs"
	"godwit/syncs/plan"
	"godwit/transfer/errcode"
)

const retryFor = 2 * time.Hour

var errAway = errcode.Errorf(errcode.DestUnmounted, "the disk is not mounted")

// startLongRetryRun returns a simulation whose first run has been requested.
func startLongRetryRun(t *testing.T) *simulation {
	w := newSimulation(t, page{copies: 1})
	spec := settings()
	spec.Template.RetryFor = retryFor
	w.apply(syncs.Create{Spec: &spec, Run: true})
	return w
}

// pass lets everything happen that is due within some time.
func (w *simulation) pass(d time.Duration) {
	for end := w.now.Add(d); w.now.Before(end); {
		switch {
		case w.step():
		case !w.wake.IsZero() && w.wake.Before(end):
			w.tick()
		default:
			w.now = end
		}
	}
}

func (w *simulation) wantFirstRun(when string, status syncs.Status, attention errcode.Code, events int) {
	if run := w.sync.Shown().Numbered(1); run.Status != status || w.attention() != attention || len(w.tasks) != events {
		w.t.Fatalf("%s: %s with the attention %q and %d events, want %s, %q and %d",
			when, run.Status, w.attention(), len(w.tasks), status, attention, events)
	}
}

func TestLongRetryRun(t *testing.T) {
	for name, fault := range map[string]func(*simulation) **errcode.Error{
		"listing": func(w *simulation) **errcode.Error { return &w.listingErr },
		"batch":   func(w *simulation) **errcode.Error { return &w.batchErr },
		"file":    func(w *simulation) **errcode.Error { return &w.fileErr },
	} {
		begin := func(t *testing.T) *simulation {
			w := startLongRetryRun(t)
			*fault(w) = errAway
			w.pass(90 * time.Minute)
			w.wantFirstRun("in the outage", syncs.StatusRunning, errAway.Code, 0)
			return w
		}
		t.Run(name+" continues", func(t *testing.T) {
			w := begin(t)
			*fault(w) = nil
			w.pass(10 * time.Minute)
			w.wantFirstRun("after the return", syncs.StatusSucceeded, "", 1)
		})
		t.Run(name+" keeps its deadline in a restart", func(t *testing.T) {
			w := begin(t)
			w.crash()
			w.pass(25 * time.Minute)
			w.wantFirstRun("before the deadline", syncs.StatusRunning, errAway.Code, 0)
			w.pass(10 * time.Minute)
			if name == "file" {
				w.wantFirstRun("after the deadline", syncs.StatusIncomplete, errcode.SyncIncomplete, 1)
			} else {
				w.wantFirstRun("after the deadline", syncs.StatusFailed, errAway.Code, 1)
			}
		})
		t.Run(name+" tries at once for a command without patience", func(t *testing.T) {
			w := begin(t)
			spec := settings()
			w.apply(syncs.Create{Spec: &spec, Run: true, Replace: true})
			w.pass(time.Minute)
			w.wantFirstRun("after the command", syncs.StatusRunning, errAway.Code, 0)
			*fault(w) = nil
			w.apply(syncs.Resume{})
			w.pass(5 * time.Second)
			w.wantFirstRun("after resuming", syncs.StatusSucceeded, "", 2)
		})
		t.Run(name+" is canceled", func(t *testing.T) {
			w := begin(t)
			w.apply(syncs.Cancel{})
			w.pass(time.Second)
			w.wantFirstRun("after canceling", syncs.StatusCanceled, "", 1)
		})
	}
}

func TestAttemptsThatPlanNothingAreOneRun(t *testing.T) {
	w := startLongRetryRun(t)
	w.listingErr = errAway
	w.pass(time.Hour)
	if n := w.record.Last().Number; n != 1 || w.sync.GivesUpAt(w.sync.Shown().Last()).IsZero() {
		t.Errorf("run %d has the reason %q", n, w.sync.Shown().Last().Reason)
	}
}

func TestLongRetryDoesNotWaitForPermanentFailures(t *testing.T) {
	w := startLongRetryRun(t)
	w.fileErr = errcode.Errorf(errcode.StoreDenied, "permission denied")
	w.pass(time.Minute)
	w.wantFirstRun("a file", syncs.StatusIncomplete, errcode.SyncIncomplete, 1)

	w = newSimulation(t, page{copies: 1})
	spec := between("http://host/from/", "file:///to/")
	spec.Template.RetryFor = retryFor
	w.fileErr = errcode.Errorf(errcode.ListFailed, "the page is not an index")
	w.apply(syncs.Create{Spec: &spec, Run: true})
	w.pass(time.Minute)
	w.wantFirstRun("a subfolder", syncs.StatusIncomplete, errcode.SyncIncomplete, 0)

	w = startLongRetryRun(t)
	w.listingErr = errcode.Errorf(errcode.Login, "wrong password")
	w.pass(time.Minute)
	w.wantFirstRun("a login", syncs.StatusFailed, errcode.Login, 1)
}

func TestProgressRenewsRetryFor(t *testing.T) {
	w := startLongRetryRun(t)
	w.listingErr = errAway
	w.pass(90 * time.Minute)
	w.listingErr = nil
	w.list = func() []page { return []page{{copies: 1, deletions: 1}} }
	w.runs = map[int64]*runFacts{}
	w.apply(syncs.Resume{})
	w.until(func() bool { return w.sync.Last().Step == plan.StepDelete })
	w.batchErr = errAway
	w.pass(90 * time.Minute)
	w.wantFirstRun("in the second outage", syncs.StatusRunning, errAway.Code, 0)
}

func TestRetryForIsRenewedAfterAStop(t *testing.T) {
	for name, c := range map[string]struct {
		stop    syncs.Event
		lasts   time.Duration
		renewed bool
	}{
		"a pause":              {syncs.Pause{}, time.Minute, true},
		"a short interruption": {syncs.Interrupt{}, time.Minute, false},
		"a long interruption":  {syncs.Interrupt{}, 24 * time.Hour, true},
	} {
		w := startLongRetryRun(t)
		w.listingErr = errAway
		w.pass(90 * time.Minute)
		since := w.sync.Outage.Since
		w.apply(c.stop)
		w.pass(c.lasts)
		w.apply(syncs.Resume{})
		w.pass(time.Minute)
		w.wantFirstRun("after "+name, syncs.StatusRunning, errAway.Code, 0)
		if renewed := w.sync.Outage.Since.After(since); renewed != c.renewed {
			t.Errorf("after %s, the patience is renewed: %t", name, renewed)
		}
	}
}

func TestPreviewDoesNotEndARepeatedRun(t *testing.T) {
	w := startLongRetryRun(t)
	w.fileErr = errAway
	w.pass(90 * time.Minute)
	state := *w.sync.Shown()
	state.StartPreview(&state.Spec, nil, w.now)
	state.Preview.Run.Status = syncs.StatusSucceeded
	if run := state.Numbered(1); run.Status != syncs.StatusRunning {
		t.Errorf("the follower of the first run sees run %d, which is %s", run.Number, run.Status)
	}
}

func TestRepeatedCommandKeepsRetryForAndTheDisks(t *testing.T) {
	w := newSimulation(t, page{copies: 1})
	first := settings()
	first.Template.RetryFor = retryFor
	first.Template.SourceMount = "/from"
	first.Template.DestinationMount = "/to"
	w.listingErr = errAway
	w.apply(syncs.Create{Spec: &first, Run: true})
	w.pass(time.Hour)
	repeated := settings()
	repeated.Template.RateLimit = 1000
	w.apply(syncs.Create{Spec: &repeated, Replace: true, Run: true})
	got := w.sync.Spec.Template
	if got.RateLimit != 1000 || got.RetryFor != retryFor || got.SourceMount != "/from" || got.DestinationMount != "/to" {
		t.Errorf("rate %d, patience %s, disks %q and %q", got.RateLimit, got.RetryFor, got.SourceMount, got.DestinationMount)
	}
}

// The process has died before the first run has seen its disk.
func TestFirstRunKnowsTheDiskOfTheRequest(t *testing.T) {
	w := newSimulation(t, page{copies: 1})
	spec := settings()
	spec.Template.DestinationMount = "/mnt/usb"
	w.apply(syncs.Create{Spec: &spec, Run: true})
	if got := w.sync.Last().Mounts; !slices.Equal(got, []string{"/mnt/usb"}) {
		t.Errorf("the first run starts with the mount points %q, want that of the request", got)
	}
}

func TestOnlyRunUnderwayWaitsForRejectedLogin(t *testing.T) {
	rejected := &errcode.Error{Code: errcode.StoreDenied, Reason: errcode.MaybeLapsed}
	w := startLongRetryRun(t)
	w.listingErr = rejected
	w.pass(time.Second)
	w.wantFirstRun("at the first attempt", syncs.StatusFailed, rejected.Code, 1)

	w = startLongRetryRun(t)
	w.listingErr = errAway
	w.pass(time.Minute)
	w.crash()
	w.listingErr = rejected
	w.pass(time.Hour)
	w.wantFirstRun("after a restart", syncs.StatusRunning, rejected.Code, 0)
	w.listingErr = nil
	w.pass(10 * time.Minute)
	w.wantFirstRun("after a new login", syncs.StatusSucceeded, "", 1)
}

func TestWastefulSyncAfterAnInterruption(t *testing.T) {
	for name, c := range map[string]struct {
		events []syncs.Event
		tries  bool
	}{
		"restart":      {[]syncs.Event{syncs.Resume{}}, false},
		"user resumes": {[]syncs.Event{syncs.Resume{}, syncs.Resume{}}, true},
		"sleep":        {[]syncs.Event{syncs.Resume{}, syncs.ClockJumped{}}, false},
		"new network":  {[]syncs.Event{syncs.Resume{}, syncs.ClockJumped{NewNetwork: true}}, true},
		"user runs":    {[]syncs.Event{syncs.RequestRun{}}, true},
	} {
		t.Run(name, func(t *testing.T) {
			w := startLongRetryRun(t)
			w.sync.OnDemand = true
			w.batchErr = errcode.Errorf(errcode.Reset, "the connection was reset")
			w.wasted = 1 << 30
			w.pass(35 * time.Minute) // the delays are up to 1 minute, then 2, 4, 8, 16 and 30
			if w.wastes != 6 {
				t.Fatalf("%d runs failed, want 6", w.wastes)
			}
			w.crash()
			for _, ev := range c.events {
				w.apply(ev)
			}
			w.pass(10 * time.Minute)
			if tries := w.wastes > 6; tries != c.tries {
				t.Errorf("%d runs failed", w.wastes)
			}
			w.batchErr = nil
			w.pass(retryFor / 4)
			if run := w.sync.Shown().Last(); run.Status != syncs.StatusSucceeded {
				t.Errorf("after the delay, the run is %s", run.Status)
			}
		})
	}
}
