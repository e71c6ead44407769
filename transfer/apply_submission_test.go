package transfer

import (
	"testing"
	"time"

	"godwit/transfer/errcode"
	"godwit/transfer/request"
)

// newOverwritingRun returns a download that was ordered an hour ago.
func newOverwritingRun(t *testing.T) *longRetryRun {
	r := newLongRetryRun(t, request.BackgroundRetryFor)
	r.Spec.IfExists = request.IfExistsOverwrite
	r.Created = r.now.Add(-time.Hour)
	return r
}

func TestOrderOfATransfer(t *testing.T) {
	refused := OpenFailed{Err: &errcode.Error{Code: errcode.Status, Status: 404}}
	for name, c := range map[string]struct {
		events          []Event
		waited, renewed bool
	}{
		"an outage":              {events: []Event{cannotConnect}, waited: true},
		"a crash of its command": {events: []Event{Recovered{Hold: true}, Resume{}}, waited: true},
		"a pause":                {events: []Event{Pause{}, Resume{}}, waited: true},
		"a metered link":         {events: []Event{MustWait{Pause: PauseCostedNetwork, Reason: "metered"}, MayRun{}}, waited: true},
		"an automatic retry":     {events: []Event{refused, Retry{KeepOrder: true}}, waited: true},
		"a repeated command":     {events: []Event{cannotConnect, Repeated{}}, waited: true, renewed: true},
		"a retry in an outage":   {events: []Event{cannotConnect, Retry{}}, waited: true, renewed: true},

		"a takeover in a service": {events: []Event{Recovered{Died: true}}},
		"a lost slot":             {events: []Event{Revoked{}}},
		"a retry by a user":       {events: []Event{cannotConnect, Granted{}, refused, Retry{}}, renewed: true},
	} {
		r := newOverwritingRun(t)
		for _, ev := range c.events {
			r.apply(ev)
		}
		if order := r.Submission(); order.Delayed != c.waited || order.Time.Equal(r.now) != c.renewed {
			t.Errorf("after %s the order is %+v, want waited %t and renewed %t", name, order, c.waited, c.renewed)
		}
	}
}

func TestPlannedTransferIsOrderedForItsStart(t *testing.T) {
	r := newOverwritingRun(t)
	r.Spec.Start = r.now.Add(time.Hour)
	r.apply(MustWait{Pause: PauseSystemPolicy, Until: r.Spec.Start, Reason: "planned"})
	r.now = r.Spec.Start
	r.apply(MayRun{})
	if order := r.Submission(); order.Delayed || !order.Time.Equal(r.Spec.Start) {
		t.Errorf("the order is %+v", order)
	}

	start := r.now
	r.apply(Granted{})
	r.apply(OpenFailed{Err: errcode.Errorf(errcode.Offline, "there is no route")})
	r.now = r.now.Add(time.Hour)
	r.apply(Resume{})
	if order := r.Submission(); !order.Delayed || !order.Time.Equal(start) {
		t.Errorf("after resuming, the order is %+v", order)
	}
}

func TestCommandThatIsRepeatedDuringTheLookCounts(t *testing.T) {
	for _, phase := range []Phase{PhaseRunning, PhaseCompleting} {
		for _, repeated := range []bool{false, true} {
			r := newOverwritingRun(t)
			r.Phase = phase
			r.Delayed = true
			yielded := Yielded{SubmittedAt: r.Submission().Time, Err: errcode.NewerDestination()}
			if repeated {
				r.apply(Repeated{})
			}
			r.apply(yielded)
			if failed := r.Phase == PhaseFailed; failed == repeated {
				t.Errorf("in %s, repeated %t: the transfer is %s", phase, repeated, r.Phase)
			}
		}
	}
}
