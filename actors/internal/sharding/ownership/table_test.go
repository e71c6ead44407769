package ownership

import "testing"

// A barred node may request a shard before the new owner has begun with it, or while the owner drains.
func TestIdleShardIsNotGivenToABarredNode(t *testing.T) {
	self := Owner{"self", "1"}
	barred := Owner{"barred", "1"}
	for drains, want := range map[bool]Row{false: {Owner: self}, true: {}} {
		v := &view{
			Proposed: []string{self.Node},
			Ended:    func(Owner) bool { return false },
			Barred:   func(o Owner) bool { return o == barred },
			Yields:   func(int) bool { return drains },
		}
		held := newHeldShards(self, 1)
		table := Table{{Owner: self, Next: barred}}
		held.apply(table, v)
		if held.isActive(0) {
			t.Error("work has begun, although a write that grants the request may be under way")
		}
		plan, _ := held.plan(table, v)
		held.apply(plan, v)
		if plan[0] != want || held.isActive(0) == drains {
			t.Errorf("drains: %v; the row is %v, active: %v", drains, plan[0], held.isActive(0))
		}
	}
}

// isActive reports whether the node may write records of a shard.
func (h *heldShards) isActive(shard int) bool { return h.states[shard] != idle }
