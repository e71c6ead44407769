package systemtest

import (
	"testing"
	"time"

	"godwit/internal/speedtest"
	"godwit/transfer"
)

// TestClusterSecondDeath kills one node, and then kills a second node that has taken over some of
// its transfers, just as the first node restarts. No transfer may wait for a connection while other
// transfers hold extra ones.
func TestClusterSecondDeath(t *testing.T) {
	speedtest.Slow(t)
	t.Parallel()
	InCluster(t, 20, 3, func(c *Cluster) {
		c.Slow()
		ids := c.CreateMany(24, OneConnection)
		Settle(time.Second)
		c.Kill("n3", true)
		Settle(time.Second)
		killed := time.Now()
		c.Kill("n2", true)
		c.Start("n3")
		Settle(time.Until(killed.Add(500 * time.Millisecond)))
		for i, view := range c.GetAll(ids) {
			if view.State.Phase != transfer.PhaseRunning {
				t.Errorf("%s is %s half a second after the death of its node", ids[i], view.State.Phase)
			}
		}
	})
}
