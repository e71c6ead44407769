package completionactor_test

import (
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"godwit/actors/systemtest"
	"godwit/internal/webhook"
	"godwit/storage/storagetest"
	"godwit/transfer"
	"godwit/transfer/completion"
	"godwit/transfer/errcode"
	"godwit/transfer/task"
)

// replace replaces a completion group that has ended.
func replace(c *systemtest.Cluster, id string) {
	c.Helper()
	spec := completion.Spec{ID: id, Policy: completion.AllFinished, StartOnEnable: true, Task: systemtest.HookTask()}
	spec.Task.Secret = "" // the one that its receiver knows
	got, created, err := c.Any(2).RecreateCompletion(c.Context(), spec)
	if err != nil || !created || got.State.Phase != completion.PhaseOpen || got.Total != 0 {
		c.Fatalf("%s again: %+v, created %v, %v", id, got, created, err)
	}
}

// TestCompletionEveryNight fires a group with the same name every night, after replacing it or
// deleting and recreating it. Each firing is a separate event about its own members, which may have
// been downloaded before.
func TestCompletionEveryNight(t *testing.T) {
	t.Parallel()
	systemtest.InThreeNodes(t, 1, func(c *systemtest.Cluster, r *systemtest.Receiver) {
		for night := range 4 {
			switch {
			case night == 0:
				c.Completion("nightly")
			case night%2 == 0:
				replace(c, "nightly")
			default:
				if err := c.Any(night).DeleteCompletion(c.Context(), "nightly", false); err != nil {
					t.Fatal(err)
				}
				c.Completion("nightly")
			}
			c.Create(c.Any(night), c.Spec(fmt.Sprint("t", night), systemtest.InGroup("nightly")), true)
			first, created, err := c.Any(night).Create(c.Context(), c.Spec("t0", systemtest.InGroup("nightly")), true)
			if err != nil || created || first.NotJoined != (night > 0) {
				t.Fatalf("night %d: the first one once more: %+v, created %v, %v", night, first, created, err)
			}
			if err := c.Any(night).AddMember(c.Context(), "nightly", "t0"); err != nil {
				t.Fatal(err)
			}
			c.Completed(c.Any(night), fmt.Sprint("t", night))
			c.Enable("nightly")
			c.WantCompletion("nightly", completion.PhaseDone)
			systemtest.Settle(time.Minute)
			want := []string{"t0"}
			if night > 0 {
				want = append(want, fmt.Sprint("t", night))
			}
			members := []string{}
			for id := range r.Last().Members {
				members = append(members, id)
			}
			slices.Sort(members)
			if !slices.Equal(members, want) {
				t.Errorf("night %d: told of %v, want %v", night, members, want)
			}
			if got := c.GetTask("task_nightly"); got.ID != c.TaskOf("nightly") {
				t.Errorf("night %d: the task of nightly is %s", night, got.ID)
			}
			if ids := r.Distinct(); len(ids) != night+1 || len(r.IDs()) != night+1 {
				t.Errorf("night %d: delivered %v", night, r.IDs())
			}
		}
	})
}

// TestCompletionAgainTooEarly checks that a group that still waits for a member cannot be replaced,
// and that the error for an ended group explains how to proceed.
func TestCompletionAgainTooEarly(t *testing.T) {
	t.Parallel()
	systemtest.InCluster(t, 4, 1, func(c *systemtest.Cluster) {
		c.Slow()
		c.Completion("g", func(s *completion.Spec) { s.Task = nil })
		c.Create(c.Any(0), c.Spec("t", systemtest.InGroup("g"), systemtest.OneConnection), true)
		c.Enable("g")
		_, _, err := c.Any(0).RecreateCompletion(c.Context(), completion.Spec{ID: "g", Policy: completion.AllFinished})
		c.Code(err, errcode.State)
		c.WantCompletion("g", completion.PhaseDone)
		_, _, err = c.Any(0).Create(c.Context(), c.Spec("late", systemtest.InGroup("g")), true)
		c.Code(err, errcode.CompletionEnabled)
		if !strings.Contains(err.Error(), "--again") {
			t.Errorf("it does not say how to go on: %v", err)
		}
		// A deleted transfer is in no group.
		replacePlain(c, "g")
		c.Command(c.Any(0), "t", transfer.Purge{})
	})
}

// TestCompletionAgainWithUndeliveredEvent replaces a group after the first two attempts of its task failed.
func TestCompletionAgainWithUndeliveredEvent(t *testing.T) {
	t.Parallel()
	down := &errcode.Error{Code: errcode.WebhookStatus, Status: 503}
	busy := &errcode.Error{Code: errcode.WebhookStatus, Status: 429, RetryAfter: time.Hour}
	gone := &errcode.Error{Code: errcode.WebhookGone, Status: 410}
	for name, test := range map[string]struct {
		second, later *errcode.Error // the responses of the receiver
		calls         int
		replaced      bool
		deliveries    int
		phase         task.Phase
	}{
		"receiver is back":              {second: down, calls: 1, replaced: true, deliveries: 3, phase: task.PhaseSucceeded},
		"receiver is still down":        {second: down, later: down, calls: 12, deliveries: 14, phase: task.PhasePending},
		"receiver asked to wait":        {second: busy, calls: 1, deliveries: 2, phase: task.PhasePending},
		"receiver is gone now":          {second: down, later: gone, calls: 1, deliveries: 3, phase: task.PhaseDeadLetter},
		"dead letter, receiver is back": {second: gone, calls: 1, replaced: true, deliveries: 3, phase: task.PhaseSucceeded},
		"dead letter, receiver is down": {second: gone, later: down, calls: 3, deliveries: 5, phase: task.PhaseDeadLetter},
		"dead letter, receiver is gone": {second: gone, later: gone, calls: 3, deliveries: 5, phase: task.PhaseDeadLetter},
		"task succeeded":                {calls: 1, replaced: true, deliveries: 2, phase: task.PhaseSucceeded},
	} {
		t.Run(name, func(t *testing.T) {
			systemtest.InThreeNodes(t, 1, func(c *systemtest.Cluster, r *systemtest.Receiver) {
				r.Answer = func(n int) (webhook.Answer, error) {
					if err := []*errcode.Error{down, test.second, test.later}[min(n, 3)-1]; err != nil {
						return webhook.Answer{Status: err.Status}, err
					}
					return webhook.Answer{Status: 200}, nil
				}
				c.Fired("g", 1)
				systemtest.Settle(time.Minute)
				id := c.TaskOf("g")
				began := time.Now() // virtual time
				for i := range test.calls {
					_, replaced, err := c.Any(i).RecreateCompletion(c.Context(), completion.Spec{ID: "g", Policy: completion.AllFinished})
					if replaced != test.replaced || (!replaced && systemtest.CodeOf(err) != errcode.State) {
						t.Fatalf("replaced: %t, %v", replaced, err)
					}
					if explained := strings.Contains(fmt.Sprint(err), "another attempt"); explained != (test.later != nil) {
						t.Errorf("got %v", err)
					}
				}
				if waited := time.Since(began); waited > 10*time.Second {
					t.Errorf("waited %v, although no attempt was in progress", waited)
				}
				if got := c.GetTask(id).Phase; got != test.phase || len(r.IDs()) != test.deliveries {
					t.Errorf("task is %s after %d deliveries, want %s after %d", got, len(r.IDs()), test.phase, test.deliveries)
				}
			})
		})
	}
}

// TestCompletionAgainKeepsCanceledTask checks that a canceled task is neither sent nor lost until it is removed.
func TestCompletionAgainKeepsCanceledTask(t *testing.T) {
	t.Parallel()
	systemtest.InThreeNodes(t, 1, func(c *systemtest.Cluster, r *systemtest.Receiver) {
		r.Answer = func(int) (webhook.Answer, error) {
			return webhook.Answer{Status: 503}, &errcode.Error{Code: errcode.WebhookStatus, Status: 503}
		}
		c.Fired("g", 1)
		systemtest.Settle(time.Minute)
		id := c.TaskOf("g")
		if _, err := c.Any(0).CancelTask(c.Context(), id); err != nil {
			t.Fatal(err)
		}
		c.WantCompletion("g", completion.PhaseFailed)
		_, _, err := c.Any(1).RecreateCompletion(c.Context(), completion.Spec{ID: "g", Policy: completion.AllFinished})
		c.Code(err, errcode.State)
		if err := c.Any(2).DeleteTask(c.Context(), id); err != nil {
			t.Fatal(err)
		}
		replacePlain(c, "g")
		if got := len(r.IDs()); got != 2 {
			t.Errorf("%d deliveries, want the 2 before the cancellation", got)
		}
	})
}

func replacePlain(c *systemtest.Cluster, id string) {
	c.Helper()
	if _, _, err := c.Any(0).RecreateCompletion(c.Context(), completion.Spec{ID: id, Policy: completion.AllFinished}); err != nil {
		c.Fatal(err)
	}
}

// TestCompletionForgetsMembers deletes a group of an older version while the store refuses to
// delete its markers. The next group with that name has only its own members.
func TestCompletionForgetsMembers(t *testing.T) {
	t.Parallel()
	systemtest.InCluster(t, 1, 0, func(c *systemtest.Cluster) {
		c.WithReceiver()
		var away atomic.Bool
		c.Hook = func(call storagetest.Call) storagetest.Fault {
			if away.Load() && call.Op == storagetest.OpDelete && strings.HasPrefix(call.Name, "members/") {
				return storagetest.Refused()
			}
			return storagetest.Fault{}
		}
		c.Start("n1")
		for _, member := range []string{"monday", "tuesday"} {
			c.Completion("nightly")
			c.Create(c.Any(0), c.Spec(member, systemtest.InGroup("nightly")), true)
			c.Completed(c.Any(0), member)
			c.Enable("nightly")
			if got := c.WantCompletion("nightly", completion.PhaseDone); got.Total != 1 {
				t.Errorf("%s: the group has %d members", member, got.Total)
			}
			if _, err := c.Records.Create(c.Context(), "members/nightly/"+member, []byte(member)); err != nil {
				t.Fatal(err)
			}
			away.Store(true)
			deleted := make(chan error, 1)
			go func() { deleted <- c.Any(0).DeleteCompletion(c.Context(), "nightly", false) }()
			systemtest.Settle(5 * time.Second)
			away.Store(false)
			if err := <-deleted; err != nil {
				t.Error(err)
			}
			if keys, err := c.Records.List(c.Context(), "members/", "", 10); err != nil || len(keys) > 0 {
				t.Errorf("left behind: %v, %v", keys, err)
			}
		}
	})
}
