package syncs_test

import (
	"strings"
	"testing"
	"time"

	"godwit/syncs"
	"godwit/syncs/plan"
	"godwit/transfer/errcode"
)

func TestOrderOfASync(t *testing.T) {
	outage := func(w *simulation) {
		w.listingErr = errAway
		w.pass(time.Minute)
	}
	crash := func(w *simulation) {
		w.step()
		w.now = w.now.Add(time.Minute)
		w.crash()
	}
	hiccup := func(w *simulation) {
		w.listingErr = errcode.Errorf(errcode.Connect, "the server cannot be reached")
		w.until(func() bool { return w.sync.Submission.Delayed })
	}
	inCommand := func(w *simulation) {
		w.sync.OnDemand = true
		crash(w)
	}
	spec := settings()
	for name, c := range map[string]struct {
		happens                  func(*simulation)
		then                     syncs.Event
		waited, resumed, renewed bool
	}{
		"an outage":                        {happens: outage, waited: true, resumed: true},
		"resuming in an outage":            {happens: outage, then: syncs.Resume{}, waited: true, resumed: true},
		"some paths during an outage":      {happens: outage, then: syncs.RequestRun{Files: []string{"a"}}, waited: true, resumed: true},
		"an automatic run":                 {happens: crash, then: syncs.RequestRun{KeepSubmission: true}, waited: true, resumed: true},
		"resuming after a command's crash": {happens: inCommand, then: syncs.Resume{}, waited: true, resumed: true},
		"one failed listing":               {happens: hiccup, waited: true},

		"a takeover in a service":         {happens: crash},
		"a move of the command's node":    {happens: inCommand, then: syncs.Resume{Followed: true}},
		"a repeated command":              {happens: outage, then: syncs.Create{Spec: &spec, Replace: true, Run: true}, renewed: true},
		"a run":                           {happens: outage, then: syncs.RequestRun{}, renewed: true},
		"a run after the command's crash": {happens: inCommand, then: syncs.RequestRun{}, renewed: true},
	} {
		w := startLongRetryRun(t)
		ordered := w.now
		c.happens(w)
		if c.then != nil {
			w.apply(c.then)
		}
		if o := w.sync.Submission; o.Delayed != c.waited || o.Resumed != c.resumed || o.Time.After(ordered) != c.renewed {
			t.Errorf("after %s the order is %+v, want waited %t, resumed %t and renewed %t", name, o, c.waited, c.resumed, c.renewed)
		}
	}
}

func TestForeignDeletionsAreHeldAfterAStop(t *testing.T) {
	for name, c := range map[string]struct {
		resumed, unlimited bool
		foreign            int64
		held               bool
	}{
		"a foreign file":         {resumed: true, foreign: 1, held: true},
		"in spite of no limit":   {resumed: true, unlimited: true, foreign: 1, held: true},
		"only own files":         {resumed: true},
		"after a failed request": {foreign: 1},
	} {
		spec := settings()
		spec.MaxDelete = plan.MaxDelete{Off: c.unlimited}
		spec.Submission.Delayed = true
		spec.Submission.Resumed = c.resumed
		run := syncs.Run{Step: plan.StepCopy}
		run.Counts.Deletable.Files = 2
		run.Cursor.Listed = plan.Listed{Source: 10, Destination: 12}
		run.Cursor.Findings.ForeignDeletions = c.foreign
		step, status, reason := syncs.Next(&spec, &run)
		held := status == syncs.StatusHeld && strings.Contains(reason, "delayed sync")
		if held != c.held || (step == plan.StepDelete) == c.held {
			t.Errorf("%s: the next step is %q, with the status %q: %s", name, step, status, reason)
		}
	}
}
