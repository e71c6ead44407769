package chaos

import (
	"context"
	mathrand "math/rand/v2"
	"slices"

	"godwit/chaos/nodes"
)

// faultUpgrade is the fault kind that replaces a node's binary.
const faultUpgrade = "upgrade"

var upgradeNemeses = []Nemesis{
	{
		Kind:   faultUpgrade,
		About:  "restart one node after another with the new version, and then with the old one again",
		Needs:  needOld,
		Weight: 90,
		Plan:   planUpgradeFault,
	},
}

// planUpgradeFault plans the next step of a rolling upgrade. Once all nodes run the same version, it starts rolling out
// the other version.
func planUpgradeFault(m *mix, dice *mathrand.Rand) *plannedFault {
	if !slices.ContainsFunc(m.c.Nodes(), func(n *nodes.Node) bool { return n.Binary() != m.rollingOut }) {
		if m.rollingOut == m.opts.Binary {
			m.rollingOut = m.opts.OldBinary
		} else {
			m.rollingOut = m.opts.Binary
		}
	}
	n := m.take(dice)
	if n == nil {
		return nil
	}
	if n.Binary() == m.rollingOut {
		m.mu.Lock()
		defer m.mu.Unlock()
		delete(m.held, n)
		return nil
	}
	n.SetBinary(m.rollingOut)
	detail := "to the new version"
	if m.rollingOut == m.opts.OldBinary {
		detail = "to the old version"
	}
	return &plannedFault{
		nodes:    []*nodes.Node{n},
		detail:   detail,
		graceful: true,
		begin: func(ctx context.Context) (undo, error) {
			return func(ctx context.Context) error { return m.revive(ctx, n, false) }, m.terminate(ctx, n)
		},
	}
}
