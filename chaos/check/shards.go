package check

import (
	"fmt"
	"slices"

	"godwit/chaos/history"
)

// workReturns checks guarantee L10: a repaired node completes transfers again.
func workReturns(v *view) Result {
	var r Result
	repairs := 0
	for _, f := range v.Faults {
		// Skip the fault if no transfers were created after the repair. The harness creates them only if all earlier
		// transfers have finished.
		isOffer := func(e *history.Event) bool { return e.At >= f.End && e.Call.Op == "create" }
		if !f.Fault.Permanent || !slices.ContainsFunc(v.Calls, isOffer) {
			continue
		}
		repairs++
		if v.firstResultAfter(f) == nil {
			r.violate(f.End, f.Fault.Nodes[0], "it completed no transfer in %.0f s after the end of %s", (v.End() - f.End).Seconds(), f.Fault.Kind)
		}
	}
	return r.of(repairs, "repairs")
}

// firstResultAfter returns the first transfer that was created after the fault and completed by the repaired node, or
// nil.
func (v *view) firstResultAfter(fault *history.Event) *history.Event {
	for _, e := range v.Transfers {
		t := e.Transfer
		a := v.accepted[t.ID]
		if a != nil && a.requested >= fault.End && t.Status == "COMPLETED" && t.Owner == fault.Fault.Nodes[0] {
			return e
		}
	}
	return nil
}

// maxMoves is how many times a shard may move while all nodes have the same fault: once to try another node, and once
// to move back.
const maxMoves = 2

// shardsStay checks guarantee L11: a fault shared by all nodes does not cause shards to be reassigned repeatedly.
func shardsStay(v *view) Result {
	var r Result
	judged := 0
	for _, f := range v.Faults {
		moves := v.shardMoves(f)
		if len(moves) == 0 {
			continue
		}
		judged += len(moves)
		if most := slices.Max(moves); most > maxMoves {
			restless := count(moves, func(n int) bool { return n > maxMoves })
			r.violate(f.At, fmt.Sprint("shard ", slices.Index(moves, most)),
				"it moved %d times while all nodes had %s; %d shards moved too often", most, f.Fault.Kind, restless)
		}
	}
	return r.of(judged, "shards")
}

// shardMoves returns how many times each shard moved during a fault that affects all nodes. It returns nil for other
// faults.
func (v *view) shardMoves(fault *history.Event) (moves []int) {
	if !fault.Fault.Everywhere {
		return nil
	}
	owners := map[int]string{}
	for _, e := range v.executedPuts(history.OwnersKey) {
		during := fault.At <= e.End && e.End <= fault.End
		for node, shards := range e.Store.Shards {
			for _, shard := range shards {
				for len(moves) <= shard {
					moves = append(moves, 0)
				}
				if during && owners[shard] != node {
					moves[shard]++
				}
				owners[shard] = node
			}
		}
	}
	return moves
}
