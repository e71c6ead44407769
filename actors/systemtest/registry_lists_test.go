package systemtest

import (
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"godwit/internal/faulttest"
	"godwit/storage/storagetest"
)

// TestFewLists counts the list requests needed to start a node, and to take over a dead node's
// third of the shards. There must not be one request per shard.
func TestFewLists(t *testing.T) {
	t.Parallel()
	InCluster(t, 1, 0, func(c *Cluster) {
		var lists atomic.Int32
		c.Hook = func(call storagetest.Call) storagetest.Fault {
			if call.Op == storagetest.OpList && strings.HasPrefix(call.Name, "shards/") {
				faulttest.Hit(t)
				lists.Add(1)
			}
			return storagetest.Fault{}
		}
		for _, name := range []string{"n1", "n2", "n3"} {
			c.Start(name)
			Settle(10 * time.Second)
		}
		started := lists.Swap(0)
		ids := c.CreateMany(20)
		c.Kill("n2", true)
		Settle(10 * time.Second)
		for i, id := range ids {
			c.Completed(c.Any(i), id)
		}
		if took := lists.Load(); started > 20 || took > 20 {
			c.Errorf("%d lists to start three nodes, %d to go on without one of them", started, took)
		}
	})
}
