package systemtest

import (
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"godwit/actors"
	"godwit/internal/speedtest"
	"godwit/storage/storagetest"
	"godwit/transfer"
	"godwit/transfer/errcode"
	"godwit/transfer/request"
)

// partitionFrom makes one node believe that a second node has ended, until heal is called. The
// second node does not notice.
func (c *Cluster) partitionFrom(by, missed string) (heal func()) {
	tell := func(state actors.MemberState) {
		c.Mu.Lock()
		defer c.Mu.Unlock()
		c.version++
		t := actors.Topology{Version: c.version}
		for _, name := range []string{"n1", "n2"} {
			m := *c.members[name]
			if name == missed {
				m.State = state
			}
			t.Members = append(t.Members, m)
		}
		c.Systems[by].SetTopology(t)
	}
	tell(actors.MemberDead)
	Settle(5 * time.Second)
	return func() {
		tell(actors.MemberAlive)
		Settle(10 * time.Second)
	}
}

// createWhilePartitioned creates transfers on n2, started or not, while it believes that n1 has
// ended.
func (c *Cluster) createWhilePartitioned(start bool) []string {
	c.Helper()
	heal := c.partitionFrom("n2", "n1")
	var ids []string
	for i := range 12 {
		id := fmt.Sprintf("t%03d", i)
		c.Create(c.Systems["n2"], c.Spec(id, OneConnection), start)
		ids = append(ids, id)
	}
	heal()
	return ids
}

// TestClusterOverlookedIsNotDenied has one node accept transfers for the shards of a second node,
// without the second node's knowledge. It then requests these transfers from the second node.
func TestClusterOverlookedIsNotDenied(t *testing.T) {
	t.Parallel()
	InCluster(t, 2, 2, func(c *Cluster) {
		n1 := c.Systems["n1"]
		for i, id := range c.createWhilePartitioned(false) {
			switch i % 4 {
			case 0:
				c.Want(n1, id, transfer.PhaseIdle)
			case 1:
				c.Command(n1, id, transfer.Start{})
				c.Completed(n1, id)
			case 2:
				if view, created, err := n1.Create(c.Context(), c.Spec(id, OneConnection), false); err != nil || created || view.State.Spec.ID != id {
					c.Errorf("%s again: %v, %v", id, created, err)
				}
			case 3:
				_, _, err := n1.Create(c.Context(), c.Spec(id, func(s *request.Spec) { s.Retries = 7 }), false)
				c.Code(err, errcode.IDConflict)
			}
		}
		_, err := n1.Get(c.Context(), "nobody")
		c.Code(err, errcode.NotFound)
		_, err = n1.Command(c.Context(), "nobody", transfer.Start{}, "")
		c.Code(err, errcode.NotFound)
	})
}

// TestClusterOverlookedRuns checks that transfers accepted for another node's shards run without
// any request for them.
func TestClusterOverlookedRuns(t *testing.T) {
	t.Parallel()
	InCluster(t, 2, 2, func(c *Cluster) {
		c.Config = func(cfg *actors.Config) { cfg.Slots = 1 }
		c.Slow()
		ids := c.createWhilePartitioned(true)
		Settle(2 * time.Hour)
		for i, id := range ids {
			c.Want(c.Any(i), id, transfer.PhaseCompleted)
			c.CheckResult(id)
		}
	})
}

// TestClusterUnknownWithoutStore requests an unknown transfer while the store is unavailable, so
// the transfer may exist.
func TestClusterUnknownWithoutStore(t *testing.T) {
	t.Parallel()
	InCluster(t, 2, 0, func(c *Cluster) {
		var away atomic.Bool
		var reads atomic.Int32
		c.Hook = func(call storagetest.Call) storagetest.Fault {
			if strings.HasSuffix(call.Name, "/nobody") {
				reads.Add(1)
				if away.Load() {
					return storagetest.Refused()
				}
			}
			return storagetest.Fault{}
		}
		n1 := c.Start("n1")
		away.Store(true)
		_, err := n1.Get(c.Context(), "nobody")
		c.Code(err, errcode.StoreUnavailable)
		_, err = n1.Command(c.Context(), "nobody", transfer.Start{}, "")
		c.Code(err, errcode.StoreUnavailable)
		if err := n1.Alive(c.Context()); err != nil {
			c.Errorf("not alive without the store: %v", err)
		}
		away.Store(false)
		before := reads.Load()
		_, err = n1.Get(c.Context(), "nobody")
		c.Code(err, errcode.NotFound)
		if n := reads.Load() - before; n != 1 {
			c.Errorf("%d reads for one request", n)
		}
	})
}

// TestClusterSplitAndDeath kills one half of a split cluster. The surviving half finds the
// transfers that the dead half had accepted.
func TestClusterSplitAndDeath(t *testing.T) {
	speedtest.Slow(t)
	t.Parallel()
	InCluster(t, 2, 2, func(c *Cluster) {
		c.split("n1", "n2")
		Settle(5 * time.Second)
		var ids []string
		for i := range 12 {
			id := fmt.Sprintf("t%03d", i)
			c.accept("n1", "n2", id, false)
			ids = append(ids, id)
		}
		c.announceTopology() // but what one says to the other is still lost
		Settle(time.Second)
		c.listed(c.Systems["n1"], ids, actors.Query{Limit: 100})
		c.Kill("n2", true)
		Settle(10 * time.Second)
		page, err := c.Systems["n1"].List(c.Context(), actors.Query{Limit: 100})
		if err != nil || len(page.Transfers) != len(ids) {
			c.Errorf("%d of %d are listed, %v", len(page.Transfers), len(ids), err)
		}
	})
}
