package completionactor_test

import (
	"sync/atomic"
	"testing"
	"time"

	"godwit/actors/systemtest"
	"godwit/storage/storagetest"
	"godwit/transfer"
	"godwit/transfer/errcode"
)

// TestCompletionStaysDeleted checks that a request to a group that is being deleted does not bring
// the group back.
func TestCompletionStaysDeleted(t *testing.T) {
	t.Parallel()
	for _, what := range []string{"enable", "delete", "join", "create"} {
		t.Run(what, func(t *testing.T) {
			systemtest.InCluster(t, 1, 0, func(c *systemtest.Cluster) {
				c.WithReceiver()
				count := c.Hook
				var stall atomic.Bool
				c.Hook = func(call storagetest.Call) storagetest.Fault {
					if call.Op == storagetest.OpList && call.Name == "members/g/" && stall.Swap(false) {
						return storagetest.Fault{Delay: 500 * time.Millisecond}
					}
					return count(call)
				}
				c.Start("n1")
				c.Completion("g")
				c.Create(c.Any(0), c.Spec("t"), false)
				stall.Store(true)
				deleted := make(chan error, 1)
				asked := make(chan error, 1)
				go func() { deleted <- c.Any(0).DeleteCompletion(c.Context(), "g", false) }()
				systemtest.Settle(100 * time.Millisecond)
				go func() {
					var err error
					switch what {
					case "enable":
						_, err = c.Any(0).EnableCompletion(c.Context(), "g")
					case "delete":
						err = c.Any(0).DeleteCompletion(c.Context(), "g", false)
					case "join":
						g := "g"
						_, err = c.Any(0).Command(c.Context(), "t", transfer.Update{CompletionGroup: &g}, "")
					case "create":
						_, _, err = c.Any(0).Create(c.Context(), c.Spec("u", systemtest.InGroup("g")), false)
					}
					asked <- err
				}()
				systemtest.Settle(60 * time.Second)
				if err := <-deleted; err != nil {
					t.Error(err)
				}
				err := <-asked
				if what == "join" { // it is in the group until that does not count it
					if left := c.Get(c.Any(0), "t").State.Spec.CompletionGroup; err != nil || left != "" {
						t.Errorf("it is in %q, %v", left, err)
					}
				} else if systemtest.CodeOf(err) != errcode.CompletionNotFound {
					t.Errorf("%s while the group is being deleted: %v, want %s", what, err, errcode.CompletionNotFound)
				}
				got, err := c.Any(0).Completion(c.Context(), "g")
				if systemtest.CodeOf(err) != errcode.CompletionNotFound {
					t.Errorf("it is %s, %v", got.State.Phase, err)
				}
			})
		})
	}
}

// After a restart, a transfer that never ran confirms its membership. It must neither join the next
// group with that id, nor be canceled by it.
func TestMemberOfARemovedGroupStaysOutOfTheNext(t *testing.T) {
	t.Parallel()
	systemtest.InNodes(t, 1, 1, func(c *systemtest.Cluster, _ *systemtest.Receiver) {
		ids := []string{"open", "enabled"}
		for _, id := range ids {
			c.Completion(id)
			c.Create(c.Any(0), c.Spec(id, systemtest.InGroup(id)), false)
			systemtest.Settle(time.Second)
			if err := c.Any(0).DeleteCompletion(c.Context(), id, true); err != nil {
				t.Fatal(err)
			}
			c.Completion(id)
		}
		c.Enable("enabled")
		c.Kill("n1", true)
		c.Start("n1")
		systemtest.Settle(time.Minute)
		for _, id := range ids {
			c.Command(c.Any(0), id, transfer.Start{})
			c.Completed(c.Any(0), id)
			if got := c.GetCompletion(id).Total; got != 0 {
				t.Errorf("the %s group has %d members", id, got)
			}
		}
	})
}
