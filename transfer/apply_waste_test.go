package transfer

import (
	"slices"
	"testing"
	"time"

	"godwit/transfer/errcode"
	"godwit/transfer/request"
)

const wastedSize = 1 << 20

var brokenOff = OpenFailed{Err: errcode.Errorf(errcode.Reset, "the connection was reset")}

// attempt fails after the given number of bytes, and returns the delay before the next attempt.
func (r *longRetryRun) attempt(bytes int64, unsent bool, failure Event) time.Duration {
	if r.Phase == PhaseQueued {
		if r.NotBefore.After(r.now) {
			r.now = r.NotBefore
		}
		r.apply(Granted{})
	}
	if _, err := r.Apply(failure, Context{Now: r.now, Random: 0.5, OnWire: bytes, Unsent: unsent}); err != nil {
		r.Fatal(err)
	}
	return r.NotBefore.Sub(r.now)
}

// newSlowedRun returns a download after its regular retries, each of which transferred most of the file.
func newSlowedRun(t *testing.T, retryFor time.Duration) *longRetryRun {
	r := newLongRetryRun(t, retryFor)
	r.Spec.Size = wastedSize
	for range request.DefaultRetries {
		if delay := r.attempt(wastedSize-1, false, brokenOff); delay > time.Minute {
			t.Fatalf("a regular retry waits for %s", delay)
		}
	}
	r.attempt(wastedSize-1, false, brokenOff)
	return r
}

func TestWasteDelayGrows(t *testing.T) {
	r := newSlowedRun(t, request.BackgroundRetryFor)
	minutes := []float64{r.NotBefore.Sub(r.now).Minutes()}
	for range 9 {
		minutes = append(minutes, r.attempt(wastedSize-1, false, brokenOff).Minutes())
	}
	if want := []float64{2, 4, 8, 16, 32, 64, 128, 256, 360, 360}; !slices.Equal(minutes, want) {
		t.Errorf("the delays are %v minutes, want %v", minutes, want)
	}
	r.attempt(0, false, cannotConnect)
	if delay := r.attempt(wastedSize-1, false, brokenOff); delay != errcode.WastePause {
		t.Errorf("after a refused connection, the delay is %s", delay)
	}
}

func TestWasteDelayFitsTheRetryPeriod(t *testing.T) {
	for retryFor, want := range map[time.Duration]time.Duration{
		request.BackgroundRetryFor: errcode.WastePause,
		time.Hour:                  15 * time.Minute,
	} {
		r := newSlowedRun(t, retryFor)
		if r.Attention() == nil {
			t.Errorf("within %s: the transfer needs no attention", retryFor)
		}
		deadline := r.GivesUpAt()
		var longest time.Duration
		for !r.Phase.Terminal() {
			longest = max(longest, r.attempt(wastedSize-1, false, brokenOff))
		}
		if longest != want {
			t.Errorf("within %s: the longest delay is %s, want %s", retryFor, longest, want)
		}
		if !r.now.Equal(deadline) {
			t.Errorf("within %s: the transfer ended at %s, want %s", retryFor, r.now, deadline)
		}
	}
}

func TestOnlyWastefulAttemptsAreSlowedDown(t *testing.T) {
	for name, c := range map[string]struct {
		bytes   int64
		unsent  bool
		failure Event
	}{
		"refused":   {0, false, cannotConnect},
		"only read": {wastedSize, true, StoreFailed{Err: errcode.Errorf(errcode.StoreUnavailable, "the bucket is down")}},
		"full disk": {wastedSize, false, StoreFailed{Err: errcode.Errorf(errcode.StoreFull, "the disk is full")}},
	} {
		r := newSlowedRun(t, request.BackgroundRetryFor)
		if delay := r.attempt(c.bytes, c.unsent, c.failure); delay > errcode.LaterPause || r.Slowed {
			t.Errorf("%s: the delay is %s", name, delay)
		}
	}
}

func TestWasteDelayAfterAnInterruption(t *testing.T) {
	for name, c := range map[string]struct {
		events []Event
		passes time.Duration
		waits  bool
	}{
		"crash":            {[]Event{Recovered{Hold: true}, Resume{}}, time.Minute, true},
		"exit":             {[]Event{Pause{Unattended: true}, Resume{}}, time.Minute, true},
		"clock set back":   {[]Event{Recovered{Hold: true}, Resume{}}, -24 * time.Hour, false},
		"repeated command": {[]Event{Recovered{Hold: true}, Repeated{}, Resume{}}, time.Minute, false},
		"user resumes":     {[]Event{Resume{}}, time.Minute, false},
		"user pauses":      {[]Event{Pause{}, Resume{}}, time.Minute, false},
	} {
		r := newSlowedRun(t, request.BackgroundRetryFor)
		r.now = r.now.Add(c.passes)
		for _, ev := range c.events {
			r.apply(ev)
		}
		if waits := r.NotBefore.After(r.now); r.Phase != PhaseQueued || waits != c.waits || (r.Attention() != nil) != c.waits {
			t.Errorf("%s: the transfer is %s until %s, with the attention %v", name, r.Phase, r.NotBefore, r.Attention())
		}
	}
}
