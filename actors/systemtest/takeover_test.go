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
	inCluster(t, 20, 3, func(c *testCluster) {
		c.slow()
		ids := c.createMany(24, oneConnection)
		settle(time.Second)
		c.kill("n3", true)
		settle(time.Second)
		killed := time.Now()
		c.kill("n2", true)
		c.start("n3")
		settle(time.Until(killed.Add(500 * time.Millisecond)))
		for i, snap := range c.getAll(ids) {
			if snap.State.Phase != transfer.PhaseRunning {
				t.Errorf("%s is %s half a second after the death of its node", ids[i], snap.State.Phase)
			}
		}
	})
}
