package chaos

import (
	"context"
	"fmt"
	mathrand "math/rand/v2"
	"time"

	"godwit/chaos/nodes"
	"godwit/chaos/proxy"
	"godwit/syncs/pages"
)

// syncNemeses inject faults while a sync is modifying its destination, which randomly timed faults rarely do. They need
// a simulation, because otherwise a request to the destination cannot be attributed to a node.
var syncNemeses = []Nemesis{
	{
		Kind:   "kill.copy",
		About:  "a node dies when it writes a file of a sync, done or not",
		Needs:  needSimulation | needSyncs,
		Weight: 10,
		Plan:   planBatchFault("put"),
	},
	{
		Kind:   "kill.delete",
		About:  "a node dies when it deletes a file of a sync, done or not",
		Needs:  needSimulation | needSyncs,
		Weight: 6,
		Plan:   planBatchFault("delete"),
	},
	{
		Kind:   "kill.page",
		About:  "a node dies before it stores the plan of a sync or the results of a batch",
		Needs:  needSimulation | needSyncs,
		Weight: 3,
		Plan:   planPageFault,
	},
	{
		Kind:   "store.lease",
		About:  "a node loses the state store while it repeats a write to a destination",
		Needs:  needSimulation,
		Weight: 5,
		Plan:   planLeaseFault,
	},
	{
		Kind:   "store.unconfirmed",
		About:  "writes of a sync are done, but neither a response nor a look at the object confirms them",
		Needs:  needSimulation | needSyncs,
		Weight: 3,
		Plan:   planUnconfirmedFault,
	},
	{
		Kind:   "store.replay",
		About:  "writes of a sync arrive again after later ones",
		Needs:  needObjects | needSyncs,
		Weight: 3,
		Plan:   planStoreFault(proxy.Rule{Ops: []string{"put"}, Key: copyFolder, Do: proxy.Duplicate}),
	},
}

// planBatchFault kills a node during one of its next requests of type op to a sync's destination.
func planBatchFault(op string) func(*mix, *mathrand.Rand) *plannedFault {
	return func(m *mix, dice *mathrand.Rand) *plannedFault {
		rule := proxy.Rule{Ops: []string{op}, Key: copyFolder, Nth: 1 + dice.IntN(2), Do: oneOf(dice, proxy.Drop, proxy.Lose, proxy.Lose)}
		s := m.killAt(dice, rule, fmt.Sprintf("%s at request %d", rule.Do, rule.Nth))
		if s != nil {
			m.load.hurrySyncs()
		}
		return s
	}
}

// planPageFault plans a fault that kills a node while it writes a page of a sync's file list. If that page holds a
// batch's results, the files have been copied but the next owner has no record of it.
func planPageFault(m *mix, dice *mathrand.Rand) *plannedFault {
	rule := proxy.Rule{Ops: []string{"put"}, Key: pages.Root, Nth: 1 + dice.IntN(3), Do: proxy.Drop}
	return m.killAt(dice, rule, fmt.Sprintf("at page %d", rule.Nth))
}

// planUnconfirmedFault plans a fault that drops the responses to a sync's writes to S3, so that the sync retries writes
// that already succeeded while its source keeps changing.
func planUnconfirmedFault(m *mix, dice *mathrand.Rand) *plannedFault {
	s := planStoreFault(proxy.Rule{Ops: []string{"put", "head"}, Key: copyFolder, Do: proxy.Lose})(m, dice)
	if s != nil {
		m.load.hurrySyncs()
	}
	return s
}

// planLeaseFault plans a fault that rejects one of a node's writes to a destination, followed by all of its state store
// requests. Retries of the write are delayed so that they continue after the node's lease expires.
func planLeaseFault(m *mix, dice *mathrand.Rand) *plannedFault {
	writes := proxy.Rule{Ops: []string{"put", "delete"}, Scope: proxy.Data, Do: proxy.Refuse}
	decide := lasting(14, 20, func(ctx context.Context, m *mix, n *nodes.Node, _ int) (undo, error) {
		first := writes
		first.Node = n.Name
		slow := first
		slow.Delay = proxy.Delay{Min: 4 * time.Second}
		var heals []undo
		m.load.hurrySyncs()
		m.ambush(ctx, first, func() {
			heals = []undo{m.disturb(slow), m.disturb(proxy.Rule{Node: n.Name, Scope: proxy.State, Do: proxy.Refuse})}
		})
		return undoAll(heals), nil
	})
	return decide(m, dice)
}
