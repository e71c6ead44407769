package actors_test

import (
	"strings"
	"testing"
	"time"

	"godwit/storage/storagetest"
	"godwit/transfer/task"
)

// TestTaskRedeliveredWhileCreated redelivers a task manually while its record is being written.
// This counts as the first attempt, not as a lost attempt.
func TestTaskRedeliveredWhileCreated(t *testing.T) {
	inCluster(t, 1, 0, func(c *testCluster) {
		r := c.withReceiver()
		count := c.hook
		c.hook = func(call storagetest.Call) storagetest.Fault {
			if call.Op == storagetest.OpCreate && strings.Contains(call.Name, "/k/") {
				pass(500 * time.Millisecond)
			}
			return count(call)
		}
		c.start("n1")
		c.fired("g", 0)
		settle(100 * time.Millisecond)
		id := c.taskOf("g")
		go func() { _, _ = c.any(0).RedeliverTask(c.Context(), id) }()
		settle(5 * time.Minute)
		if got := c.getTask(id); got.Phase != task.PhaseSucceeded || got.Attempts != 1 || len(r.ids()) != 1 {
			t.Errorf("%s after %d attempts, delivered %v: %+v", got.Phase, got.Attempts, r.ids(), got.History)
		}
	})
}
