package check

import (
	"slices"
	"time"

	"godwit/chaos/history"
)

// Recovery is how soon after a node fails the remaining nodes must accept all new calls. Since a call may wait 10 s for
// its shard, this corresponds to the 30 s that docs/failures.md specifies for a partitioned node.
const Recovery = 20 * time.Second

// othersTakeOver checks guarantee L5: soon after a node fails permanently, the other nodes accept all new transfers on
// the first attempt. L1 and L3 then require those transfers to finish.
func othersTakeOver(v *view) Result {
	var r Result
	asked := map[string]bool{}
	for _, f := range v.Faults {
		if !f.Fault.Permanent {
			continue
		}
		for _, e := range v.Calls {
			c := e.Call
			if c.Op != "create" || asked[c.ID] || e.At < f.At+Recovery || slices.Contains(f.Fault.Nodes, e.Node) {
				continue
			}
			asked[c.ID] = true
			if c.Outcome != history.OK {
				r.violate(e.At, c.ID, "%s did not accept it %.0f s after %s of %v began: %q",
					e.Node, (e.At - f.At).Seconds(), f.Fault.Kind, f.Fault.Nodes, c.Code)
			}
		}
	}
	return r.of(len(asked), "new transfers")
}
