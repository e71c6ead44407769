package cluster_test

import (
	"testing"
	"time"

	"godwit/cluster"
)

// TestSeedReturns lets the only seed leave gracefully and restart without any node to join. The
// other nodes find it.
func TestSeedReturns(t *testing.T) {
	inBubble(t, 3, func(t *testing.T, w *world) {
		alone := func(c *cluster.Config) { c.Seeds = nil }
		first := w.start("n1", 1, alone)
		others := []*process{w.start("n2", 1), w.start("n3", 1)}
		time.Sleep(70 * time.Second)
		if err := first.Leave(t.Context()); err != nil {
			t.Error(err)
		}
		w.crash(first)
		time.Sleep(time.Second)
		again := w.start("n1", 2, alone)
		nodes := append(others, again)
		w.within(10*time.Second, "all see all", func() bool { return all(nodes, names(nodes)) })
	})
}
