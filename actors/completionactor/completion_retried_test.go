package completionactor_test

import (
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"godwit/actors"
	"godwit/actors/actorstest"
	"godwit/actors/systemtest"
	"godwit/internal/speedtest"
	"godwit/storage/backend"
	"godwit/storage/storagetest"
	"godwit/transfer"
	"godwit/transfer/completion"
	"godwit/transfer/errcode"
)

// TestCompletionHearsOfRetry loses the report of a retried member: the group waits for it
// nevertheless.
func TestCompletionHearsOfRetry(t *testing.T) {
	speedtest.Slow(t)
	t.Parallel()
	for i := range 4 {
		id := fmt.Sprint("g", i)
		t.Run(id, func(t *testing.T) {
			systemtest.InThreeNodes(t, 60, func(c *systemtest.Cluster, r *systemtest.Receiver) {
				fails := true
				c.Source.Script = func(_ int, req backend.Request) actorstest.Answer {
					c.Mu.Lock()
					defer c.Mu.Unlock()
					if fails && strings.HasSuffix(req.URL, "/bad") {
						return actorstest.Answer{Err: &errcode.Error{Code: errcode.Status, Status: 404}}
					}
					return actorstest.Answer{Rate: systemtest.PartSize}
				}
				c.Completion(id)
				c.Create(c.Any(0), c.Spec("good", systemtest.InGroup(id), systemtest.OneConnection), true)
				c.Create(c.Any(0), c.Spec("bad", systemtest.InGroup(id), systemtest.OneConnection), true)
				c.Enable(id)
				systemtest.Settle(5 * time.Second)
				c.Want(c.Any(0), "bad", transfer.PhaseFailed)
				c.Mu.Lock()
				fails = false
				until := time.Now().Add(12 * time.Second)
				c.Refused.Set(func(_, kind string) bool { return kind == "entity" && time.Now().Before(until) })
				c.Mu.Unlock()
				c.Command(c.Any(0), "bad", transfer.Retry{})
				systemtest.Settle(35 * time.Second)
				if got := c.GetCompletion(id); got.Failed != 0 || !slices.Equal(got.WaitingOn, []string{"bad", "good"}) {
					t.Errorf("%d failed, it waits on %v", got.Failed, got.WaitingOn)
				}
				if got := c.WantCompletion(id, completion.PhaseDone); got.Completed != 2 {
					t.Errorf("%d completed, %d failed", got.Completed, got.Failed)
				}
			})
		})
	}
}

// TestCompletionReadsEndsAgain loses the report of a member's end and the first read of its
// record: the group checks the member again soon.
func TestCompletionReadsEndsAgain(t *testing.T) {
	t.Parallel()
	var away atomic.Bool
	faults := storagetest.NewFaults(t, func(c storagetest.Call) storagetest.Fault {
		if away.Load() && c.Op == storagetest.OpGet && strings.HasSuffix(c.Name, "/t/m") {
			return storagetest.Refused()
		}
		return storagetest.Fault{}
	})
	for i := range 4 {
		id := fmt.Sprint("g", i)
		t.Run(id, func(t *testing.T) {
			systemtest.InNodes(t, 2, 3, func(c *systemtest.Cluster, r *systemtest.Receiver) {
				c.Slow()
				c.Completion(id)
				c.Create(c.Any(0), c.Spec("m", systemtest.InGroup(id), systemtest.OneConnection), true)
				c.Enable(id)
				until := time.Now().Add(12 * time.Second)
				c.Mu.Lock()
				c.Refused.Set(func(_, kind string) bool { return kind == "entity" && time.Now().Before(until) })
				c.Mu.Unlock()
				away.Store(true)
				systemtest.Settle(10 * time.Second)
				away.Store(false)
				systemtest.Settle(2 * time.Second)
				if got := c.GetCompletion(id); got.State.Phase.Undecided() {
					t.Errorf("it is %s", got.State.Phase)
				}
			}, func(cfg *actors.Config) { cfg.Records = faults.Records(cfg.Records) })
		})
	}
}
