package transfer

import (
	"slices"
	"testing"
	"time"

	"godwit/transfer/clock"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/parts"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

// longRetryRun is a running download with patience, and its clock.
type longRetryRun struct {
	*testing.T
	State
	now  time.Time
	gaps clock.Gaps
}

func newLongRetryRun(t *testing.T, retryFor time.Duration) *longRetryRun {
	r := &longRetryRun{T: t, now: time.Unix(1e9, 0)}
	r.Spec = request.Spec{Source: place.EndAt("http://origin/x"), Size: content.UnknownSize, Retries: request.DefaultRetries, RetryFor: retryFor}
	r.Traits.Limits = parts.Limits{MinPart: 1, MaxPart: 1 << 30, PreferredPart: 10, MaxParts: 100}
	r.Phase = PhaseRunning
	return r
}

func (r *longRetryRun) apply(ev Event) []Effect {
	effects, err := r.Apply(ev, Context{Now: r.now, Gaps: r.gaps, Random: 0.5})
	if err != nil {
		r.Fatal(err)
	}
	return effects
}

// failFor repeats a failure for some time, or until the transfer has ended. It returns the time that has passed.
func (r *longRetryRun) failFor(d time.Duration, failure Event) time.Duration {
	began := r.now
	for r.apply(failure); !r.Phase.Terminal() && r.now.Sub(began) < d; r.apply(failure) {
		r.now = r.NotBefore
		r.apply(Woken{})
		r.apply(Granted{})
	}
	return r.now.Sub(began)
}

var cannotConnect = OpenFailed{Err: errcode.Errorf(errcode.Connect, "the server cannot be reached")}

func TestOutageUsesNoRetries(t *testing.T) {
	r := newLongRetryRun(t, request.BackgroundRetryFor)
	r.failFor(24*time.Hour, cannotConnect)
	if r.Attention() != cannotConnect.Err {
		t.Errorf("the attention is %v", r.Attention())
	}
	r.apply(Granted{})
	r.apply(OpenFailed{Err: errcode.Errorf(errcode.UploadLocked, "the earlier connection is still open")})
	if r.Phase != PhaseQueued || r.Attention() != nil {
		t.Errorf("after another error the transfer is %s, with the attention %v", r.Phase, r.Attention())
	}
}

func TestLongRetryEnds(t *testing.T) {
	const retryFor = 3 * time.Hour
	unmounted := errcode.Errorf(errcode.DestUnmounted, "the disk is not mounted")
	for name, failure := range map[string]Event{
		"server":      cannotConnect,
		"certificate": OpenFailed{Err: errcode.Errorf(errcode.TLSVerify, "unknown CA")},
		"portal":      OpenFailed{Err: &errcode.Error{Code: errcode.Status, Status: 511}},
		"disk":        StoreFailed{Err: unmounted},
		"source":      BodyLost{Err: errcode.Errorf(errcode.SourceUnmounted, "the disk is not mounted")},
	} {
		r := newLongRetryRun(t, retryFor)
		if took := r.failFor(2*retryFor, failure); r.Phase != PhaseFailed || took != retryFor {
			t.Errorf("%s: the transfer is %s after %s", name, r.Phase, took)
		}
	}
}

// Patience must not end a wait that has no limit without it, or make a watching command give up.
func TestLongRetryShortensNoWait(t *testing.T) {
	for _, failure := range []Event{
		OpenFailed{Err: errcode.Errorf(errcode.Offline, "there is no route")},
		StoreFailed{Err: errcode.Errorf(errcode.StoreFull, "the disk is full")},
	} {
		r := newLongRetryRun(t, 2*time.Hour)
		r.failFor(5*time.Hour, failure)
		if r.Phase.Terminal() || r.Attention() == nil || !r.GivesUpAt().IsZero() || r.NotBefore.Sub(r.now) > time.Minute {
			t.Errorf("%v: the transfer is %s until %s, with the attention %v", failure, r.Phase, r.NotBefore, r.Attention())
		}
	}
}

func TestDeadlineAfterPause(t *testing.T) {
	for _, byUser := range []bool{false, true} {
		r := newLongRetryRun(t, 3*time.Hour)
		r.failFor(time.Hour, cannotConnect)
		deadline := r.GivesUpAt()
		r.apply(Pause{Unattended: !byUser})
		if r.Problem() != nil {
			t.Errorf("a paused transfer has the problem %v", r.Problem())
		}
		r.apply(Resume{})
		r.apply(Granted{})
		r.failFor(time.Hour, cannotConnect)
		if moved := r.GivesUpAt().After(deadline); moved != byUser || r.GivesUpAt().IsZero() {
			t.Errorf("by a user: %t; the deadline was %s and is %s", byUser, deadline, r.GivesUpAt())
		}
	}
}

func TestPublishingAwaitsItsStoreWithoutASlot(t *testing.T) {
	r := newLongRetryRun(t, time.Hour)
	r.Phase = PhaseCompleting
	failure := StoreFailed{Err: errcode.Errorf(errcode.StoreUnavailable, "the store does not respond")}
	r.apply(failure)
	if effects := r.apply(failure); r.Phase != PhaseCompleting || !slices.Contains(effects, Effect(Release{})) {
		t.Fatalf("the transfer is %s, with the effects %v", r.Phase, effects)
	}
	if e, ok := r.apply(Granted{})[0].(Complete); !ok || !e.Check {
		t.Errorf("the next attempt does not check the last one: %v", e)
	}
}

func TestRetryForIsRenewedAfterALongInterruption(t *testing.T) {
	r := newLongRetryRun(t, 3*time.Hour)
	r.failFor(time.Hour, cannotConnect)
	r.apply(Pause{Unattended: true})
	r.now = r.now.Add(24 * time.Hour)
	r.apply(Resume{})
	r.apply(Granted{})
	took := r.failFor(time.Hour, cannotConnect)
	if r.Phase != PhaseQueued {
		t.Errorf("the transfer is %s after %s", r.Phase, took)
	}
}

func TestFreshLinkIsTriedAtOnce(t *testing.T) {
	r := newLongRetryRun(t, 3*time.Hour)
	r.failFor(2*time.Hour, cannotConnect)
	r.apply(Update{Source: new("http://other/x")})
	if !r.NotBefore.IsZero() || r.Attention() != nil {
		t.Errorf("the transfer waits until %s, with the attention %v", r.NotBefore, r.Attention())
	}
}

func TestRequestWithoutRetryForChangesOnlyAFailedTransfer(t *testing.T) {
	for phase, want := range map[Phase]bool{PhaseQueued: false, PhaseFailed: true, PhaseCompleted: false} {
		r := newLongRetryRun(t, time.Hour)
		r.Phase = phase
		if got := r.TakesRetryForOf(&request.Spec{}); got != want {
			t.Errorf("%s: %t", phase, got)
		}
	}
}

func TestCancelDoesNotWaitForTheNextPublication(t *testing.T) {
	r := newLongRetryRun(t, time.Hour)
	r.Phase = PhaseCompleting
	failure := StoreFailed{Err: errcode.Errorf(errcode.DestUnmounted, "the disk is not mounted")}
	r.apply(failure)
	r.apply(failure)
	r.apply(Cancel{})
	if !r.NotBefore.IsZero() {
		t.Errorf("the transfer waits until %s", r.NotBefore)
	}
	r.apply(Granted{})
	r.apply(failure)
	if r.Phase != PhaseCanceled {
		t.Errorf("the transfer is %s", r.Phase)
	}
}

func TestCanceledMoveSaysThatItsSourceIsLeft(t *testing.T) {
	r := newLongRetryRun(t, time.Hour)
	r.Spec.RemoveSource = true
	r.Phase = PhaseCompleting
	r.Delivered = true
	r.apply(SourceRemoved{Err: cannotConnect.Err})
	r.apply(Cancel{})
	if r.Phase != PhaseFailed || r.Err.Code != errcode.NotRemoved {
		t.Errorf("the move is %s, with the error %v", r.Phase, r.Err)
	}
}

func TestOtherOptionsKeepRetryFor(t *testing.T) {
	for _, direction := range []request.Direction{request.Download, request.Upload} {
		for asked, want := range map[time.Duration]time.Duration{0: time.Hour, time.Minute: time.Minute} {
			r := newLongRetryRun(t, time.Hour)
			r.Phase = PhaseQueued
			r.Spec.Direction = direction
			repeated := r.Spec
			repeated.RetryFor = asked
			repeated.RateLimit = 1000
			r.Spec.DestinationMount = "/mnt"
			r.apply(Replace{Spec: repeated})
			if got := r.Spec; got.RetryFor != want || got.RateLimit != 1000 || got.DestinationMount != "/mnt" {
				t.Errorf("%v, %s: patience %s, rate %d, disk %q", direction, asked, got.RetryFor, got.RateLimit, got.DestinationMount)
			}
		}
	}
}

func TestRetryTriesAtOnce(t *testing.T) {
	r := newLongRetryRun(t, 3*time.Hour)
	r.failFor(2*time.Hour, cannotConnect)
	r.apply(Retry{})
	if !r.NotBefore.IsZero() {
		t.Errorf("the transfer waits until %s", r.NotBefore)
	}
}

func TestOnlyTransferUnderwayWaitsForRejectedLogin(t *testing.T) {
	readPart := func(r *longRetryRun) { r.Gen.Ledger.Add(parts.Part{Number: 1, Size: 10}) }
	storePart := func(r *longRetryRun) {
		r.Gen.Upload = UploadRef{Name: "x", ID: "1"}
		readPart(r)
	}
	afterOutage := func(r *longRetryRun) {
		r.failFor(0, cannotConnect)
		r.apply(Woken{})
		r.apply(Granted{})
	}
	for name, c := range map[string]struct {
		before func(*longRetryRun)
		reason errcode.Reason
		waits  bool
	}{
		"after an outage":  {afterOutage, errcode.MaybeLapsed, true},
		"with stored part": {storePart, errcode.MaybeLapsed, true},
		"file of a sync":   {func(r *longRetryRun) { r.Spec.ParentDelayed = true }, errcode.MaybeLapsed, true},
		"planned":          {func(r *longRetryRun) { r.Spec.Start = r.now }, errcode.MaybeLapsed, true},
		"known to expire":  {func(*longRetryRun) {}, errcode.Lapsed, true},
		"first attempt":    {func(*longRetryRun) {}, errcode.MaybeLapsed, false},
		"part in memory":   {readPart, errcode.MaybeLapsed, false},
		"no permission":    {afterOutage, "", false},
		"no patience": {func(r *longRetryRun) {
			afterOutage(r)
			r.Spec.RetryFor = 0
		}, errcode.MaybeLapsed, false},
		"retried by a user": {func(r *longRetryRun) {
			storePart(r)
			r.Phase = PhaseFailed
			r.apply(Retry{})
			r.apply(Granted{})
		}, errcode.MaybeLapsed, false},
	} {
		denied := &errcode.Error{Code: errcode.StoreDenied, Reason: c.reason}
		for _, failure := range []Event{OpenFailed{Err: denied}, StoreFailed{Err: denied}} {
			r := newLongRetryRun(t, request.BackgroundRetryFor)
			c.before(r)
			took := r.failFor(time.Hour, failure)
			if waits := !r.Phase.Terminal(); waits != c.waits || (!waits && took > 0) {
				t.Errorf("%s, %T: %s after %s, want waiting: %t", name, failure, r.Phase, took, c.waits)
			}
		}
	}
}
