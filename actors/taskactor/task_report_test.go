package taskactor_test

import (
	"fmt"
	"testing"
	"time"

	"godwit/actors/systemtest"
	"godwit/internal/faulttest"
	"godwit/internal/webhook"
	"godwit/transfer/completion"
)

// TestTaskReportsEndAgain breaks all connections for a moment when a task succeeds: its group gets
// the report a little later.
func TestTaskReportsEndAgain(t *testing.T) {
	t.Parallel()
	faulttest.Total(t) // the report of a task is refused only if its group is on another node
	for i := range 6 {
		t.Run(fmt.Sprint(i), func(t *testing.T) {
			systemtest.InThreeNodes(t, 1, func(c *systemtest.Cluster, r *systemtest.Receiver) {
				r.Answer = func(int) (webhook.Answer, error) {
					c.Mu.Lock()
					until := time.Now().Add(time.Second)
					c.Refused.Set(func(string, string) bool { return time.Now().Before(until) })
					c.Mu.Unlock()
					return webhook.Answer{Status: 200}, nil
				}
				c.Fired(fmt.Sprint("g", i), 1)
				systemtest.Settle(5 * time.Second)
				if got := c.GetCompletion(fmt.Sprint("g", i)); got.State.Phase != completion.PhaseDone {
					t.Errorf("it is %s", got.State.Phase)
				}
			})
		})
	}
}
