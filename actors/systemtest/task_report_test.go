package systemtest

import (
	"fmt"
	"testing"
	"time"

	"godwit/internal/webhook"
	"godwit/transfer/completion"
)

// TestTaskReportsEndAgain breaks all connections for a moment when a task succeeds: its group gets
// the report a little later.
func TestTaskReportsEndAgain(t *testing.T) {
	t.Parallel()
	for i := range 6 {
		t.Run(fmt.Sprint(i), func(t *testing.T) {
			inThreeNodes(t, 1, func(c *testCluster, r *receiver) {
				r.answer = func(int) (webhook.Answer, error) {
					c.mu.Lock()
					until := time.Now().Add(time.Second)
					c.refused.set(func(string, string) bool { return time.Now().Before(until) })
					c.mu.Unlock()
					return webhook.Answer{Status: 200}, nil
				}
				c.fired(fmt.Sprint("g", i), 1)
				settle(5 * time.Second)
				if got := c.getCompletion(fmt.Sprint("g", i)); got.State.Phase != completion.PhaseDone {
					t.Errorf("it is %s", got.State.Phase)
				}
			})
		})
	}
}
