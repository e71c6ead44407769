package syncs_test

import (
	"testing"
	"time"

	"godwit/syncs"
	"godwit/transfer/clock"
)

const weeks = 14 * 24 * time.Hour

// jump moves the wall clock of the running process.
func (w *simulation) jump(d time.Duration) {
	w.gaps = w.gaps.After(w.now, w.now.Add(d))
	w.now = w.now.Add(d)
	w.apply(syncs.ClockJumped{})
}

// reboot starts another process after some time.
func (w *simulation) reboot(after time.Duration) {
	w.now = w.now.Add(after)
	w.gaps = clock.Gaps{{To: w.now}}
	w.crash()
}

func TestRetryPeriodCountsTimeAwake(t *testing.T) {
	for name, meanwhile := range map[string]func(*simulation){
		"restart":   func(w *simulation) { w.reboot(0) },
		"sleep":     func(w *simulation) { w.jump(weeks) },
		"step back": func(w *simulation) { w.jump(-weeks); w.reboot(0) },
		"shutdown":  func(w *simulation) { w.reboot(weeks) },
	} {
		t.Run(name, func(t *testing.T) {
			w := startLongRetryRun(t)
			w.listingErr = errAway
			w.pass(retryFor - 40*time.Minute)
			meanwhile(w)
			w.pass(25 * time.Minute)
			w.wantFirstRun("before the deadline", syncs.StatusRunning, errAway.Code, 0)
			w.pass(30 * time.Minute)
			w.wantFirstRun("after the deadline", syncs.StatusFailed, errAway.Code, 1)
		})
	}
}

func TestWaitingSyncTriesOnWaking(t *testing.T) {
	w := startLongRetryRun(t)
	w.listingErr = errAway
	w.pass(70 * time.Minute)
	w.until(func() bool { return len(w.pending) == 0 && w.wake.Sub(w.now) > 2*time.Minute })
	w.listingErr = nil
	w.jump(time.Minute)
	w.pass(10 * time.Second)
	w.wantFirstRun("after waking", syncs.StatusSucceeded, "", 1)
}

func TestSilenceCountsTimeAwake(t *testing.T) {
	for name, c := range map[string]struct {
		meanwhile func(*simulation)
		// left is the time until the sync must be silent.
		left time.Duration
	}{
		"sleep":     {func(w *simulation) { w.jump(weeks) }, 16 * time.Hour},
		"shutdown":  {func(w *simulation) { w.reboot(weeks) }, 2 * time.Hour},
		"awake":     {func(*simulation) {}, 16 * time.Hour},
		"restart":   {func(w *simulation) { w.reboot(time.Minute) }, 16 * time.Hour},
		"commands":  {func(w *simulation) { w.sync.OnDemand = true; w.reboot(weeks) }, 0},
		"silent":    {func(w *simulation) { w.pass(17 * time.Hour); w.jump(weeks) }, 0},
		"then back": {func(w *simulation) { w.pass(17 * time.Hour); w.reboot(weeks) }, 0},
	} {
		t.Run(name, func(t *testing.T) {
			w := newSimulation(t, page{})
			spec := settings()
			spec.Every = 24 * time.Hour
			spec.ExpectEvery = 26 * time.Hour
			w.start(spec)
			w.pass(10 * time.Hour)
			c.meanwhile(w)
			w.pass(time.Minute)
			if left := max(w.sync.SilentFrom().Sub(w.now), 0); (left - c.left).Abs() > 5*time.Minute {
				t.Errorf("the sync is silent in %s, want %s", left, c.left)
			}
		})
	}
}

func TestStepBackDoesNotDelayTheSchedule(t *testing.T) {
	w := newSimulation(t, page{copies: 1})
	spec := settings()
	spec.Every = time.Hour
	w.start(spec)
	w.pass(time.Minute)
	w.jump(-weeks)
	w.pass(61 * time.Minute)
	if run := w.wantLast(syncs.StatusSucceeded); run.Number != 2 {
		t.Errorf("an hour after the step the last run is number %d, want 2", run.Number)
	}
}
