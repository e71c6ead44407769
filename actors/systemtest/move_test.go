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
	inCluster(t, 40, 0, func(c *testCluster) {
		c.source.Script = func(int, backend.Request) actorstest.Answer { return actorstest.Answer{Rate: partSize} }
		c.hook = func(call storagetest.Call) storagetest.Fault {
			if call.Op == storagetest.OpCreate && strings.HasSuffix(call.Name, slow) {
				return storagetest.Fault{Delay: 20 * time.Second}
			}
			return storagetest.Fault{}
		}
		first := c.start("n1")
		c.create(first, c.spec(running, oneConnection), true)
		var others sync.WaitGroup
		others.Go(func() { _, _, _ = first.Create(c.Context(), c.spec(slow), false) }) // it times out for the caller
		settle(time.Second)
		others.Go(func() {
			for range 12 {
				before := c.meter.count("received")
				pass(2 * time.Second)
				if c.meter.count("received") == before {
					c.Errorf("the download stands still at %v", time.Now())
					return
				}
			}
		})
		second := c.start("n2")
		others.Wait()
		if snap := c.completed(second, running); snap.Node != "n2" {
			c.Errorf("the download has ended on %s, want n2", snap.Node)
		}
	})
}
