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
				pass(time.Minute)
			}
			return render(id, at, c, members)
		}
	}
	inCluster(t, 1, 0, func(c *testCluster) {
		r := c.withReceiver()
		with := c.config
		revoke = c.revoke
		c.config = func(cfg *actors.Config) {
			with(cfg)
			rendering(cfg)
		}
		c.start("n1")
		c.fired("g", 1)
		settle(2 * time.Minute)
		group, err := c.any(0).Completion(c.Context(), "g")
		if err != nil {
			c.Fatal(err)
		}
		if n := len(r.ids()); n != 1 || !paused.Load() {
			c.Errorf("%d deliveries", n)
		}
		if got := c.getTask(group.State.TaskID); got.Phase != task.PhaseSucceeded {
			c.Errorf("the task is %+v", got)
		}
	})
}
