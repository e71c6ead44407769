package cluster_test

import (
	"testing"
	"time"

	"godwit/cluster/placement"
)

func TestLoadsReachAllMembers(t *testing.T) {
	inBubble(t, 1, func(t *testing.T, w *world) {
		nodes := w.startMany(3)
		w.within(5*time.Second, "all have joined", func() bool { return len(nodes[0].Topology().Members) == 3 })
		load := placement.Load{
			Slots: 1, Running: 2, Waiting: 3, WaitingHigh: 4, Speed: 5, Server: 1 << 63, Preemptible: 6, Turnover: 7, TurnoverHigh: 8,
			Remaining: 1 << 40, Rate: 9, Closed: true, Moving: true, SlowSource: true, Helps: "n2", Spare: placement.Spare{Lossless: 12, Lossy: 13},
		}
		load.Offers[len(load.Offers)-1] = placement.Offer{Total: 11, Smallest: 10}
		known := func() bool { return nodes[1].Loads()["n1"] == load && nodes[2].Loads()["n1"] == load }
		nodes[0].SetLoad(load)
		w.within(100*time.Millisecond, "the load has arrived", known)
		if loads := nodes[0].Loads(); len(loads) != 1 || loads["n1"] != load {
			t.Errorf("n1 has the loads %+v, want only its own", loads)
		}

		w.network.Drop(1)
		load.Running++
		nodes[0].SetLoad(load)
		w.network.Drop(0)
		w.within(5*time.Second, "probes have made up for the lost datagrams", known)

		w.crash(nodes[0])
		w.within(20*time.Second, "the load of a dead node is gone", func() bool { return len(nodes[1].Loads()) == 0 })
	})
}
