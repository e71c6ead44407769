package systemtest

import (
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"godwit/actors/actorstest"
	"godwit/storage/backend"
	"godwit/storage/storagetest"
	"godwit/transfer/errcode"
	"godwit/transfer/group"
)

// TestExplainDelayed explains a group member that waits for a retry. The member has no turn, but
// that is not the reason for its wait.
func TestExplainDelayed(t *testing.T) {
	t.Parallel()
	InCluster(t, 1, 3, func(c *Cluster) {
		c.Source.Script = func(int, backend.Request) actorstest.Answer {
			return actorstest.Answer{Err: &errcode.Error{Code: errcode.Connect, Message: "refused"}}
		}
		c.Group(group.Spec{Name: "q", Behavior: group.Serialized})
		id := c.queueUp(1, OfGroup("q"))[0]
		Settle(5 * time.Second)
		c.explains(id, "will be retried at")
	})
}

// TestExplainUnconfirmed explains a transfer whose completion group cannot record its membership.
func TestExplainUnconfirmed(t *testing.T) {
	t.Parallel()
	InCluster(t, 1, 0, func(c *Cluster) {
		var away atomic.Bool
		c.Hook = func(call storagetest.Call) storagetest.Fault {
			if away.Load() && call.Op == storagetest.OpSwap && strings.HasSuffix(call.Name, "/g/g") {
				return storagetest.Refused()
			}
			return storagetest.Fault{}
		}
		c.Start("n1")
		c.Completion("g")
		away.Store(true)
		created := make(chan error, 1)
		go func() {
			_, _, err := c.Any(0).Create(c.Context(), c.Spec("a", InGroup("g")), true)
			created <- err
		}()
		if err := <-created; err == nil {
			c.Fatal("it was accepted although its group is not")
		}
		c.explains("a", "completion group g has not confirmed the transfer")
		away.Store(false)
		c.Completed(c.Any(0), "a")
	})
}
