package taskactor_test

import (
	"maps"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"godwit/actors/actorstest"
	"godwit/actors/record"
	"godwit/actors/systemtest"
	"godwit/internal/webhook"
	"godwit/storage/backend"
	"godwit/transfer"
	"godwit/transfer/completion"
	"godwit/transfer/errcode"
)

// failGroup creates the group g, which fails because of its members bad and alsobad. They work afterwards.
func failGroup(c *systemtest.Cluster) {
	c.Helper()
	var repaired atomic.Bool
	c.Source.Script = func(_ int, req backend.Request) (a actorstest.Answer) {
		if !repaired.Load() && strings.HasSuffix(req.URL, "bad") {
			a.Err = &errcode.Error{Code: errcode.Status, Status: 404}
		}
		return a
	}
	c.Completion("g", func(s *completion.Spec) { s.Policy = completion.AllSucceeded })
	for i, id := range []string{"a", "bad", "alsobad"} {
		c.Create(c.Any(i), c.Spec(id, systemtest.InGroup("g")), true)
	}
	c.Enable("g")
	c.WantCompletion("g", completion.PhaseFailed)
	repaired.Store(true)
}

// wantTroubled checks the sum of the counts of the running nodes.
func wantTroubled(c *systemtest.Cluster, nodes int, want map[record.Kind]int) {
	c.Helper()
	systemtest.Settle(time.Second)
	got := map[record.Kind]int{}
	for i := range nodes {
		counts, err := c.Any(i).TroubledHere(c.Context())
		if err != nil {
			c.Fatal(err)
		}
		for kind, n := range counts {
			got[kind] += n
		}
	}
	maps.DeleteFunc(got, func(_ record.Kind, n int) bool { return n == 0 })
	if !maps.Equal(got, want) {
		c.Errorf("the work that needs attention is %v, want %v", got, want)
	}
}

func TestTaskRunsOnceHoweverMembersAreRetried(t *testing.T) {
	t.Parallel()
	for name, tc := range map[string]struct {
		byHand []string
		pause  time.Duration
	}{
		"none by hand":          {},
		"one by hand":           {[]string{"bad"}, time.Minute},
		"all by hand":           {[]string{"bad", "alsobad"}, time.Minute},
		"all by hand, just now": {[]string{"bad", "alsobad"}, 0},
	} {
		t.Run(name, func(t *testing.T) {
			systemtest.InThreeNodes(t, 1, func(c *systemtest.Cluster, r *systemtest.Receiver) {
				failGroup(c)
				for _, id := range tc.byHand {
					c.Command(c.Any(0), id, transfer.Retry{})
				}
				systemtest.Settle(tc.pause)
				if g := c.GetCompletion("g"); g.Attention() == nil {
					c.Errorf("the group needs no attention, although its task has not run")
				}
				for i := range 2 {
					if _, err := c.Any(i).RetryCompletion(c.Context(), "g"); err != nil {
						c.Fatal(err)
					}
					c.WantCompletion("g-r1", completion.PhaseDone)
				}
				if ids := r.IDs(); len(ids) != 1 || r.Last().Completed != 3 {
					c.Errorf("the deliveries are %v, the last with %+v; want one with three completed members", ids, r.Last())
				}
				wantTroubled(c, 3, nil)
			})
		})
	}
}

// TestRetryThatItsParentHasMissed creates a retry as an earlier release does, without a word to the parent.
func TestRetryThatItsParentHasMissed(t *testing.T) {
	t.Parallel()
	systemtest.InThreeNodes(t, 1, func(c *systemtest.Cluster, _ *systemtest.Receiver) {
		failGroup(c)
		c.Completion("g-r1", func(s *completion.Spec) { s.Parent = "g" })
		if g := c.GetCompletion("g"); g.Attention() != nil {
			c.Errorf("the retried group needs attention: %v", g.Attention())
		}
		wantTroubled(c, 3, map[record.Kind]int{record.KindTransfer: 2})
	})
}

// TestAttentionOutlastsNodes kills every node that has seen a failed group and an abandoned task.
func TestAttentionOutlastsNodes(t *testing.T) {
	t.Parallel()
	systemtest.InNodes(t, 1, 1, func(c *systemtest.Cluster, r *systemtest.Receiver) {
		r.Answer = func(n int) (webhook.Answer, error) {
			if n == 1 {
				return webhook.Answer{Status: 410}, &errcode.Error{Code: errcode.WebhookGone, Status: 410}
			}
			return webhook.Answer{Status: 200}, nil
		}
		failGroup(c)
		c.Fired("lost", 1)
		c.WantCompletion("lost", completion.PhaseFailed)
		c.Fired("good", 1)
		c.WantCompletion("good", completion.PhaseDone)
		want := map[record.Kind]int{record.KindTransfer: 2, record.KindCompletion: 1, record.KindTask: 1}
		wantTroubled(c, 1, want)

		systemtest.Settle(time.Hour)
		c.Kill("n1", true)
		c.Start("n2")
		c.Start("n3")
		systemtest.Settle(time.Minute)
		wantTroubled(c, 2, want)
		tasks, _, err := c.Any(0).Tasks(c.Context(), "", 10, true)
		if err != nil || len(tasks) != 1 || tasks[0].State.CompletionGroup != "lost" {
			c.Fatalf("the tasks that need attention are %+v, %v; want that of the group lost", tasks, err)
		}

		if _, err := c.Any(0).RedeliverTask(c.Context(), tasks[0].State.ID); err != nil {
			c.Fatal(err)
		}
		if err := c.Any(1).DeleteCompletion(c.Context(), "g", false); err != nil {
			c.Fatal(err)
		}
		wantTroubled(c, 2, map[record.Kind]int{record.KindTransfer: 2})
	})
}
