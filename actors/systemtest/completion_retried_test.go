package systemtest

import (
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"godwit/actors"
	"godwit/actors/actorstest"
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
			inThreeNodes(t, 60, func(c *testCluster, r *receiver) {
				fails := true
				c.source.Script = func(_ int, req backend.Request) actorstest.Answer {
					c.mu.Lock()
					defer c.mu.Unlock()
					if fails && strings.HasSuffix(req.URL, "/bad") {
						return actorstest.Answer{Err: &errcode.Error{Code: errcode.Status, Status: 404}}
					}
					return actorstest.Answer{Rate: partSize}
				}
				c.completion(id)
				c.create(c.any(0), c.spec("good", inGroup(id), oneConnection), true)
				c.create(c.any(0), c.spec("bad", inGroup(id), oneConnection), true)
				c.enable(id)
				settle(5 * time.Second)
				c.want(c.any(0), "bad", transfer.PhaseFailed)
				c.mu.Lock()
				fails = false
				until := time.Now().Add(12 * time.Second)
				c.refused.set(func(_, kind string) bool { return kind == "entity" && time.Now().Before(until) })
				c.mu.Unlock()
				c.command(c.any(0), "bad", transfer.Retry{})
				settle(35 * time.Second)
				if got := c.getCompletion(id); got.Failed != 0 || !slices.Equal(got.WaitingOn, []string{"bad", "good"}) {
					t.Errorf("%d failed, it waits on %v", got.Failed, got.WaitingOn)
				}
				if got := c.wantCompletion(id, completion.PhaseDone); got.Completed != 2 {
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
	faults := storagetest.Faults{Hook: func(c storagetest.Call) storagetest.Fault {
		if away.Load() && c.Op == storagetest.OpGet && strings.HasSuffix(c.Name, "/t/m") {
			return storagetest.Refused()
		}
		return storagetest.Fault{}
	}}
	for i := range 4 {
		id := fmt.Sprint("g", i)
		t.Run(id, func(t *testing.T) {
			inNodes(t, 2, 3, func(c *testCluster, r *receiver) {
				c.slow()
				c.completion(id)
				c.create(c.any(0), c.spec("m", inGroup(id), oneConnection), true)
				c.enable(id)
				until := time.Now().Add(15 * time.Second)
				c.mu.Lock()
				c.refused.set(func(_, kind string) bool { return kind == "entity" && time.Now().Before(until) })
				c.mu.Unlock()
				settle(15 * time.Second)
				away.Store(true)
				settle(5500 * time.Millisecond)
				away.Store(false)
				settle(2 * time.Second)
				if got := c.getCompletion(id); got.State.Phase != completion.PhaseDone {
					t.Errorf("it is %s", got.State.Phase)
				}
			}, func(cfg *actors.Config) { cfg.Records = faults.Records(cfg.Records) })
		})
	}
}
