package taskactor_test

import (
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"godwit/actors"
	"godwit/actors/actorstest"
	"godwit/actors/systemtest"
	"godwit/internal/speedtest"
	"godwit/internal/webhook"
	"godwit/storage/backend"
	"godwit/transfer/completion"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
	"godwit/transfer/request"
	"godwit/transfer/task"
)

func wantTask(c *systemtest.Cluster, id string, want task.Phase, within time.Duration) task.State {
	c.Helper()
	for end := time.Now().Add(within); time.Now().Before(end); systemtest.Settle(10 * time.Minute) {
		if got := c.GetTask(id); got.Phase == want {
			return got
		}
	}
	got := c.GetTask(id)
	c.Fatalf("task %s is %s after %v, not %s: %+v", id, got.Phase, within, want, got)
	return got
}

// TestTaskOutlivesNodes moves a task that waits for its next attempt from node to
// node.
func TestTaskOutlivesNodes(t *testing.T) {
	speedtest.Slow(t)
	t.Parallel()
	systemtest.InThreeNodes(t, 1, func(c *systemtest.Cluster, r *systemtest.Receiver) {
		r.Answer = func(n int) (webhook.Answer, error) {
			if n < 5 {
				return webhook.Answer{Status: 500}, &errcode.Error{Code: errcode.WebhookStatus, Status: 500}
			}
			return webhook.Answer{Status: 200}, nil
		}
		c.Fired("g", 3)
		systemtest.Settle(10 * time.Second)
		for i := range 3 {
			c.Start(fmt.Sprintf("m%d", i+1))
			c.Kill(fmt.Sprintf("n%d", i+1), i != 1)
			systemtest.Settle(20 * time.Minute)
		}
		got := wantTask(c, c.TaskOf("g"), task.PhaseSucceeded, 80*time.Hour)
		if len(r.Distinct()) != 1 || got.Attempts != len(r.IDs()) {
			c.Errorf("%d attempts, delivered %v", got.Attempts, r.IDs())
		}
		c.WantCompletion("g", completion.PhaseDone)
	})
}

func TestTaskKinds(t *testing.T) {
	t.Parallel()
	systemtest.InThreeNodes(t, 1, func(c *systemtest.Cluster, r *systemtest.Receiver) {
		c.Fired("exec", 2, func(s *completion.Spec) { s.Task = &task.Spec{Kind: task.Exec, Command: "index"} })
		c.WantCompletion("exec", completion.PhaseDone)
		got := c.GetTask(c.TaskOf("exec"))
		if len(got.History) != 1 || !got.History[0].HasExit || !strings.HasPrefix(got.History[0].Output, "index 1 ") {
			c.Errorf(`history of the exec task = %+v, want one attempt with an exit code and output that begins with "index 1 "`, got.History)
		}

		template := c.Spec("template", func(s *request.Spec) {
			s.Source.Place = place.Of("https://origin.example/{name}")
			s.Destination.Place = place.Of("file:///copies/{group}/{name}")
		})
		c.Fired("submit", 3, func(s *completion.Spec) { s.Task = &task.Spec{Kind: task.Submit, Template: &template} })
		c.WantCompletion("submit", completion.PhaseDone)
		got = c.GetTask(c.TaskOf("submit"))
		if len(got.Submitted) != 3 {
			c.Fatalf("submitted %v", got.Submitted)
		}
		for i, id := range got.Submitted {
			c.Await(c.Any(i), id)
			if len(c.Objects.Result(fmt.Sprintf("/copies/submit/submit-%03d", i))) == 0 {
				c.Errorf("%s has no result", id)
			}
		}

		c.Fired("told", 1, func(s *completion.Spec) {
			s.Task = nil
			s.Notifications = []request.Notification{
				{Channel: "ops", Success: "{id}: {completed} of {total}", Failure: "bad"},
				{Channel: request.ChannelLog, Failure: "{id} has failed"},
			}
		})
		c.WantCompletion("told", completion.PhaseDone)
		systemtest.Settle(time.Minute)
		r.Mu.Lock()
		last := r.Deliveries[len(r.Deliveries)-1]
		r.Mu.Unlock()
		if last.URL != "https://channel.example/ops" || systemtest.NoticeText(last) != "told: 1 of 1" {
			c.Errorf("notified %s of %s", last.URL, last.Body)
		}
	})
}

func TestRefusedFollowUpDoesNotStopTheOthers(t *testing.T) {
	t.Parallel()
	systemtest.InNodes(t, 1, 1, func(c *systemtest.Cluster, _ *systemtest.Receiver) {
		at := func(url string) func(*request.Spec) {
			return func(s *request.Spec) { s.Destination.Place = place.Of(url) }
		}
		c.Create(c.Any(0), c.Spec("earlier", at("file:///copies/g-001")), true)
		c.Await(c.Any(0), "earlier")
		template := c.Spec("template", at("file:///copies/{name}"))
		c.Fired("g", 4, func(s *completion.Spec) { s.Task = &task.Spec{Kind: task.Submit, Template: &template} })
		systemtest.Settle(3 * time.Second)
		got := c.GetTask(c.TaskOf("g"))
		if len(got.Submitted) != 3 || got.Err == nil || got.Err.Code != errcode.DestExists || !strings.Contains(got.Err.Message, "member g-001") {
			c.Fatalf("the task has created %v and reports %v; want three transfers, and dest.exists for g-001", got.Submitted, got.Err)
		}
		if output := got.History[0].Output; !strings.HasPrefix(output, "3 transfers created, 1 rejected\ng-001: ") {
			c.Errorf("the output is %q, want the counts and the refused member", output)
		}
	})
}

func TestCompletionTimes(t *testing.T) {
	t.Parallel()
	systemtest.InThreeNodes(t, 64, func(c *systemtest.Cluster, r *systemtest.Receiver) {
		c.Slow()
		began := time.Now()
		c.Completion("g", func(s *completion.Spec) {
			s.AutoEnableAfter = 5 * time.Second
			s.Deadline = began.Add(20 * time.Second)
		})
		c.CreateMany(3, systemtest.InGroup("g"), systemtest.OneConnection)
		systemtest.Settle(4 * time.Second)
		if got := c.GetCompletion("g"); got.State.Phase != completion.PhaseOpen {
			c.Fatalf("%s before its time", got.State.Phase)
		}
		systemtest.Settle(2 * time.Second)
		if got := c.GetCompletion("g"); got.State.Phase != completion.PhaseEnabled {
			c.Fatalf("%s after its time", got.State.Phase)
		}
		got := c.WantCompletion("g", completion.PhaseDone)
		if took := time.Since(began); got.Canceled != 3 || took > 40*time.Second {
			c.Errorf("%d canceled after %v", got.Canceled, took)
		}
		view := c.Get(c.Any(0), "t000")
		if view.State.CanceledBy != "completion group g" {
			c.Errorf("canceled by %q: %s", view.State.CanceledBy, view.State.CancelReason)
		}
	})
}

// TestCompletionRetried retries the failed members in a new group.
func TestCompletionRetried(t *testing.T) {
	t.Parallel()
	systemtest.InThreeNodes(t, 1, func(c *systemtest.Cluster, r *systemtest.Receiver) {
		broken := &atomic.Bool{}
		broken.Store(true)
		c.Source.Script = func(_ int, req backend.Request) (a actorstest.Answer) {
			if broken.Load() && strings.HasSuffix(req.URL, "bad") {
				a.Err = &errcode.Error{Code: errcode.Status, Status: 404}
			}
			return a
		}
		c.Completion("g")
		for i, id := range []string{"a", "bad", "alsobad", "d"} {
			c.Create(c.Any(i), c.Spec(id, systemtest.InGroup("g")), true)
		}
		c.Enable("g")
		c.WantCompletion("g", completion.PhaseDone)
		broken.Store(false)
		child, err := c.Any(0).RetryCompletion(c.Context(), "g")
		if err != nil {
			c.Fatal(err)
		}
		if again, err := c.Any(1).RetryCompletion(c.Context(), "g"); err != nil || again.State.Spec.ID != child.State.Spec.ID {
			c.Errorf("retried again: %+v, %v", again, err)
		}
		got := c.WantCompletion(child.State.Spec.ID, completion.PhaseDone)
		if got.State.Spec.Parent != "g" || got.Total != 2 || got.Completed != 2 {
			c.Errorf("the retry of the group is %+v, want the parent g and 2 of 2 members completed", got)
		}
		if ids := r.Distinct(); len(ids) != 2 {
			c.Errorf("delivered %v", ids)
		}
		if view := c.Get(c.Any(2), "bad"); view.State.Spec.CompletionGroup != child.State.Spec.ID {
			c.Errorf("a member of %q", view.State.Spec.CompletionGroup)
		}
		if _, err := c.Any(1).RetryCompletion(c.Context(), child.State.Spec.ID); systemtest.CodeOf(err) != errcode.State {
			c.Errorf("retried what has not failed: %v", err)
		}
	})
}

func TestCompletionDeleted(t *testing.T) {
	t.Parallel()
	systemtest.InThreeNodes(t, 4, func(c *systemtest.Cluster, _ *systemtest.Receiver) {
		c.Slow()
		c.Completion("g")
		c.Create(c.Any(0), c.Spec("t", systemtest.InGroup("g")), true)
		if err := c.Any(1).DeleteCompletion(c.Context(), "g", false); systemtest.CodeOf(err) != errcode.State {
			c.Errorf("deleted with a member: %v", err)
		}
		c.Enable("g")
		if err := c.Any(1).DeleteCompletion(c.Context(), "g", false); systemtest.CodeOf(err) != errcode.State {
			c.Errorf("deleted before its end: %v", err)
		}
		c.WantCompletion("g", completion.PhaseDone)
		page, more, err := c.Any(2).Completions(c.Context(), "", 10, false)
		if err != nil || more || len(page) != 1 {
			c.Errorf("%d listed, %v, %v", len(page), more, err)
		}
		if err := c.Any(1).DeleteCompletion(c.Context(), "g", false); err != nil {
			c.Fatal(err)
		}
		systemtest.Settle(time.Minute)
		if _, err := c.Any(0).Completion(c.Context(), "g"); systemtest.CodeOf(err) != errcode.CompletionNotFound {
			c.Errorf("Completion after DeleteCompletion: %v, want %s", err, errcode.CompletionNotFound)
		}
		if keys, err := c.Records.List(c.Context(), "members/", "", 10); err != nil || len(keys) > 0 {
			c.Errorf("left behind: %v, %v", keys, err)
		}
		if page, _, err := c.Any(2).Completions(c.Context(), "", 10, false); err != nil || len(page) != 0 {
			c.Errorf("%v listed, %v", page, err)
		}
	})
}

// TestCreatedTwiceAtOnce has two clients create one id on two nodes.
func TestCreatedTwiceAtOnce(t *testing.T) {
	t.Parallel()
	systemtest.InThreeNodes(t, 1, func(c *systemtest.Cluster, _ *systemtest.Receiver) {
		c.Completion("g")
		for round := range 10 {
			id := fmt.Sprint("t", round)
			answers := make(chan error, 6)
			for i := range 6 {
				spec := c.Spec(id, systemtest.InGroup("g"))
				if i == 5 {
					spec.Priority = request.PriorityHigh
				}
				go func() {
					_, _, err := c.Any(i).Create(c.Context(), spec, true)
					answers <- err
				}()
			}
			conflicts := 0
			for range 6 {
				if err := <-answers; systemtest.CodeOf(err) == errcode.IDConflict {
					conflicts++
				} else if err != nil {
					c.Errorf("concurrent creation of one id: %v, want nil or %s", err, errcode.IDConflict)
				}
			}
			if conflicts != 1 && conflicts != 5 {
				c.Errorf("%d conflicts", conflicts)
			}
			c.Completed(c.Any(0), id)
		}
	})
}

// TestCompletionManyMembers decides about many members spread over all nodes.
func TestCompletionManyMembers(t *testing.T) {
	speedtest.Full(t)
	t.Parallel()
	members := speedtest.Size(1000, 300)
	systemtest.InThreeNodes(t, 1, func(c *systemtest.Cluster, r *systemtest.Receiver) {
		c.Completion("g")
		var ids []string
		for i := range members {
			ids = append(ids, fmt.Sprintf("t%04d", i))
			c.Create(c.Any(i), c.Spec(ids[i], systemtest.InGroup("g")), false)
		}
		began := time.Now()
		c.Enable("g")
		got := c.WantCompletion("g", completion.PhaseDone)
		if got.Completed != members || len(r.Last().Members) != members {
			c.Errorf("%d completed, told %d", got.Completed, len(r.Last().Members))
		}
		var last time.Time
		for _, id := range ids {
			if end := c.Get(c.Any(0), id).State.Finished; end.After(last) {
				last = end
			}
		}
		if took := got.State.Finished.Sub(last); took > 10*time.Second {
			c.Errorf("decided %v after the last one, %v after it was enabled", took, time.Since(began))
		}
		if n := r.WritesTo("/g/g"); n > members+5 {
			c.Errorf("the group's record was written %d times", n)
		}
	})
}

// TestSetsAreKeptForAWhile checks that groups and tasks are deleted when their retention ends.
func TestSetsAreKeptForAWhile(t *testing.T) {
	t.Parallel()
	systemtest.InNodes(t, 1, 1, func(c *systemtest.Cluster, _ *systemtest.Receiver) {
		c.Fired("g", 2)
		c.WantCompletion("g", completion.PhaseDone)
		systemtest.Settle(time.Hour)
		c.Kill("n1", true)
		c.Start("n2")
		c.GetCompletion("g")
		c.GetTask(c.TaskOf("g"))
		systemtest.Settle(24 * time.Hour)
		keys, err := c.Records.List(c.Context(), "", "", 100)
		if err != nil {
			c.Fatal(err)
		}
		for _, key := range keys {
			if strings.HasPrefix(key, "shards/") || strings.HasPrefix(key, "members/") {
				c.Errorf("%s is still there", key)
			}
		}
	}, systemtest.RareRenewals, func(cfg *actors.Config) { cfg.Retention = 12 * time.Hour })
}
