package systemtest

import (
	"fmt"
	"testing"
	"time"

	"godwit/internal/faulttest"
	"godwit/internal/speedtest"
	"godwit/transfer"
	"godwit/transfer/errcode"
	"godwit/transfer/group"
)

// TestGroupStaysDeleted deletes a group before it learns that its last member has ended. The late
// report does not bring the group back.
func TestGroupStaysDeleted(t *testing.T) {
	speedtest.Slow(t)
	t.Parallel()
	faulttest.Total(t) // the report is refused only if the group is on another node
	for i := range 6 {
		name := fmt.Sprint("q", i)
		t.Run(name, func(t *testing.T) {
			InCluster(t, 1, 3, func(c *Cluster) {
				c.Group(group.Spec{Name: name, Behavior: group.Serialized})
				c.Create(c.Any(0), c.Spec("t", OfGroup(name)), false)
				c.Mu.Lock()
				until := time.Now().Add(time.Hour)
				c.Refused.Set(func(_, kind string) bool { return kind == "entity" && time.Now().Before(until) })
				c.Mu.Unlock()
				c.Command(c.Systems["n1"], "t", transfer.Cancel{By: "test"})
				Settle(time.Second)
				c.Mu.Lock()
				until = time.Now()
				c.Mu.Unlock()
				if err := c.Any(0).DeleteGroup(c.Context(), name); err != nil {
					t.Fatal(err)
				}
				Settle(5 * time.Second)
				if _, err := c.Any(1).Group(c.Context(), name); CodeOf(err) != errcode.GroupNotFound {
					t.Errorf("it is there again: %v", err)
				}
			})
		})
	}
}
