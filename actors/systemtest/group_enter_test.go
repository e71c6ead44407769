package systemtest

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"godwit/actors"
	"godwit/internal/faulttest"
	"godwit/transfer"
	"godwit/transfer/group"
)

// TestGroupEnteredRunning moves a running transfer into a serialized group that already has a
// running member. The group stops one of them.
func TestGroupEnteredRunning(t *testing.T) {
	t.Parallel()
	for _, from := range []string{"", "q"} {
		t.Run(fmt.Sprint("from ", from), func(t *testing.T) {
			InCluster(t, 30, 3, func(c *Cluster) {
				c.Slow()
				c.Group(group.Spec{Name: "p", Behavior: group.Serialized})
				ids := c.queueUp(2, OfGroup("p"))
				c.Create(c.Any(0), c.Spec("late", OfGroup(from)), true)
				Settle(1500 * time.Millisecond)
				name := "p"
				c.Mu.Lock()
				calls := 0
				c.Refused.Set(faulttest.Optional(t, func(_, kind string) bool {
					if kind == "turn" || kind == "entity" {
						calls++
					}
					return calls > 1000 // a storm would leave no time to the test
				}))
				c.Mu.Unlock()
				c.Command(c.Any(0), "late", transfer.Update{Group: &name})
				Settle(7 * time.Second)
				if got := c.Running(append(ids, "late")); !slices.Equal(got, ids[:1]) {
					t.Errorf("%v run", got)
				}
				c.Mu.Lock()
				defer c.Mu.Unlock()
				if calls > 50 {
					t.Errorf("%d messages", calls)
				}
			})
		})
	}
}

// TestGroupEnteredWaiting moves a transfer that waits for a slot into a group that is
// paused: it does not run when the slot is free.
func TestGroupEnteredWaiting(t *testing.T) {
	t.Parallel()
	InCluster(t, 3, 0, func(c *Cluster) {
		c.Config = func(cfg *actors.Config) { cfg.Slots = 1 }
		c.Start("n1")
		c.Slow()
		c.Group(group.Spec{Name: "p"})
		yes := true
		c.Change("p", group.Change{Paused: &yes})
		c.Create(c.Any(0), c.Spec("first", OneConnection), true)
		Settle(500 * time.Millisecond)
		c.Create(c.Any(0), c.Spec("second", OneConnection), true)
		Settle(500 * time.Millisecond)
		name := "p"
		c.Command(c.Any(0), "second", transfer.Update{Group: &name})
		Settle(4 * time.Second)
		c.Want(c.Any(0), "first", transfer.PhaseCompleted)
		c.Want(c.Any(0), "second", transfer.PhaseQueued)
	})
}
