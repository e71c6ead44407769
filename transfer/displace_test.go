package transfer

import (
	"slices"
	"testing"
	"time"

	"godwit/transfer/errcode"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

var storeAway = StoreFailed{Err: errcode.Errorf(errcode.StoreUnavailable, "status 503")}

func TestYieldsTo(t *testing.T) {
	crash := Recovered{Hold: true}
	outage := []Event{cannotConnect}
	tomorrow := time.Unix(1e9, 0).Add(24 * time.Hour)
	queued := func(s *State) { s.Phase = PhaseQueued }
	publishing := func(s *State) { s.Phase = PhaseCompleting }
	delivered := func(s *State) {
		s.Phase = PhaseCompleting
		s.Delivered = true
	}
	keepsFile := func(s *State) { s.Spec.IfExists = request.IfExistsFail }
	upload := func(s *State) { s.Spec.Direction = request.Upload }
	for name, c := range map[string]struct {
		earlier, later func(*State)
		events         []Event
		ofSync         bool
		want           Yielding
	}{
		"between attempts":           {events: outage, want: YieldsStalled},
		"during an attempt":          {events: []Event{cannotConnect, Granted{}}, want: YieldsStalled},
		"without patience":           {earlier: func(s *State) { s.Spec.RetryFor = 0 }, events: outage, want: YieldsStalled},
		"after a crash":              {events: []Event{crash}, want: YieldsStalled},
		"revived":                    {events: []Event{crash, Resume{}, Granted{}}, want: YieldsStalled},
		"publishing fails":           {earlier: publishing, events: []Event{storeAway}, want: YieldsStalled},
		"crash while publishing":     {earlier: publishing, events: []Event{crash, Granted{}}, want: YieldsStalled},
		"its cancel awaits a store":  {earlier: publishing, events: []Event{storeAway, Cancel{}}, later: keepsFile, want: YieldsStalled},
		"paused upload":              {earlier: upload, events: []Event{Pause{}}, later: keepsFile, want: YieldsPaused},
		"paused upload of a sync":    {earlier: upload, events: []Event{Pause{}}, ofSync: true, want: YieldsPaused},
		"paused, and then a command": {events: []Event{Pause{}}, later: func(s *State) { s.Spec.ID = request.DeriveID("a", "b") }, want: YieldsPaused},

		"running":                    {},
		"queued":                     {earlier: queued},
		"publishing":                 {earlier: publishing},
		"paused download":            {events: []Event{Pause{}}},
		"running again":              {events: []Event{cannotConnect, Granted{}, Advanced{}}},
		"running after a crash":      {events: []Event{crash, Resume{}, Granted{}, Advanced{}}},
		"taken over by a service":    {events: []Event{Recovered{Died: true}}},
		"planned, after a crash":     {earlier: func(s *State) { s.Spec.Start = tomorrow }, events: []Event{crash, Resume{}}},
		"postponed during an outage": {events: []Event{cannotConnect, Update{Start: &tomorrow}}},
		"in a queue, after a crash":  {earlier: func(s *State) { s.Spec.Group = "q" }, events: []Event{crash, Resume{}}},
		"removing its source":        {earlier: delivered, events: []Event{crash}},
		"file of a sync":             {events: outage, ofSync: true},
		"not overwriting":            {events: outage, later: keepsFile},
		"upload, not overwriting":    {earlier: upload, events: []Event{crash}, later: keepsFile},
		"skipping":                   {events: outage, later: func(s *State) { s.Spec.IfExists = request.IfExistsSkip }},
		"overwriting tomorrow":       {events: outage, later: func(s *State) { s.Spec.Start = tomorrow }},
		"not started":                {events: outage, later: func(s *State) { s.Phase = PhaseIdle }},
	} {
		r := newPatientRun(t, time.Hour)
		if c.earlier != nil {
			c.earlier(&r.State)
		}
		for _, ev := range c.events {
			r.apply(ev)
		}
		later := &State{Phase: PhaseQueued, Created: r.now}
		later.Spec = request.Spec{ID: "later", Destination: place.EndAt("file:///x"), IfExists: request.IfExistsOverwrite}
		if c.later != nil {
			c.later(later)
		}
		if got := r.YieldsTo(later, !c.ofSync); got != c.want {
			t.Errorf("%s: got %d, want %d", name, got, c.want)
		}
	}
}

func TestDisplacementStopsPublishing(t *testing.T) {
	r := newPatientRun(t, time.Hour)
	r.Spec.RemoveSource = true
	r.Phase = PhaseCompleting
	displace := Cancel{IfStalled: true, Reason: "a newer file"}
	if _, err := r.Apply(displace, Context{Now: r.now}); err == nil || r.Phase != PhaseCompleting || r.CancelWanted {
		t.Fatalf("without a stall, the transfer is %s after %v; want a refusal that changes nothing", r.Phase, err)
	}
	r.apply(storeAway)
	effects := r.apply(displace)
	if r.Phase != PhaseCanceled || r.CancelReason != displace.Reason || !slices.Contains(effects, Effect(Halt{})) {
		t.Fatalf("the transfer is %s because of %q, with the effects %v", r.Phase, r.CancelReason, effects)
	}
	if late := r.apply(Published{}); len(late) > 0 || r.StillNeeds(Complete{}) {
		t.Errorf("the canceled move goes on: %v", late)
	}
}
