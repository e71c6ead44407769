package ownership

import (
	"slices"
	"testing"

	"godwit/cluster/placement"
)

// settle lets managers take turns with a table, each with its own topology, until none of them changes it.
func settle(t *testing.T, table Table, topologies map[*Manager]*placement.Topology) Table {
	t.Helper()
	const mostRounds = 20
	for range mostRounds {
		before := table
		for k, topology := range topologies {
			k.table = table
			v, _ := k.view(t.Context(), topology)
			orders := k.shards.apply(table, v)
			for _, n := range orders.Finish {
				k.shards.finished(n, orders.Number)
			}
			table, _ = k.shards.plan(table, v)
			k.shards.apply(table, v)
		}
		if slices.Equal(before, table) {
			return table
		}
	}
	t.Fatalf("the table still changes after %d rounds", mostRounds)
	return nil
}

// A node knows before the others that it may work again.
func TestShardsWaitUntilTheirOwnerKnowsThatANodeIsBack(t *testing.T) {
	const shards = 16
	a := placement.Member{Name: "a", Incarnation: "1"}
	b := placement.Member{Name: "b", Incarnation: "1"}
	for name, was := range map[string]placement.Member{
		"held":     {Name: b.Name, Incarnation: b.Incarnation, Held: true},
		"cordoned": {Name: b.Name, Incarnation: b.Incarnation, Cordoned: true},
	} {
		t.Run(name, func(t *testing.T) {
			owner := NewManager(Config{Self: Owner{a.Name, a.Incarnation}, Shards: shards})
			other := NewManager(Config{Self: Owner{b.Name, b.Incarnation}, Shards: shards})
			earlier := &placement.Topology{Members: []placement.Member{a, was}}
			now := &placement.Topology{Members: []placement.Member{a, b}}
			table := settle(t, make(Table, shards), map[*Manager]*placement.Topology{owner: earlier, other: earlier})

			table = settle(t, table, map[*Manager]*placement.Topology{owner: earlier, other: now})
			if slices.ContainsFunc(table, func(row Row) bool { return row.Owner != owner.cfg.Self }) {
				t.Errorf("before the owner has the news, the table is %v; want no shard moved", table)
			}

			table = settle(t, table, map[*Manager]*placement.Topology{owner: now, other: now})
			for n, want := range placement.Table(now.Members, shards) {
				if got := table[n].Owner.Node; got != want {
					t.Errorf("after the news, shard %d is at %s, want %s", n, got, want)
				}
			}
		})
	}
}

func TestDefaultOwnersAreComputedOncePerTopology(t *testing.T) {
	mgr := NewManager(Config{Self: Owner{"a", "1"}, Shards: 16})
	topology := &placement.Topology{Members: []placement.Member{{Name: "a", Incarnation: "1"}}}
	first, _ := mgr.view(t.Context(), topology)
	second, _ := mgr.view(t.Context(), topology)
	if &first.Proposed[0] != &second.Proposed[0] {
		t.Error("the default owners were computed again for the same topology")
	}
}
