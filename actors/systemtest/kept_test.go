package systemtest

import (
	"fmt"
	"testing"
	"time"

	"godwit/actors"
	"godwit/actors/actorstest"
	"godwit/internal/speedtest"
	"godwit/transfer"
)

// TestClusterMeets lets two nodes accept transfers for all shards before they know each other. That
// happens when all nodes start together, or after a partition that outlasts the retention of dead
// members. Once they meet, the transfers that each accepted for the other's shards run.
func TestClusterMeets(t *testing.T) {
	t.Parallel()
	InCluster(t, 1, 0, func(c *Cluster) {
		c.Config = func(cfg *actors.Config) { cfg.Slots = 2 }
		c.Start("n1")
		c.Start("n2")
		c.Mu.Lock()
		for _, self := range []string{"n1", "n2"} {
			c.version++
			c.Systems[self].SetTopology(actors.Topology{Version: c.version, Members: []actors.Member{*c.members[self]}})
		}
		c.Mu.Unlock()
		Settle(time.Second)
		c.Slow()
		var ids []string
		for i := range 12 {
			id := fmt.Sprintf("t%03d", i)
			c.Create(c.Systems[[]string{"n1", "n2"}[i%2]], c.Spec(id, OneConnection), true)
			ids = append(ids, id)
		}
		c.announceTopology()
		Settle(20 * time.Second)
		page, err := c.Any(0).List(c.Context(), actors.Query{Limit: 100})
		if err != nil || len(page.Transfers) != len(ids) {
			c.Errorf("%d of %d are listed, %v", len(page.Transfers), len(ids), err)
		}
		for i, id := range ids {
			if got := c.Get(c.Any(i), id); got.State.Phase != transfer.PhaseCompleted {
				c.Errorf("%s is %s on %s", id, got.State.Phase, got.Node)
			}
		}
	})
}

// TestClusterOverlookedRunsOnce makes a node run transfers from shards that it had released to
// another node, which it considers dead. The other node does not also run these transfers when it
// gets a request for them.
func TestClusterOverlookedRunsOnce(t *testing.T) {
	speedtest.Slow(t)
	t.Parallel()
	InCluster(t, 20, 0, func(c *Cluster) {
		c.Start("n2")
		c.Start("n1")
		Settle(2 * time.Second)
		c.Slow()
		heal := c.partitionFrom("n2", "n1")
		var ids []string
		for i := range 12 {
			id := fmt.Sprintf("t%03d", i)
			c.Create(c.Systems["n2"], c.Spec(id, OneConnection), true)
			ids = append(ids, id)
		}
		Settle(2 * time.Second)
		for _, id := range ids {
			c.Get(c.Systems["n1"], id)
		}
		Settle(3 * time.Second)
		for _, id := range ids {
			if got := c.Get(c.Systems["n2"], id); got.Epoch > 1 {
				t.Errorf("%s was taken by %s", id, got.Node)
			}
		}
		heal()
		for i, id := range ids {
			c.Completed(c.Any(i), id)
		}
	})
}

// TestClusterOverlookedTakesOnce makes a node take over the running transfers of a node that it
// considers dead, with a store that rejects stale owners. The other node does not take them back
// before the two see each other.
func TestClusterOverlookedTakesOnce(t *testing.T) {
	speedtest.Slow(t)
	t.Parallel()
	InCluster(t, 30, 0, func(c *Cluster) {
		c.Objects = actorstest.NewObjects(S3Limits())
		c.Start("n2")
		c.Start("n1")
		Settle(2 * time.Second)
		c.Slow()
		ids := c.CreateMany(12, OneConnection)
		Settle(2 * time.Second)
		heal := c.partitionFrom("n2", "n1")
		Settle(20 * time.Second)
		for _, id := range ids {
			if got := c.Get(c.Systems["n2"], id); got.Epoch > 2 {
				t.Errorf("%s was taken %d times", id, got.Epoch-1)
			}
		}
		heal()
		for i, id := range ids {
			c.Completed(c.Any(i), id)
		}
	})
}
