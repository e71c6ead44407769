package systemtest

import (
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"godwit/actors/actorstest"
	"godwit/actors/record"
	"godwit/cluster/placement"
	"godwit/storage/backend"
	"godwit/storage/storagetest"
)

// A shard cannot move to another node while the write of a new transfer's record waits for a
// throttled store.
func TestDownloadRunsUntilItsShardCanLeave(t *testing.T) {
	t.Parallel()
	home := placement.Table([]placement.Member{{Name: "n1"}, {Name: "n2"}}, record.Shards)
	find := func(prefix string, matches func(shard int) bool) string {
		for i := 0; ; i++ {
			if id := fmt.Sprint(prefix, i); matches(record.ShardOf(id)) {
				return id
			}
		}
	}
	running := find("running", func(shard int) bool { return home[shard] == "n2" })
	slow := find("slow", func(shard int) bool { return shard == record.ShardOf(running) })
	InCluster(t, 40, 0, func(c *Cluster) {
		c.Source.Script = func(int, backend.Request) actorstest.Answer { return actorstest.Answer{Rate: PartSize} }
		c.Hook = func(call storagetest.Call) storagetest.Fault {
			if call.Op == storagetest.OpCreate && strings.HasSuffix(call.Name, slow) {
				return storagetest.Fault{Delay: 20 * time.Second}
			}
			return storagetest.Fault{}
		}
		first := c.Start("n1")
		c.Create(first, c.Spec(running, OneConnection), true)
		var others sync.WaitGroup
		others.Go(func() { _, _, _ = first.Create(c.Context(), c.Spec(slow), false) }) // it times out for the caller
		Settle(time.Second)
		others.Go(func() {
			for range 12 {
				before := c.Meter.Count("received")
				Pass(2 * time.Second)
				if c.Meter.Count("received") == before {
					c.Errorf("the download stands still at %v", time.Now())
					return
				}
			}
		})
		second := c.Start("n2")
		others.Wait()
		if view := c.Completed(second, running); view.Node != "n2" {
			c.Errorf("the download has ended on %s, want n2", view.Node)
		}
	})
}
