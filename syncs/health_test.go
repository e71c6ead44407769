package syncs_test

import (
	"testing"
	"time"

	"godwit/syncs"
	"godwit/syncs/plan"
)

// healthOf returns what a new owner reports about a record.
func healthOf(record syncs.Sync, now time.Time) (health *syncs.Health) {
	_, effects, _ := syncs.Apply(record, syncs.Recovered{OtherProcess: true}, syncs.Context{Now: now})
	for _, effect := range effects {
		if report, ok := effect.(syncs.ReportHealth); ok {
			health = report.Health
		}
	}
	return health
}

func TestHealth(t *testing.T) {
	// Times are in hours after the creation of a sync that runs every 24 hours. It is now 50.
	created := time.Unix(1_800_000_000, 0).UTC()
	at := func(hour int) time.Time { return created.Add(time.Duration(hour) * time.Hour) }
	run := func(status syncs.Status, started, finished int) syncs.Run {
		return syncs.Run{Number: int64(started + 1), Status: status, Started: at(started), Finished: at(finished)}
	}
	hanging := syncs.Run{Status: syncs.StatusRunning, Started: at(48)}
	quick := run(syncs.StatusSucceeded, 24, 24)
	dry := run(syncs.StatusSucceeded, 49, 49)
	dry.DryRun = true
	approved := hanging
	approved.Approved = at(50)
	resumed := run(syncs.StatusSucceeded, 40, 40)
	resumed.Earlier.Number = 1

	for name, c := range map[string]struct {
		runs     []syncs.Run
		change   func(*syncs.Sync)
		status   syncs.Status
		deadline time.Time
	}{
		"never run":           {deadline: at(72 + 24)},
		"succeeded":           {runs: []syncs.Run{quick}, status: syncs.StatusSucceeded, deadline: at(72 + 1)},
		"failed, dry run":     {runs: []syncs.Run{dry, run(syncs.StatusFailed, 48, 48), quick}, status: syncs.StatusFailed, deadline: at(72 + 1)},
		"held":                {runs: []syncs.Run{run(syncs.StatusHeld, 48, 48), quick}, status: syncs.StatusHeld, deadline: at(72 + 1)},
		"approved":            {runs: []syncs.Run{approved, quick}, status: syncs.StatusSucceeded, deadline: at(50 + 1)},
		"hangs":               {runs: []syncs.Run{hanging, quick}, status: syncs.StatusSucceeded, deadline: at(48 + 1)},
		"hangs, usually slow": {runs: []syncs.Run{hanging, quick, run(syncs.StatusSucceeded, 0, 3)}, status: syncs.StatusSucceeded, deadline: at(48 + 6)},
		"hangs, once paused":  {runs: []syncs.Run{hanging, resumed, run(syncs.StatusSucceeded, 0, 40)}, status: syncs.StatusSucceeded, deadline: at(48 + 1)},
		"first run hangs":     {runs: []syncs.Run{hanging}, deadline: at(48 + 24)},
		"cannot start": {
			runs: []syncs.Run{quick},
			change: func(s *syncs.Sync) {
				s.Queue()
				s.SourceChange = &plan.SourceChange{Pending: true}
			},
			status:   syncs.StatusSucceeded,
			deadline: at(48 + 1),
		},
		"paused": {runs: []syncs.Run{hanging, quick}, change: func(s *syncs.Sync) { s.Paused = true }, status: syncs.StatusSucceeded},
		"on request": {
			runs: []syncs.Run{quick},
			change: func(s *syncs.Sync) {
				s.Spec.Every = 0
				s.NextRun = time.Time{}
			},
			status: syncs.StatusSucceeded,
		},
	} {
		s := syncs.Sync{Name: "s", State: syncs.State{Spec: settings(), Created: created, NextRun: at(72), Runs: c.runs}}
		s.Spec.Every = 24 * time.Hour
		if c.change != nil {
			c.change(&s)
		}
		h := healthOf(s, at(50))
		if !h.Lasting || h.Paused != s.Paused || h.LastStatus != c.status || !h.Deadline.Equal(c.deadline) {
			t.Errorf("%s: %+v, want %q and the deadline %v", name, h, c.status, c.deadline)
		}
	}
}

func TestOnlyLastingSyncsAreMonitoredByName(t *testing.T) {
	for name, change := range map[string]func(*syncs.Sync){
		"derived name":  func(s *syncs.Sync) { s.Spec.Name = plan.DeriveName(&s.Spec.Template) },
		"made by cp -r": func(s *syncs.Sync) { s.Spec.Name = "cp-0123456789abcdef" },
		"only dry runs": func(s *syncs.Sync) { s.Spec.DryRun = true },
		"being removed": func(s *syncs.Sync) { s.Work.Removing = true },
	} {
		now := time.Unix(1_800_000_000, 0)
		s := syncs.Sync{State: syncs.State{Spec: settings(), Created: now}}
		change(&s)
		if h := healthOf(s, now); h != nil && h.Lasting {
			t.Errorf("%s: the health is %+v, want none or one that is not Lasting", name, h)
		}
	}
}
