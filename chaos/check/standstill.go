package check

import (
	"maps"
	"slices"
	"time"

	"godwit/chaos/history"
)

// maxStandstill is how long a job may stall while a healthy node could run it.
const maxStandstill = time.Minute

// step is a point in time at which a job started, made progress or finished.
type step struct {
	at time.Duration
	// due is set if the job is expected to make further progress after this point.
	due bool
}

// standstill is the longest interval in which a job was expected to make progress and did not.
type standstill struct {
	id            string
	since, length time.Duration
}

// nothingStandsStill checks guarantee L9: no job stalls for long while a healthy node could run it. It checks only the
// permanent-fault phase, in which all other nodes and all servers are healthy.
func nothingStandsStill(v *view) Result {
	var r Result
	all := v.standstills()
	for _, s := range all {
		if s.length > maxStandstill {
			r.violate(s.since, s.id, "it made no progress for %.0f s while only one node was broken", s.length.Seconds())
		}
	}
	return r.of(len(all), "transfers, syncs and tasks")
}

// standstills returns the longest stall of each job that was runnable during a permanent fault.
func (v *view) standstills() (all []standstill) {
	for _, f := range v.Faults {
		if !f.Fault.Permanent {
			continue
		}
		steps := v.transferSteps(f.Fault.Nodes)
		for _, e := range v.Advances {
			steps[e.Advance.Sync] = append(steps[e.Advance.Sync], step{e.At, !e.Advance.Ended})
		}
		for _, e := range v.Groups {
			// A failed delivery attempt does not count as progress.
			if g := e.Group; g.Task != "" && (g.Final || steps[g.ID] == nil) {
				steps[g.ID] = append(steps[g.ID], step{e.At, !g.Final})
			}
		}
		for _, id := range slices.Sorted(maps.Keys(steps)) {
			if s := longestStandstill(id, steps[id], f); s.length > 0 {
				all = append(all, s)
			}
		}
	}
	return all
}

func longestStandstill(id string, steps []step, during *history.Event) (longest standstill) {
	for i, s := range steps {
		since := max(s.at, during.At)
		until := during.End
		if i+1 < len(steps) {
			until = min(until, steps[i+1].at)
		}
		if s.due && until-since > longest.length {
			longest = standstill{id, since, until - since}
		}
	}
	return longest
}

// transferSteps returns the progress steps of each accepted transfer. A change of status or owner does not count as
// progress.
func (v *view) transferSteps(broken []string) map[string][]step {
	steps := map[string][]step{}
	for id, a := range v.accepted {
		steps[id] = []step{{a.at, true}}
	}
	last := map[string]history.Transfer{}
	for _, e := range v.Transfers {
		t := *e.Transfer
		before := last[t.ID]
		last[t.ID] = t
		a := v.accepted[t.ID]
		if a == nil {
			continue
		}
		due := !terminal(t.Status) && !t.Held
		if t.Done <= before.Done && due && !before.Held {
			continue
		}
		steps[t.ID] = append(steps[t.ID], step{e.At, due})
		// Waiting in a queue that is moving is not a stall. Credit this progress to the queued transfers on the same
		// healthy node or in the same group.
		for id, other := range last {
			if other.Status != "QUEUED" || v.accepted[id] == nil {
				continue
			}
			sameNode := other.Owner == t.Owner && !slices.Contains(broken, t.Owner)
			sameGroup := a.Group != "" && a.Group == v.accepted[id].Group
			if sameNode || sameGroup {
				steps[id] = append(steps[id], step{e.At, true})
			}
		}
	}
	return steps
}
