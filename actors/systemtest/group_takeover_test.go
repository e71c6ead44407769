package systemtest

import (
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"godwit/actors"
	"godwit/actors/actorstest"
	"godwit/internal/speedtest"
	"godwit/storage/backend"
	"godwit/storage/storagetest"
	"godwit/transfer/errcode"
	"godwit/transfer/group"
)

// TestGroupMemberGoesOn kills a node that owns groups and runs some of their members, while members
// cannot be counted, as when shards move. The members that ran on that node still resume.
func TestGroupMemberGoesOn(t *testing.T) {
	speedtest.Slow(t)
	t.Parallel()
	inCluster(t, 8, 0, func(c *testCluster) {
		c.config = func(cfg *actors.Config) { cfg.HostRules = actorstest.HostConnections(300) }
		for i := range 3 {
			c.start(fmt.Sprintf("n%d", i+1))
		}
		c.slow()
		var ids []string
		for i := range 24 {
			name := fmt.Sprint("q", i)
			c.group(group.Spec{Name: name, Behavior: group.Serialized})
			ids = append(ids, name+"-member")
			c.create(c.any(i), c.spec(ids[i], ofGroup(name)), true)
		}
		settle(2 * time.Second)
		c.refused.set(func(_, kind string) bool { return kind == "census" })
		c.kill("n3", true)
		settle(time.Second)
		if got := c.running(ids); len(got) != len(ids) {
			t.Errorf("only %v run", got)
		}
	})
}

// TestGroupTurnHeldUntilRecorded makes a member wait for a retry while its record still shows it as
// running. A new owner would resume that member, so no other member may run.
func TestGroupTurnHeldUntilRecorded(t *testing.T) {
	t.Parallel()
	inCluster(t, 8, 0, func(c *testCluster) {
		var away atomic.Bool
		c.hook = func(call storagetest.Call) storagetest.Fault {
			if away.Load() && call.Op == storagetest.OpSwap && strings.HasSuffix(call.Name, "/t/t000") {
				return storagetest.Fault{Delay: time.Hour}
			}
			return storagetest.Fault{}
		}
		c.source.Script = func(_ int, r backend.Request) actorstest.Answer {
			switch first := strings.HasSuffix(r.URL, "t000"); {
			case first && away.Load():
				return refusing(errcode.StatusRetry, 503)
			case first && r.Offset == 0:
				return actorstest.Answer{Rate: partSize, Cut: 2 * partSize}
			}
			return actorstest.Answer{Rate: partSize}
		}
		for i := range 3 {
			c.start(fmt.Sprintf("n%d", i+1))
		}
		c.group(group.Spec{Name: "q", Behavior: group.Serialized})
		ids := c.queueUp(2, ofGroup("q"))
		settle(1500 * time.Millisecond)
		away.Store(true)
		settle(2 * time.Second)
		if len(c.source.Requests()) < 2 {
			t.Fatal("it has not tried again")
		}
		owner := c.get(c.any(0), ids[0]).Node
		away.Store(false) // for the next owner: the write of this one waits already
		c.kill(owner, true)
		if got := c.ends(ids); got[0] != ids[0] {
			t.Errorf("ended in the order %v", got)
		}
		c.checkMaxActive(1)
	})
}
