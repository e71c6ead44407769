package check

import (
	"maps"
	"slices"
	"time"

	"godwit/chaos/history"
)

// maxIdle is how long a node may stay idle while a slow node has transfers.
const maxIdle = 20 * time.Second

// nobodyIdles checks guarantee L8: no node stays idle for long while a slow node has transfers that could migrate. It
// applies only while a slow node is the sole fault and all transfers are able to migrate.
func nobodyIdles(v *view) Result {
	var r Result
	phases := 0
	for _, f := range v.Faults {
		if f.Fault.Kind != history.FaultStraggler {
			continue
		}
		phases++
		slow := f.Fault.Nodes[0]
		for _, node := range v.nodesAliveAt(f.At) {
			if since, found := v.idlesBeside(node, slow, f); found {
				r.violate(since, node, "had no transfer for more than %v while the slow node %s had one", maxIdle, slow)
			}
		}
	}
	return r.of(phases, "phases with a slow node")
}

// nodesAliveAt returns the nodes that were running at the given time.
func (v *view) nodesAliveAt(at time.Duration) []string {
	alive := map[string]bool{}
	for _, e := range v.Processes {
		switch {
		case e.At > at:
		case e.Process.Step == history.StepEnd:
			delete(alive, e.Node)
		default:
			alive[e.Node] = true
		}
	}
	return slices.Sorted(maps.Keys(alive))
}

// idlesBeside reports whether node was idle for longer than maxIdle during the given phase while the slow node was
// busy. If so, it also returns when the idle period began.
func (v *view) idlesBeside(node, slow string, phase *history.Event) (since time.Duration, found bool) {
	owners := map[string]string{}
	has := func(node string) bool { return slices.Contains(slices.Collect(maps.Values(owners)), node) }
	for _, e := range v.Transfers {
		if e.At < phase.At || e.At > phase.End {
			continue
		}
		switch {
		case has(node) || !has(slow):
			since = e.At
		case e.At-since > maxIdle:
			return since, true
		}
		owners[e.Transfer.ID] = e.Transfer.Owner
		if e.Transfer.Final {
			delete(owners, e.Transfer.ID)
		}
	}
	return since, !has(node) && has(slow) && phase.End-since > maxIdle
}
