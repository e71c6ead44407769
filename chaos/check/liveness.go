package check

import (
	"slices"
	"time"

	"godwit/chaos/history"
)

// Recovery is how soon after a node has stopped working the others must accept each new call. Such a call
// may wait 10 s for its shard, so this allows the 30 s that docs/failures.md gives for a node that is cut off.
const Recovery = 20 * time.Second

// othersTakeOver checks promise L5: when a node is broken for good, the others soon accept all new
// work at the first attempt. L1 and L3 then require that the work ends.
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
