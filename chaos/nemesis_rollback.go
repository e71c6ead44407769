package chaos

import (
	"context"
	"fmt"
	mathrand "math/rand/v2"
	"time"

	"godwit/chaos/history"
	"godwit/chaos/nodes"
)

// rollbackNemeses make the state store lose its most recent writes. This weakens some guarantees, so these faults are
// used only in scenarios that list them explicitly.
var rollbackNemeses = []Nemesis{
	{
		Kind:   history.FaultRollback,
		About:  "the state store fails over to a replica that lacks up to 8 s",
		Needs:  needState | needReplica,
		Weight: 9,
		Plan:   planRollbackFault,
	},
	{
		Kind:   history.FaultRestore,
		About:  "the same while all nodes are down",
		Needs:  needState | needReplica,
		Weight: 1,
		Plan:   planRestoreFault,
	},
}

func planRollbackFault(m *mix, dice *mathrand.Rand) *plannedFault {
	lag := m.lasts(dice, 0.2, 8)
	if !m.replica.freeze() {
		return nil
	}
	promote := func(ctx context.Context) error { //nolint:unparam // the type undo has this result
		m.replica.promote()
		m.replica.release(ctx)
		return nil
	}
	return &plannedFault{
		hold:   lag,
		afresh: true,
		detail: fmt.Sprintf("by %.1f s", lag.Seconds()),
		begin:  func(context.Context) (undo, error) { return promote, nil },
	}
}

// lastRequests is how long store requests may remain in flight after their node is killed.
const lastRequests = 2 * time.Second

func planRestoreFault(m *mix, dice *mathrand.Rand) *plannedFault {
	s := planRollbackFault(m, dice)
	if s == nil {
		return nil
	}
	restore := func(ctx context.Context) error {
		defer m.replica.release(ctx)
		for _, n := range m.c.Nodes() {
			m.kill(n)
		}
		_ = nodes.Idle(ctx, lastRequests) // cancellation only shortens the pause
		m.replica.promote()
		return m.c.Each(ctx, m.c.Nodes(), func(n *nodes.Node, ctx context.Context) error { return m.revive(ctx, n, false) })
	}
	s.begin = func(context.Context) (undo, error) { return restore, nil }
	return s
}
