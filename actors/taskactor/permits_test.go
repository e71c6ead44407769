package taskactor_test

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"godwit/actors"
	"godwit/actors/record"
	"godwit/actors/systemtest"
	"godwit/internal/webhook"
	"godwit/transfer/completion"
	"godwit/transfer/errcode"
	"godwit/transfer/hostlimit"
	"godwit/transfer/request"
	"godwit/transfer/task"
)

// attemptTime is how long each attempt at slowTargets takes, and cleanupTime how long a canceled one continues.
const (
	attemptTime = time.Minute
	cleanupTime = 4 * time.Second
)

// slowTargets counts the attempts of all nodes by URL or command. The command "limited" has a limit of 2.
type slowTargets struct {
	rules atomic.Pointer[hostlimit.Rules]

	mu                     sync.Mutex
	running, peak, started map[string]int
}

func newSlowTargets() *slowTargets {
	return &slowTargets{running: map[string]int{}, peak: map[string]int{}, started: map[string]int{}}
}

func (s *slowTargets) install(cfg *actors.Config) {
	cfg.HostRules = s.rules.Load
	cfg.TaskActions.Limit = func(name string) int { return map[string]int{"limited": 2}[name] }
	cfg.TaskActions.Deliver = func(ctx context.Context, d webhook.Delivery) (webhook.Answer, error) {
		s.attempt(ctx, d.URL)
		return webhook.Answer{Status: 200}, ctx.Err()
	}
	cfg.TaskActions.Run = func(ctx context.Context, c actors.Command) actors.CommandResult {
		s.attempt(ctx, c.Name)
		if ctx.Err() != nil {
			return actors.CommandResult{Err: errcode.Errorf(errcode.ExecFailed, "killed")}
		}
		return actors.CommandResult{HasExit: true}
	}
}

func (s *slowTargets) attempt(ctx context.Context, target string) {
	s.mu.Lock()
	s.started[target]++
	s.running[target]++
	s.peak[target] = max(s.peak[target], s.running[target])
	s.mu.Unlock()
	select {
	case <-time.After(attemptTime):
	case <-ctx.Done():
		systemtest.Pass(cleanupTime)
	}
	s.mu.Lock()
	s.running[target]--
	s.mu.Unlock()
}

func (s *slowTargets) want(c *systemtest.Cluster, target string, started, peak int) {
	c.Helper()
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.started[target] != started || s.peak[target] != peak {
		c.Errorf("%s: %d attempts, at most %d at once; want %d and %d", target, s.started[target], s.peak[target], started, peak)
	}
}

func hook(url string) func(*completion.Spec) {
	return func(s *completion.Spec) { s.Task.URL = url }
}

func command(name string) func(*completion.Spec) {
	return func(s *completion.Spec) { s.Task = &task.Spec{Kind: task.Exec, Command: name} }
}

// startTasks enables empty groups, and returns their tasks in the order of their creation.
func startTasks(c *systemtest.Cluster, prefix string, n int, change func(*completion.Spec)) (ids []string) {
	for i := range n {
		group := fmt.Sprint(prefix, i)
		c.Fired(group, 0, change)
		ids = append(ids, c.TaskOf(group))
		systemtest.Settle(100 * time.Millisecond)
	}
	return ids
}

func wantAttempts(c *systemtest.Cluster, ids []string, phase task.Phase, attempts int) {
	c.Helper()
	for _, id := range ids {
		if got := c.GetTask(id); got.Phase != phase || got.Attempts != attempts {
			c.Errorf("%s is %s after %d attempts, want %s after %d", id, got.Phase, got.Attempts, phase, attempts)
		}
	}
}

func TestConcurrentAttemptsAreLimited(t *testing.T) {
	t.Parallel()
	const tasks = 12
	notify := func(s *completion.Spec) {
		s.Task = nil
		s.Notifications = []request.Notification{{Channel: "ops", Success: "done"}}
	}
	limits := map[string]int{
		// One receiver gets all permits of its host but one.
		"https://a.example/": 7, "https://a.example:8443/": 7, "https://raised.example/": 9, "https://lowered.example/": 3,
		"https://single.example/": 1, "https://rate.example/": 7, "https://channel.example/ops": 7, "limited": 2, "unlimited": tasks,
	}
	s := newSlowTargets()
	rules, err := hostlimit.NewRules(hostlimit.Limits{Connections: 64}, map[string]hostlimit.Limits{
		"raised.example": {Connections: 10}, "lowered.example": {Connections: 4}, "rate.example": {RequestRate: 1},
		"single.example": {Connections: 1},
	})
	if err != nil {
		t.Fatal(err)
	}
	s.rules.Store(rules)
	systemtest.InNodes(t, 1, 1, func(c *systemtest.Cluster, _ *systemtest.Receiver) {
		series := 0
		for target, limit := range limits {
			change := hook(target)
			switch target {
			case "limited", "unlimited":
				change = command(target)
			case "https://channel.example/ops":
				change = notify
			}
			series++
			startTasks(c, fmt.Sprint("g", series, "-"), tasks, change)
			s.want(c, target, limit, limit) // the full queues of other targets do not matter
		}
		systemtest.Settle(tasks * attemptTime)
		for target, limit := range limits {
			s.want(c, target, tasks, limit)
		}
	}, s.install)
}

func TestHungReceiverDoesNotDelayItsNeighbor(t *testing.T) {
	t.Parallel()
	const hung, healthy = "https://a.example/hung", "https://a.example/healthy"
	s := newSlowTargets()
	systemtest.InNodes(t, 1, 1, func(c *systemtest.Cluster, _ *systemtest.Receiver) {
		for i := range 600 {
			c.Completion(fmt.Sprint("hung", i), hook(fmt.Sprint(hung, "?event=", i)))
			c.Enable(fmt.Sprint("hung", i))
		}
		for _, group := range []string{"before-the-timeout", "after-the-timeout"} {
			c.Completion(group, hook(healthy))
			c.Enable(group)
			systemtest.Settle(time.Second)
			wantAttempts(c, []string{c.TaskOf(group)}, task.PhaseSucceeded, 1)
			systemtest.Settle(attemptTime)
		}
	}, func(cfg *actors.Config) {
		s.install(cfg)
		cfg.TaskActions.Deliver = func(ctx context.Context, d webhook.Delivery) (webhook.Answer, error) {
			if d.URL == healthy {
				return webhook.Answer{Status: 200}, nil
			}
			s.attempt(ctx, hung)
			return webhook.Answer{}, errcode.Errorf(errcode.Timeout, "no response")
		}
	})
}

func TestWaitingTasksCanBeCanceledAndRedelivered(t *testing.T) {
	t.Parallel()
	s := newSlowTargets()
	systemtest.InNodes(t, 1, 1, func(c *systemtest.Cluster, _ *systemtest.Receiver) {
		ids := startTasks(c, "g", 5, command("limited"))
		wantAttempts(c, ids[2:], task.PhasePending, 0)
		if _, err := c.Any(0).RedeliverTask(c.Context(), ids[3]); err != nil {
			c.Fatal(err)
		}
		for _, id := range []string{ids[2], ids[0]} {
			if _, err := c.Any(0).CancelTask(c.Context(), id); err != nil {
				c.Fatal(err)
			}
		}
		systemtest.Settle(cleanupTime + time.Second)
		wantAttempts(c, ids[2:3], task.PhaseDeadLetter, 0)
		wantAttempts(c, ids[3:4], task.PhaseRunning, 1)
		wantAttempts(c, ids[4:], task.PhasePending, 0)
		if _, err := c.Any(0).RedeliverTask(c.Context(), ids[2]); err != nil {
			c.Fatal(err)
		}
		systemtest.Settle(3 * attemptTime)
		wantAttempts(c, ids[1:], task.PhaseSucceeded, 1)
		s.want(c, "limited", 5, 2)
	}, s.install)
}

func TestGroupWithWaitingCommandCanBeCanceled(t *testing.T) {
	t.Parallel()
	s := newSlowTargets()
	systemtest.InNodes(t, 1, 1, func(c *systemtest.Cluster, _ *systemtest.Receiver) {
		commands := startTasks(c, "command", 4, command("limited"))
		hooks := startTasks(c, "hook", 9, hook("https://a.example/"))
		for range 2 {
			got, err := c.Any(0).CancelCompletion(c.Context(), "command2")
			if err != nil || got.State.Phase != completion.PhaseFailed || got.Attention() != nil {
				c.Fatalf("cancel: %+v, %v", got, err)
			}
		}
		for _, group := range []string{"command0", "hook0", "hook8"} {
			_, err := c.Any(0).CancelCompletion(c.Context(), group)
			c.Code(err, errcode.State)
		}
		systemtest.Settle(3 * attemptTime)
		_, err := c.Any(0).CancelCompletion(c.Context(), "command3")
		c.Code(err, errcode.State)
		wantAttempts(c, commands[2:3], task.PhaseDeadLetter, 0)
		wantAttempts(c, append(hooks, commands[0], commands[3]), task.PhaseSucceeded, 1)
		s.want(c, "limited", 3, 2)
		if _, _, err := c.Any(0).RecreateCompletion(c.Context(), completion.Spec{ID: "command2", Policy: completion.AllFinished}); err != nil {
			c.Errorf("replacing the canceled group: %v", err)
		}
	}, s.install)
}

func TestWaitingWebhookFollowsItsNewURL(t *testing.T) {
	t.Parallel()
	s := newSlowTargets()
	systemtest.InNodes(t, 1, 1, func(c *systemtest.Cluster, _ *systemtest.Receiver) {
		ids := startTasks(c, "g", 9, hook("https://a.example/"))
		if _, err := c.Any(0).UpdateTask(c.Context(), ids[8], task.Spec{Kind: task.Webhook, URL: "https://b.example/"}); err != nil {
			c.Fatal(err)
		}
		systemtest.Settle(time.Second)
		s.want(c, "https://b.example/", 1, 1)
	}, s.install)
}

func TestWaitingTasksLoseNoAttemptInACrash(t *testing.T) {
	t.Parallel()
	s := newSlowTargets()
	systemtest.InNodes(t, 1, 1, func(c *systemtest.Cluster, _ *systemtest.Receiver) {
		ids := startTasks(c, "g", 6, command("limited"))
		c.Kill("n1", true)
		c.Start("n2")
		systemtest.Settle(10 * attemptTime)
		wantAttempts(c, ids[:2], task.PhaseSucceeded, 2)
		wantAttempts(c, ids[2:], task.PhaseSucceeded, 1)
	}, s.install)
}

func TestDrainWaitsOnlyForRunningCommands(t *testing.T) {
	t.Parallel()
	s := newSlowTargets()
	systemtest.InNodes(t, 1, 1, func(c *systemtest.Cluster, _ *systemtest.Receiver) {
		// The third task waits in the shard of the second, which is still pinned when the first returns its permit.
		neighbors := groupsWithTasksInOneShard(c)
		ids := startTasks(c, "first", 1, command("limited"))
		for _, group := range neighbors {
			systemtest.Settle(attemptTime / 6)
			c.Enable(group)
			ids = append(ids, c.TaskOf(group))
		}
		ids = append(ids, startTasks(c, "other", 4, command("limited"))...)
		c.Start("n2")
		if _, err := c.Any(0).Drain(c.Context(), "n1"); err != nil {
			c.Fatal(err)
		}
		systemtest.Settle(10 * attemptTime)
		wantAttempts(c, ids, task.PhaseSucceeded, 1)
		for _, id := range ids[2:] {
			if node := c.GetTask(id).History[0].Node; node != "n2" {
				c.Errorf("%s started on %s during the drain", id, node)
			}
		}
	}, s.install)
}

// groupsWithTasksInOneShard returns two open groups whose tasks will share a shard.
func groupsWithTasksInOneShard(c *systemtest.Cluster) []string {
	byShard := map[int]string{}
	for i := 0; ; i++ {
		group := fmt.Sprint("neighbor", i)
		c.Completion(group, command("limited"))
		shard := record.ShardOf(c.TaskOf(group))
		if other, found := byShard[shard]; found {
			return []string{other, group}
		}
		byShard[shard] = group
	}
}

func TestRaisedLimitAppliesToWaitingTasks(t *testing.T) {
	t.Parallel()
	s := newSlowTargets()
	systemtest.InNodes(t, 1, 1, func(c *systemtest.Cluster, _ *systemtest.Receiver) {
		ids := startTasks(c, "g", 26, hook("https://a.example/"))
		rules, err := hostlimit.NewRules(hostlimit.Limits{}, map[string]hostlimit.Limits{"a.example": {Connections: 20}})
		if err != nil {
			c.Fatal(err)
		}
		s.rules.Store(rules)
		systemtest.Settle(attemptTime)
		wantAttempts(c, ids[7:], task.PhaseRunning, 1)
	}, s.install)
}
