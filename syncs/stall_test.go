package syncs

import (
	"testing"
	"time"

	"godwit/syncs/plan"
)

func TestHeadway(t *testing.T) {
	// A round is one second of a run.
	type round struct {
		inFlight int64
		retries  bool
	}
	for name, c := range map[string]struct {
		crashed bool
		// compares means that each round finds another file unchanged.
		compares, outage bool
		rounds           []round
		want             bool
	}{
		"the listing fails":          {rounds: []round{{0, true}}, want: true},
		"the server goes away":       {rounds: []round{{1, false}, {2, false}, {3, true}, {3, true}, {3, true}}, want: true},
		"revived":                    {crashed: true, rounds: []round{{0, false}, {0, false}, {0, false}}, want: true},
		"a small file is read again": {crashed: true, rounds: []round{{9, false}, {0, false}, {9, false}, {9, false}}, want: true},
		"comparing in an outage":     {crashed: true, compares: true, outage: true, rounds: make([]round, 3), want: true},
		"comparing after a crash":    {crashed: true, compares: true, rounds: make([]round, 3)},
		"running":                    {rounds: []round{{1, false}, {2, false}}},
		"waiting for a response":     {rounds: []round{{0, false}, {0, false}, {0, false}}},
		"failures beside progress":   {rounds: []round{{1, true}, {1, true}, {2, true}, {2, true}}},
		"running after a crash":      {crashed: true, rounds: []round{{1, false}, {2, false}, {3, false}}},
		"the server is back":         {rounds: []round{{0, true}, {1, false}, {2, false}, {3, false}}},
	} {
		m := &machine{Context: Context{Now: time.Unix(1e9, 0)}}
		m.Runs = []Run{{Status: StatusRunning}}
		m.activity = &activity{dispatcher: &dispatcher{}}
		m.Interrupted = c.crashed
		m.checkStall()
		m.Interrupted = false
		if c.outage {
			m.Outage.Since = m.Now
		}
		run := &Run{}
		for _, r := range c.rounds {
			m.activity.planning = planning{}
			if r.retries {
				m.activity.planning.reason = "the listing will be retried"
			}
			m.Now = m.Now.Add(time.Second)
			run.InFlight = r.inFlight
			if c.compares {
				run.Counts.Done[plan.Unchanged].Files++
			}
			m.noteHeadway(run)
			m.checkStall()
		}
		if m.Stalled != c.want {
			t.Errorf("%s: stalled is %t", name, m.Stalled)
		}
		m.Last().Status = StatusCanceled
		m.Work.Announce = true
		m.checkStall()
		if m.Stalled != c.want {
			t.Errorf("%s: stalled is %t while the run is still shown as running", name, m.Stalled)
		}
		m.Work.Announce = false
		m.checkStall()
		if m.Stalled {
			t.Errorf("%s: the next run would begin as stalled", name)
		}
	}
}
