package transfer

import (
	"testing"
	"time"

	"godwit/transfer/clock"
	"godwit/transfer/errcode"
)

// step moves the wall clock of the running process.
func (r *longRetryRun) step(d time.Duration) {
	r.gaps = r.gaps.After(r.now, r.now.Add(d))
	r.now = r.now.Add(d)
}

// restart starts another process after some time, which resumes the transfer as a background worker does.
func (r *longRetryRun) restart(after time.Duration) {
	r.now = r.now.Add(after)
	r.gaps = clock.Gaps{{To: r.now}}
	r.apply(Recovered{Hold: true})
	r.apply(Resume{})
}

func TestRetryPeriodCountsTimeAwake(t *testing.T) {
	const retryFor, weeks = 3 * time.Hour, 14 * 24 * time.Hour
	for name, meanwhile := range map[string]func(*longRetryRun){
		"nothing":             func(*longRetryRun) {},
		"restart":             func(r *longRetryRun) { r.restart(0) },
		"short sleep":         func(r *longRetryRun) { r.step(2 * time.Hour) },
		"long sleep":          func(r *longRetryRun) { r.step(weeks) },
		"sleep in an attempt": func(r *longRetryRun) { r.apply(Granted{}); r.step(weeks) },
		"step back":           func(r *longRetryRun) { r.step(-weeks) },
		"short shutdown":      func(r *longRetryRun) { r.restart(2 * time.Hour) },
		"long shutdown":       func(r *longRetryRun) { r.restart(weeks) },
		"sleep and restart":   func(r *longRetryRun) { r.step(weeks); r.restart(0) },
	} {
		t.Run(name, func(t *testing.T) {
			r := newLongRetryRun(t, retryFor)
			awake := r.failFor(30*time.Minute, cannotConnect)
			meanwhile(r)
			if r.Phase != PhaseRunning {
				r.apply(Granted{})
			}
			awake += r.failFor(time.Minute, cannotConnect)
			if wait := r.NotBefore.Sub(r.now); r.Phase != PhaseQueued || wait > time.Minute {
				t.Fatalf("the transfer is %s for %s, want a retry within a minute", r.Phase, wait)
			}
			r.apply(Granted{})
			awake += r.failFor(2*retryFor, cannotConnect)
			if r.Phase != PhaseFailed || (awake-retryFor).Abs() > time.Minute {
				t.Errorf("the transfer is %s after %s awake, want it failed after %s", r.Phase, awake, retryFor)
			}
		})
	}
}

func TestAttentionDeadlineCountsTimeAwake(t *testing.T) {
	r := newLongRetryRun(t, 0)
	r.Spec.AttentionTTL = time.Hour
	r.Updated = r.now
	(&machine{State: &r.State, c: Context{Now: r.now}}).askForAttention(&errcode.Error{Code: errcode.Status, Status: 403})
	r.step(24 * time.Hour)
	r.apply(Woken{})
	if r.Phase != PhasePaused || !r.WakeAt().Equal(r.now.Add(time.Hour)) {
		t.Fatalf("after a day asleep the transfer is %s until %s", r.Phase, r.WakeAt())
	}
	r.now = r.WakeAt()
	r.apply(Woken{})
	if r.Phase != PhaseFailed {
		t.Errorf("after an hour awake the transfer is %s", r.Phase)
	}
}
