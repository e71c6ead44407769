package systemtest

import (
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"godwit/storage/storagetest"
	"godwit/transfer"
	"godwit/transfer/completion"
	"godwit/transfer/errcode"
)

// replace replaces a completion group that has ended.
func (c *testCluster) replace(id string) {
	c.Helper()
	spec := completion.Spec{ID: id, Policy: completion.AllFinished, StartOnEnable: true, Task: hookTask()}
	spec.Task.Secret = "" // the one that its receiver knows
	got, created, err := c.any(2).RecreateCompletion(c.Context(), spec)
	if err != nil || !created || got.State.Phase != completion.PhaseOpen || got.Total != 0 {
		c.Fatalf("%s again: %+v, created %v, %v", id, got, created, err)
	}
}

// TestCompletionEveryNight fires a group with the same name every night, after replacing it or
// deleting and recreating it. Each firing is a separate event about its own members, which may have
// been downloaded before.
func TestCompletionEveryNight(t *testing.T) {
	t.Parallel()
	inThreeNodes(t, 1, func(c *testCluster, r *receiver) {
		for night := range 4 {
			switch {
			case night == 0:
				c.completion("nightly")
			case night%2 == 0:
				c.replace("nightly")
			default:
				if err := c.any(night).DeleteCompletion(c.Context(), "nightly"); err != nil {
					t.Fatal(err)
				}
				c.completion("nightly")
			}
			c.create(c.any(night), c.spec(fmt.Sprint("t", night), inGroup("nightly")), true)
			if _, created, err := c.any(night).Create(c.Context(), c.spec("t0", inGroup("nightly")), true); err != nil || created {
				t.Fatalf("night %d: the first one once more: created %v, %v", night, created, err)
			}
			c.completed(c.any(night), fmt.Sprint("t", night))
			c.enable("nightly")
			c.wantCompletion("nightly", completion.PhaseDone)
			settle(time.Minute)
			want := []string{"t0"}
			if night > 0 {
				want = append(want, fmt.Sprint("t", night))
			}
			members := []string{}
			for id := range r.last().Members {
				members = append(members, id)
			}
			slices.Sort(members)
			if !slices.Equal(members, want) {
				t.Errorf("night %d: told of %v, want %v", night, members, want)
			}
			if got := c.getTask("task_nightly"); got.ID != c.taskOf("nightly") {
				t.Errorf("night %d: the task of nightly is %s", night, got.ID)
			}
			if ids := r.distinct(); len(ids) != night+1 || len(r.ids()) != night+1 {
				t.Errorf("night %d: delivered %v", night, r.ids())
			}
		}
	})
}

// TestCompletionAgainTooEarly checks that a group that still waits for a member cannot be replaced,
// and that the error for an ended group explains how to proceed.
func TestCompletionAgainTooEarly(t *testing.T) {
	t.Parallel()
	inCluster(t, 4, 1, func(c *testCluster) {
		c.slow()
		c.completion("g", func(s *completion.Spec) { s.Task = nil })
		c.create(c.any(0), c.spec("t", inGroup("g"), oneConnection), true)
		c.enable("g")
		_, _, err := c.any(0).RecreateCompletion(c.Context(), completion.Spec{ID: "g", Policy: completion.AllFinished})
		c.code(err, errcode.State)
		c.wantCompletion("g", completion.PhaseDone)
		_, _, err = c.any(0).Create(c.Context(), c.spec("late", inGroup("g")), true)
		c.code(err, errcode.CompletionEnabled)
		if !strings.Contains(err.Error(), "--again") {
			t.Errorf("it does not say how to go on: %v", err)
		}
		// A deleted transfer is in no group.
		c.replacePlain("g")
		c.command(c.any(0), "t", transfer.Purge{})
	})
}

func (c *testCluster) replacePlain(id string) {
	c.Helper()
	if _, _, err := c.any(0).RecreateCompletion(c.Context(), completion.Spec{ID: id, Policy: completion.AllFinished}); err != nil {
		c.Fatal(err)
	}
}

// TestCompletionForgetsMembers deletes a group of an older version while the store refuses to
// delete its markers. The next group with that name has only its own members.
func TestCompletionForgetsMembers(t *testing.T) {
	t.Parallel()
	inCluster(t, 1, 0, func(c *testCluster) {
		c.withReceiver()
		var away atomic.Bool
		c.hook = func(call storagetest.Call) storagetest.Fault {
			if away.Load() && call.Op == storagetest.OpDelete && strings.HasPrefix(call.Name, "members/") {
				return storagetest.Refused()
			}
			return storagetest.Fault{}
		}
		c.start("n1")
		for _, member := range []string{"monday", "tuesday"} {
			c.completion("nightly")
			c.create(c.any(0), c.spec(member, inGroup("nightly")), true)
			c.completed(c.any(0), member)
			c.enable("nightly")
			if got := c.wantCompletion("nightly", completion.PhaseDone); got.Total != 1 {
				t.Errorf("%s: the group has %d members", member, got.Total)
			}
			if _, err := c.records.Create(c.Context(), "members/nightly/"+member, []byte(member)); err != nil {
				t.Fatal(err)
			}
			away.Store(true)
			deleted := make(chan error, 1)
			go func() { deleted <- c.any(0).DeleteCompletion(c.Context(), "nightly") }()
			settle(5 * time.Second)
			away.Store(false)
			if err := <-deleted; err != nil {
				t.Error(err)
			}
			if keys, err := c.records.List(c.Context(), "members/", "", 10); err != nil || len(keys) > 0 {
				t.Errorf("left behind: %v, %v", keys, err)
			}
		}
	})
}
