package systemtest

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"godwit/internal/faulttest"
	"godwit/internal/speedtest"
	"godwit/storage/storagetest"
	"godwit/transfer/completion"
	"godwit/transfer/errcode"
)

// TestSetsWithStoreFaults injects a fault at the k-th call to the state store, for all k: the call
// fails in one of four ways, or a node is killed. Meanwhile members of a transfer group join a
// completion group, which is then enabled and fires. In every case the group must fire once and
// count every accepted member.
func TestSetsWithStoreFaults(t *testing.T) {
	speedtest.Slow(t)
	t.Parallel()
	for name, fault := range map[string]*storagetest.Fault{
		"refused":      new(storagetest.Refused()),
		"lost request": new(storagetest.LostRequest()),
		"lost reply":   new(storagetest.LostReply()),
		"conflict":     {Kind: "conflicting operation"},
		"death":        nil,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			faulttest.Total(t)
			for k := 1; runSetsWithFault(t, k, fault); k++ {
			}
		})
	}
}

// runSetsWithFault runs one completion group, and at the k-th store call injects fault or kills the
// node. It returns false if there are fewer than k calls.
func runSetsWithFault(t *testing.T, k int, fault *storagetest.Fault) (more bool) {
	InNodes(t, 2, 0, func(c *Cluster, r *Receiver) {
		calls := 0
		dead := make(chan struct{}, 1)
		count := c.Hook
		c.Hook = func(call storagetest.Call) storagetest.Fault {
			count(call)
			if (!strings.HasPrefix(call.Name, "shards/") && !strings.HasPrefix(call.Name, "members/")) || call.Op == storagetest.OpList {
				return storagetest.Fault{}
			}
			r.Mu.Lock()
			calls++
			armed := calls == k
			r.Mu.Unlock()
			switch {
			case armed && fault != nil:
				return *fault
			case armed:
				dead <- struct{}{}
				return storagetest.LostRequest()
			}
			return storagetest.Fault{}
		}
		c.Start("n1")
		if fault == nil {
			c.Start("n2")
			go func() {
				select {
				case <-dead:
					c.Kill("n1", true)
				case <-c.Context().Done():
				}
			}()
		}
		accepted := c.createGroupWithRetry()
		got := c.WantCompletion("g", completion.PhaseDone)
		Settle(time.Minute)
		if got.Completed != accepted || !slices.Equal(r.Distinct(), []string{got.State.TaskID}) {
			c.Errorf("call %d: %d of %d completed, delivered %v", k, got.Completed, accepted, r.IDs())
		}
		if told := r.Last(); len(told.Members) != accepted {
			c.Errorf("call %d: told of %v", k, told.Members)
		}
		r.Mu.Lock()
		more = calls >= k && !t.Failed()
		r.Mu.Unlock()
	})
	return more
}

// createGroupWithRetry creates and enables a group with two members, and retries temporary errors.
// It returns how many members were accepted.
func (c *Cluster) createGroupWithRetry() (accepted int) {
	c.Helper()
	c.again("create the group", func() error {
		_, _, err := c.Any(0).CreateCompletion(c.Context(), completion.Spec{
			ID: "g", Policy: completion.AllFinished, StartOnEnable: true, Task: HookTask(),
		})
		return err
	})
	for i := range 2 {
		c.again("create a member", func() error {
			_, _, err := c.Any(0).Create(c.Context(), c.Spec(fmt.Sprint("t", i), InGroup("g"), OfGroup("q")), true)
			return err
		})
		accepted++
	}
	c.again("enable the group", func() error {
		_, err := c.Any(0).EnableCompletion(c.Context(), "g")
		return err
	})
	return accepted
}

// again repeats a call that fails because of the store or a node.
func (c *Cluster) again(what string, try func() error) {
	c.Helper()
	for range 100 {
		err := try()
		if err == nil {
			return
		}
		if code := CodeOf(err); code.Class() != errcode.Transient {
			c.Fatalf("%s: %v, want success or a transient error", what, err)
		}
		Settle(time.Second)
	}
	c.Fatalf("%s: it never works", what)
}
