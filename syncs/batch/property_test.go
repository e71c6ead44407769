package batch

import (
	"maps"
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"

	_ "godwit/internal/seedtest"
	"godwit/syncs/plan"
	"godwit/transfer/errcode"
	"godwit/transfer/request"
)

var problems = []*errcode.Error{
	{Code: errcode.Offline},
	{Code: errcode.Login},
	{Code: errcode.StatusRetry},
	{Code: errcode.StatusRetry, RetryAfter: time.Hour},
}

// randomHistory creates a batch, and lets arbitrary things happen to it.
func randomHistory(t *rapid.T) *simulation {
	template := request.Spec{Retries: rapid.IntRange(0, 3).Draw(t, "retries")}
	if rapid.Bool().Draw(t, "limited") {
		template.RateLimit = 1000
	}
	template.Connections = rapid.SampledFrom([]int{0, 0, 0, 2}).Draw(t, "connections")
	action := rapid.SampledFrom([]plan.Action{plan.Copy, plan.Verify, plan.Stat, plan.Delete, plan.NoAction})
	actions := rapid.SliceOfN(action, 1, 8).Draw(t, "actions")
	deletes := rapid.IntRange(0, 7).Draw(t, "deletes") == 7
	w := newSimulation(t, plan.Spec{Template: template}, deletes, actions...)
	w.apply(Create{w.request})
	for range rapid.IntRange(1, 12).Draw(t, "faults") {
		for range rapid.IntRange(0, 6).Draw(t, "steps") {
			choose(t, w.progress(t))
			w.checkRest()
		}
		choose(t, w.faults(t))
		w.checkRest()
	}
	return w
}

func choose(t *rapid.T, actions []func()) {
	actions[rapid.IntRange(0, len(actions)-1).Draw(t, "action")]()
}

// progress returns the steps that may happen next if nothing goes wrong.
func (w *simulation) progress(t *rapid.T) (steps []func()) {
	if w.small != nil && len(w.small.Entries) > 0 {
		i := rapid.IntRange(0, len(w.small.Entries)-1).Draw(t, "entry")
		outcome := rapid.SampledFrom([]plan.Outcome{plan.New, plan.Failed, plan.Vanished}).Draw(t, "outcome")
		if !w.request.Deletes {
			steps = append(steps, func() { w.findLarge(i) })
		}
		steps = append(steps, func() { w.finishSmall(i, outcome) })
	}
	steps = append(steps, func() {
		if !w.succeed() {
			w.apply(Create{w.request})
		}
	})
	if len(steps) > 1 || len(w.large) > 0 {
		steps = append(steps, func() { w.tick(11*time.Second, "") })
	}
	return steps
}

// faults returns the requests and failures that may happen next.
func (w *simulation) faults(t *rapid.T) []func() {
	err := rapid.SampledFrom(problems).Draw(t, "error")
	flag := rapid.Bool().Draw(t, "flag")
	faults := []func(){
		func() { w.crash(flag, false) },
		func() { w.apply(Pause{}) },
		func() { w.apply(Create{w.request}) },
		func() { w.apply(Preempted{}) },
		func() { w.tick(time.Second, "the link is closed") },
		func() { w.tick(time.Minute, "") },
		func() { w.crash(flag, true) },
		func() { w.apply(rapid.SampledFrom([]Event{Poll{}, Cancel{}, Delete{}}).Draw(t, "request")) },
	}
	if w.step != nil {
		faults = append(faults, func() { w.endStep(&errcode.Error{Code: errcode.StoreCorrupt}) })
	}
	if w.small != nil {
		faults = append(faults, func() { w.endSmall(err) })
	}
	for _, index := range slices.Sorted(maps.Keys(w.large)) {
		faults = append(faults, func() { w.endLarge(index, err, flag) })
	}
	if w.ask {
		answer := rapid.SampledFrom([]*errcode.Error{nil, err, {Code: errcode.SyncNotFound}}).Draw(t, "answer")
		faults = append(faults, func() {
			w.ask = false
			w.apply(SyncAnswered{Err: answer})
		})
	}
	return faults
}

// checkRest checks a batch that is paused or has ended, once its effects have ended.
func (w *simulation) checkRest() {
	if w.stored == nil || w.writing != nil || w.step != nil {
		return
	}
	idle, _ := w.state.Idle(w.now)
	busy := w.working() || w.slot != ""
	if idle && busy {
		w.t.Fatalf("the batch is idle while it works")
	}
	status := w.state.Status(0, 0)
	if busy || (!status.Paused && status.Result == nil) {
		return
	}
	for id, phase := range w.transfers {
		if phase == active {
			w.t.Fatalf("the transfer %s runs without its batch", id)
		}
	}
	if status.Paused && len(w.stored.Finished) != len(w.decided) {
		w.t.Fatalf("the paused batch has recorded %d of %d outcomes", len(w.stored.Finished), len(w.decided))
	}
}

// wantGone deletes the batch.
func (w *simulation) wantGone() {
	w.apply(Delete{})
	w.drain()
	if w.stored != nil || w.state.Exists() {
		w.t.Fatalf("the batch is not gone")
	}
}

// The simulation checks each effect and each write: a file gets exactly one outcome, and a transfer is
// neither created before the record names it nor left behind. Each test adds one way to end.

func TestBatchEndsWhenFaultsStop(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		w := randomHistory(t)
		for range 3 { // to finish a deletion, to wait after a problem, and to work
			w.apply(Create{w.request})
			w.tick(maxHostBusy, "")
			w.drain()
		}
		if w.stored == nil || w.stored.Result == nil {
			t.Fatalf("the batch has not ended: %+v", w.state.Status(0, 0))
		}
		w.checkRest()
		w.wantGone()
	})
}

func TestCanceledBatchEndsWithoutWaiting(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		w := randomHistory(t)
		w.apply(Cancel{})
		w.drain()
		if w.stored != nil && w.stored.Result == nil {
			t.Fatalf("the batch has not ended: %+v", w.state.Status(0, 0))
		}
		w.checkRest()
		w.wantGone()
	})
}

func TestPausedBatchRests(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		w := randomHistory(t)
		w.apply(Pause{})
		outcomes := w.outcomes
		w.drain()
		if w.outcomes != outcomes {
			t.Fatalf("%d files were copied after the pause", w.outcomes-outcomes)
		}
		w.checkRest()
	})
}

func TestBatchCanAlwaysBeDeleted(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) { randomHistory(t).wantGone() })
}
