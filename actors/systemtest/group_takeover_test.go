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
	InCluster(t, 8, 0, func(c *Cluster) {
		c.Config = func(cfg *actors.Config) { cfg.HostRules = actorstest.HostConnections(300) }
		for i := range 3 {
			c.Start(fmt.Sprintf("n%d", i+1))
		}
		c.Slow()
		var ids []string
		for i := range 24 {
			name := fmt.Sprint("q", i)
			c.Group(group.Spec{Name: name, Behavior: group.Serialized})
			ids = append(ids, name+"-member")
			c.Create(c.Any(i), c.Spec(ids[i], OfGroup(name)), true)
		}
		Settle(2 * time.Second)
		c.Refused.Set(func(_, kind string) bool { return kind == "census" })
		c.Kill("n3", true)
		Settle(time.Second)
		if got := c.Running(ids); len(got) != len(ids) {
			t.Errorf("only %v run", got)
		}
	})
}

// TestGroupPermitHeldUntilRecorded makes a member wait for a retry while its record still shows it as
// running. A new owner would resume that member, so no other member may run.
func TestGroupPermitHeldUntilRecorded(t *testing.T) {
	t.Parallel()
	InCluster(t, 8, 0, func(c *Cluster) {
		var away atomic.Bool
		c.Hook = func(call storagetest.Call) storagetest.Fault {
			if away.Load() && call.Op == storagetest.OpSwap && strings.HasSuffix(call.Name, "/t/t000") {
				return storagetest.Fault{Delay: time.Hour}
			}
			return storagetest.Fault{}
		}
		c.Source.Script = func(_ int, r backend.Request) actorstest.Answer {
			switch first := strings.HasSuffix(r.URL, "t000"); {
			case first && away.Load():
				return Refusing(errcode.StatusRetry, 503)
			case first && r.Offset == 0:
				return actorstest.Answer{Rate: PartSize, Cut: 2 * PartSize}
			}
			return actorstest.Answer{Rate: PartSize}
		}
		for i := range 3 {
			c.Start(fmt.Sprintf("n%d", i+1))
		}
		c.Group(group.Spec{Name: "q", Behavior: group.Serialized})
		ids := c.queueUp(2, OfGroup("q"))
		Settle(1500 * time.Millisecond)
		away.Store(true)
		Settle(2 * time.Second)
		if len(c.Source.Requests()) < 2 {
			t.Fatal("it has not tried again")
		}
		owner := c.Get(c.Any(0), ids[0]).Node
		away.Store(false) // for the next owner: the write of this one waits already
		c.Kill(owner, true)
		if got := c.ends(ids); got[0] != ids[0] {
			t.Errorf("ended in the order %v", got)
		}
		c.checkMaxActive(1)
	})
}
