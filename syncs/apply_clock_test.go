package syncs_test

import (
	"testing"
	"time"

	"godwit/syncs"
	"godwit/syncs/plan"
)

// crashToSlowerClock starts another owner, whose clock is an hour behind.
func (w *simulation) crashToSlowerClock() {
	w.now = w.now.Add(-time.Hour)
	w.crash()
}

func TestSlowerClockDoesNotLengthenTheWaitForStableFiles(t *testing.T) {
	w := newSimulation(t, page{unstable: 1})
	spec := settings()
	spec.StableFor = new(30 * time.Second)
	w.start(spec)
	w.until(func() bool { return w.record.Last() != nil && !w.record.Last().StableAt.IsZero() })
	w.crashToSlowerClock()
	began := w.now
	w.until(func() bool { return w.sync.Last().Step == plan.StepStable })
	if waited := w.now.Sub(began); waited < *spec.StableFor || waited > *spec.StableFor+5*time.Second {
		t.Errorf("the next owner waited %v for the files to stop changing, want about %v", waited, *spec.StableFor)
	}
}

func TestSlowerClockDoesNotDelayTheSchedule(t *testing.T) {
	for name, schedule := range map[string]plan.Spec{"every": {Every: 5 * time.Minute}, "cron": {Cron: "*/5 * * * *"}} {
		t.Run(name, func(t *testing.T) {
			w := newSimulation(t, page{copies: 1})
			spec := settings()
			spec.Every = schedule.Every
			spec.Cron = schedule.Cron
			w.start(spec)
			w.wantLast(syncs.StatusSucceeded)
			w.crashToSlowerClock()
			w.runUntilIdle()
			if wait := w.wake.Sub(w.now); wait <= 0 || wait > 5*time.Minute {
				t.Errorf("the next owner starts a run in %v, want within 5 minutes", wait)
			}
			w.now = w.wake
			w.crash() // an idle sync is dropped from memory, and read again when it is due
			if run := w.wantLast(syncs.StatusSucceeded); run.Number != 2 {
				t.Errorf("at the scheduled time the last run is number %d, want 2", run.Number)
			}
		})
	}
}
