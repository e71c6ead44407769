package systemtest

import (
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"godwit/actors"
	"godwit/actors/actorstest"
	"godwit/internal/speedtest"
	"godwit/internal/webhook"
	"godwit/storage/backend"
	"godwit/transfer/completion"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
	"godwit/transfer/request"
	"godwit/transfer/task"
)

// inThreeNodes starts a cluster of three nodes with a receiver.
func inThreeNodes(t *testing.T, parts int, test func(c *testCluster, r *receiver)) {
	t.Helper()
	inNodes(t, parts, 3, test)
}

func inNodes(t *testing.T, parts, nodes int, test func(c *testCluster, r *receiver), change ...func(*actors.Config)) {
	t.Helper()
	inCluster(t, parts, 0, func(c *testCluster) {
		r := c.withReceiver()
		with := c.config
		c.config = func(cfg *actors.Config) {
			with(cfg)
			for _, f := range change {
				f(cfg)
			}
		}
		for i := range nodes {
			c.start(fmt.Sprintf("n%d", i+1))
		}
		test(c, r)
	})
}

// fired creates a group with some members, and enables it.
func (c *testCluster) fired(id string, members int, change ...func(*completion.Spec)) {
	c.Helper()
	c.completion(id, change...)
	for i := range members {
		c.create(c.any(i), c.spec(fmt.Sprintf("%s-%03d", id, i), inGroup(id)), true)
	}
	c.enable(id)
}

// taskOf is the id that a group's task has, or will have.
func (c *testCluster) taskOf(id string) string {
	c.Helper()
	return completion.TaskID(id, c.getCompletion(id).State.Run)
}

func (c *testCluster) getTask(id string) task.State {
	c.Helper()
	got, err := c.any(1).Task(c.Context(), id)
	if err != nil {
		c.Fatalf("task %s: %v", id, err)
	}
	return got.State
}

func (c *testCluster) wantTask(id string, want task.Phase, within time.Duration) task.State {
	c.Helper()
	for end := time.Now().Add(within); time.Now().Before(end); settle(10 * time.Minute) {
		if got := c.getTask(id); got.Phase == want {
			return got
		}
	}
	got := c.getTask(id)
	c.Fatalf("task %s is %s after %v, not %s: %+v", id, got.Phase, within, want, got)
	return got
}

// TestTaskOutlivesNodes moves a task that waits for its next attempt from node to
// node.
func TestTaskOutlivesNodes(t *testing.T) {
	speedtest.Slow(t)
	t.Parallel()
	inThreeNodes(t, 1, func(c *testCluster, r *receiver) {
		r.answer = func(n int) (webhook.Answer, error) {
			if n < 5 {
				return webhook.Answer{Status: 500}, &errcode.Error{Code: errcode.WebhookStatus, Status: 500}
			}
			return webhook.Answer{Status: 200}, nil
		}
		c.fired("g", 3)
		settle(10 * time.Second)
		for i := range 3 {
			c.start(fmt.Sprintf("m%d", i+1))
			c.kill(fmt.Sprintf("n%d", i+1), i != 1)
			settle(20 * time.Minute)
		}
		got := c.wantTask(c.taskOf("g"), task.PhaseSucceeded, 80*time.Hour)
		if len(r.distinct()) != 1 || got.Attempts != len(r.ids()) {
			c.Errorf("%d attempts, delivered %v", got.Attempts, r.ids())
		}
		c.wantCompletion("g", completion.PhaseDone)
	})
}

func TestTaskKinds(t *testing.T) {
	t.Parallel()
	inThreeNodes(t, 1, func(c *testCluster, r *receiver) {
		c.fired("exec", 2, func(s *completion.Spec) { s.Task = &task.Spec{Kind: task.Exec, Command: "index"} })
		c.wantCompletion("exec", completion.PhaseDone)
		got := c.getTask(c.taskOf("exec"))
		if len(got.History) != 1 || !got.History[0].HasExit || !strings.HasPrefix(got.History[0].Output, "index 1 ") {
			c.Errorf(`history of the exec task = %+v, want one attempt with an exit code and output that begins with "index 1 "`, got.History)
		}

		template := c.spec("template", func(s *request.Spec) {
			s.Source.Place = place.Of("https://origin.example/{name}")
			s.Destination.Place = place.Of("file:///copies/{group}/{name}")
		})
		c.fired("submit", 3, func(s *completion.Spec) { s.Task = &task.Spec{Kind: task.Submit, Template: &template} })
		c.wantCompletion("submit", completion.PhaseDone)
		got = c.getTask(c.taskOf("submit"))
		if len(got.Submitted) != 3 {
			c.Fatalf("submitted %v", got.Submitted)
		}
		for i, id := range got.Submitted {
			c.await(c.any(i), id)
			if len(c.objects.Result(fmt.Sprintf("/copies/submit/submit-%03d", i))) == 0 {
				c.Errorf("%s has no result", id)
			}
		}

		c.fired("told", 1, func(s *completion.Spec) {
			s.Task = nil
			s.Notifications = []request.Notification{
				{Channel: "ops", Success: "{id}: {completed} of {total}", Failure: "bad"},
				{Channel: request.ChannelLog, Failure: "{id} has failed"},
			}
		})
		c.wantCompletion("told", completion.PhaseDone)
		settle(time.Minute)
		r.mu.Lock()
		last := r.deliveries[len(r.deliveries)-1]
		r.mu.Unlock()
		if last.URL != "https://channel.example/ops" || noticeText(last) != "told: 1 of 1" {
			c.Errorf("notified %s of %s", last.URL, last.Body)
		}
	})
}

func TestRefusedFollowUpDoesNotStopTheOthers(t *testing.T) {
	t.Parallel()
	inNodes(t, 1, 1, func(c *testCluster, _ *receiver) {
		at := func(url string) func(*request.Spec) {
			return func(s *request.Spec) { s.Destination.Place = place.Of(url) }
		}
		c.create(c.any(0), c.spec("earlier", at("file:///copies/g-001")), true)
		c.await(c.any(0), "earlier")
		template := c.spec("template", at("file:///copies/{name}"))
		c.fired("g", 4, func(s *completion.Spec) { s.Task = &task.Spec{Kind: task.Submit, Template: &template} })
		settle(3 * time.Second)
		got := c.getTask(c.taskOf("g"))
		if len(got.Submitted) != 3 || got.Err == nil || got.Err.Code != errcode.DestExists || !strings.Contains(got.Err.Message, "member g-001") {
			c.Fatalf("the task has created %v and reports %v; want three transfers, and dest.exists for g-001", got.Submitted, got.Err)
		}
		if output := got.History[0].Output; !strings.HasPrefix(output, "3 transfers created, 1 refused\ng-001: ") {
			c.Errorf("the output is %q, want the counts and the refused member", output)
		}
	})
}

func TestCompletionTimes(t *testing.T) {
	t.Parallel()
	inThreeNodes(t, 64, func(c *testCluster, r *receiver) {
		c.slow()
		began := time.Now()
		c.completion("g", func(s *completion.Spec) {
			s.AutoEnableAfter = 5 * time.Second
			s.Deadline = began.Add(20 * time.Second)
		})
		c.createMany(3, inGroup("g"), oneConnection)
		settle(4 * time.Second)
		if got := c.getCompletion("g"); got.State.Phase != completion.PhaseOpen {
			c.Fatalf("%s before its time", got.State.Phase)
		}
		settle(2 * time.Second)
		if got := c.getCompletion("g"); got.State.Phase != completion.PhaseEnabled {
			c.Fatalf("%s after its time", got.State.Phase)
		}
		got := c.wantCompletion("g", completion.PhaseDone)
		if took := time.Since(began); got.Canceled != 3 || took > 40*time.Second {
			c.Errorf("%d canceled after %v", got.Canceled, took)
		}
		snap := c.get(c.any(0), "t000")
		if snap.State.CanceledBy != "completion group g" {
			c.Errorf("canceled by %q: %s", snap.State.CanceledBy, snap.State.CancelReason)
		}
	})
}

// TestCompletionRetried retries the failed members in a new group.
func TestCompletionRetried(t *testing.T) {
	t.Parallel()
	inThreeNodes(t, 1, func(c *testCluster, r *receiver) {
		broken := &atomic.Bool{}
		broken.Store(true)
		c.source.Script = func(_ int, req backend.Request) (a actorstest.Answer) {
			if broken.Load() && strings.HasSuffix(req.URL, "bad") {
				a.Err = &errcode.Error{Code: errcode.Status, Status: 404}
			}
			return a
		}
		c.completion("g")
		for i, id := range []string{"a", "bad", "alsobad", "d"} {
			c.create(c.any(i), c.spec(id, inGroup("g")), true)
		}
		c.enable("g")
		c.wantCompletion("g", completion.PhaseDone)
		broken.Store(false)
		child, err := c.any(0).RetryCompletion(c.Context(), "g")
		if err != nil {
			c.Fatal(err)
		}
		if again, err := c.any(1).RetryCompletion(c.Context(), "g"); err != nil || again.State.Spec.ID != child.State.Spec.ID {
			c.Errorf("retried again: %+v, %v", again, err)
		}
		got := c.wantCompletion(child.State.Spec.ID, completion.PhaseDone)
		if got.State.Spec.Parent != "g" || got.Total != 2 || got.Completed != 2 {
			c.Errorf("the retry of the group is %+v, want the parent g and 2 of 2 members completed", got)
		}
		if ids := r.distinct(); len(ids) != 2 {
			c.Errorf("delivered %v", ids)
		}
		if snap := c.get(c.any(2), "bad"); snap.State.Spec.CompletionGroup != child.State.Spec.ID {
			c.Errorf("a member of %q", snap.State.Spec.CompletionGroup)
		}
		if _, err := c.any(1).RetryCompletion(c.Context(), child.State.Spec.ID); codeOf(err) != errcode.State {
			c.Errorf("retried what has not failed: %v", err)
		}
	})
}

func TestCompletionDeleted(t *testing.T) {
	t.Parallel()
	inThreeNodes(t, 4, func(c *testCluster, _ *receiver) {
		c.slow()
		c.completion("g")
		c.create(c.any(0), c.spec("t", inGroup("g")), true)
		if err := c.any(1).DeleteCompletion(c.Context(), "g"); codeOf(err) != errcode.State {
			c.Errorf("deleted with a member: %v", err)
		}
		c.enable("g")
		if err := c.any(1).DeleteCompletion(c.Context(), "g"); codeOf(err) != errcode.State {
			c.Errorf("deleted before its end: %v", err)
		}
		c.wantCompletion("g", completion.PhaseDone)
		page, more, err := c.any(2).Completions(c.Context(), "", 10)
		if err != nil || more || len(page) != 1 {
			c.Errorf("%d listed, %v, %v", len(page), more, err)
		}
		if err := c.any(1).DeleteCompletion(c.Context(), "g"); err != nil {
			c.Fatal(err)
		}
		settle(time.Minute)
		if _, err := c.any(0).Completion(c.Context(), "g"); codeOf(err) != errcode.CompletionNotFound {
			c.Errorf("Completion after DeleteCompletion: %v, want %s", err, errcode.CompletionNotFound)
		}
		if keys, err := c.records.List(c.Context(), "members/", "", 10); err != nil || len(keys) > 0 {
			c.Errorf("left behind: %v, %v", keys, err)
		}
		if page, _, err := c.any(2).Completions(c.Context(), "", 10); err != nil || len(page) != 0 {
			c.Errorf("%v listed, %v", page, err)
		}
	})
}

// TestCreatedTwiceAtOnce has two clients create one id on two nodes.
func TestCreatedTwiceAtOnce(t *testing.T) {
	t.Parallel()
	inThreeNodes(t, 1, func(c *testCluster, _ *receiver) {
		c.completion("g")
		for round := range 10 {
			id := fmt.Sprint("t", round)
			answers := make(chan error, 6)
			for i := range 6 {
				spec := c.spec(id, inGroup("g"))
				if i == 5 {
					spec.Priority = request.PriorityHigh
				}
				go func() {
					_, _, err := c.any(i).Create(c.Context(), spec, true)
					answers <- err
				}()
			}
			conflicts := 0
			for range 6 {
				if err := <-answers; codeOf(err) == errcode.IDConflict {
					conflicts++
				} else if err != nil {
					c.Errorf("concurrent creation of one id: %v, want nil or %s", err, errcode.IDConflict)
				}
			}
			if conflicts != 1 && conflicts != 5 {
				c.Errorf("%d conflicts", conflicts)
			}
			c.completed(c.any(0), id)
		}
	})
}

// TestCompletionManyMembers decides about many members spread over all nodes.
func TestCompletionManyMembers(t *testing.T) {
	speedtest.Full(t)
	t.Parallel()
	members := speedtest.Size(1000, 300)
	inThreeNodes(t, 1, func(c *testCluster, r *receiver) {
		c.completion("g")
		var ids []string
		for i := range members {
			ids = append(ids, fmt.Sprintf("t%04d", i))
			c.create(c.any(i), c.spec(ids[i], inGroup("g")), false)
		}
		began := time.Now()
		c.enable("g")
		got := c.wantCompletion("g", completion.PhaseDone)
		if got.Completed != members || len(r.last().Members) != members {
			c.Errorf("%d completed, told %d", got.Completed, len(r.last().Members))
		}
		var last time.Time
		for _, id := range ids {
			if end := c.get(c.any(0), id).State.Finished; end.After(last) {
				last = end
			}
		}
		if took := got.State.Finished.Sub(last); took > 10*time.Second {
			c.Errorf("decided %v after the last one, %v after it was enabled", took, time.Since(began))
		}
		if n := r.writesTo("/g/g"); n > members+5 {
			c.Errorf("the group's record was written %d times", n)
		}
	})
}

// TestSetsAreKeptForAWhile checks that groups and tasks are deleted when their retention ends.
func TestSetsAreKeptForAWhile(t *testing.T) {
	t.Parallel()
	inNodes(t, 1, 1, func(c *testCluster, _ *receiver) {
		c.fired("g", 2)
		c.wantCompletion("g", completion.PhaseDone)
		settle(time.Hour)
		c.kill("n1", true)
		c.start("n2")
		c.getCompletion("g")
		c.getTask(c.taskOf("g"))
		settle(24 * time.Hour)
		keys, err := c.records.List(c.Context(), "", "", 100)
		if err != nil {
			c.Fatal(err)
		}
		for _, key := range keys {
			if strings.HasPrefix(key, "shards/") || strings.HasPrefix(key, "members/") {
				c.Errorf("%s is still there", key)
			}
		}
	}, rareRenewals, func(cfg *actors.Config) { cfg.Retention = 12 * time.Hour })
}
