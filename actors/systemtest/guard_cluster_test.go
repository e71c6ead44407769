package systemtest

import (
	"sync/atomic"
	"testing"
	"time"

	"godwit/actors"
	"godwit/internal/webhook"
	"godwit/transfer/task"
)

// TestPausedAttempt freezes a node between recording an attempt and delivering it, until its lease
// is revoked and rewritten. The next incarnation makes the delivery meanwhile, and the earlier
// incarnation's attempt is never executed.
func TestPausedAttempt(t *testing.T) {
	t.Parallel()
	var paused atomic.Bool
	var revoke func()
	rendering := func(cfg *actors.Config) {
		render := cfg.TaskActions.Finished
		cfg.TaskActions.Finished = func(id string, at time.Time, c *actors.Completion, members [][]byte) (webhook.Event, error) {
			if paused.CompareAndSwap(false, true) {
				revoke()
				Pass(time.Minute)
			}
			return render(id, at, c, members)
		}
	}
	InCluster(t, 1, 0, func(c *Cluster) {
		r := c.WithReceiver()
		with := c.Config
		revoke = c.revoke
		c.Config = func(cfg *actors.Config) {
			with(cfg)
			rendering(cfg)
		}
		c.Start("n1")
		c.Fired("g", 1)
		Settle(2 * time.Minute)
		group, err := c.Any(0).Completion(c.Context(), "g")
		if err != nil {
			c.Fatal(err)
		}
		if n := len(r.IDs()); n != 1 || !paused.Load() {
			c.Errorf("%d deliveries", n)
		}
		if got := c.GetTask(group.State.TaskID); got.Phase != task.PhaseSucceeded {
			c.Errorf("the task is %+v", got)
		}
	})
}
