package systemtest

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"godwit/actors"
	"godwit/transfer/completion"
	"godwit/transfer/errcode"
	"godwit/transfer/request"
	"godwit/transfer/task"
)

// HookTask returns a task that calls a webhook.
func HookTask() *task.Spec {
	return &task.Spec{Kind: task.Webhook, URL: "https://receiver.example/done", Secret: "whsec_" + strings.Repeat("A", 32)}
}

// InGroup makes a transfer a member of a completion group.
func InGroup(id string) func(*request.Spec) {
	return func(s *request.Spec) { s.CompletionGroup = id }
}

// Completion creates a completion group that calls a webhook when all of its members have finished.
func (c *Cluster) Completion(id string, change ...func(*completion.Spec)) actors.Completion {
	c.Helper()
	spec := completion.Spec{ID: id, Policy: completion.AllFinished, StartOnEnable: true, Task: HookTask()}
	for _, f := range change {
		f(&spec)
	}
	got, created, err := c.Any(1).CreateCompletion(c.Context(), spec)
	if err != nil || !created {
		c.Fatalf("completion group %s: %v, created %v", id, err, created)
	}
	return got
}

// Enable enables a completion group.
func (c *Cluster) Enable(id string) {
	c.Helper()
	if _, err := c.Any(0).EnableCompletion(c.Context(), id); err != nil {
		c.Fatalf("enable %s: %v", id, err)
	}
}

// GetCompletion returns the current state of a completion group.
func (c *Cluster) GetCompletion(id string) actors.Completion {
	c.Helper()
	got, err := c.Any(2).Completion(c.Context(), id)
	if err != nil {
		c.Fatalf("completion group %s: %v", id, err)
	}
	return got
}

// WantCompletion waits for a completion group to reach the given phase.
func (c *Cluster) WantCompletion(id string, want completion.Phase) actors.Completion {
	c.Helper()
	var got actors.Completion
	for range 600 {
		var err error
		if got, err = c.Any(2).Completion(c.Context(), id); err == nil && got.State.Phase == want {
			return got
		}
		if code := CodeOf(err); err != nil && code.Class() != errcode.Transient {
			c.Fatalf("completion group %s: %v", id, err)
		}
		Settle(time.Second)
	}
	for _, id := range got.WaitingOn {
		view, why, err := c.Any(0).Explain(c.Context(), id)
		c.Logf("%s is %s on %s since epoch %d: %q, %v", id, view.State.Phase, view.Node, view.Epoch, why, err)
	}
	c.Fatalf("completion group %s is %s, not %s: %+v", id, got.State.Phase, want, got)
	return got
}

// CodeOf returns the code of an error, or "" if it has none.
func CodeOf(err error) errcode.Code {
	e, _ := errors.AsType[*errcode.Error](err)
	if e == nil {
		return ""
	}
	return e.Code
}

// InThreeNodes runs a test on a three-node cluster with a shared webhook receiver.
func InThreeNodes(t *testing.T, parts int, test func(c *Cluster, r *Receiver)) {
	t.Helper()
	InNodes(t, parts, 3, test)
}

// InNodes is like InCluster, but all nodes deliver their webhooks to a shared Receiver.
func InNodes(t *testing.T, parts, nodes int, test func(c *Cluster, r *Receiver), change ...func(*actors.Config)) {
	t.Helper()
	InCluster(t, parts, 0, func(c *Cluster) {
		r := c.WithReceiver()
		with := c.Config
		c.Config = func(cfg *actors.Config) {
			with(cfg)
			for _, f := range change {
				f(cfg)
			}
		}
		for i := range nodes {
			c.Start(fmt.Sprintf("n%d", i+1))
		}
		test(c, r)
	})
}

// Fired creates a completion group with the given number of downloads and enables it, so that its task runs once they
// finish.
func (c *Cluster) Fired(id string, members int, change ...func(*completion.Spec)) {
	c.Helper()
	c.Completion(id, change...)
	for i := range members {
		c.Create(c.Any(i), c.Spec(fmt.Sprintf("%s-%03d", id, i), InGroup(id)), true)
	}
	c.Enable(id)
}

// TaskOf returns the ID of a completion group's task, which need not exist yet.
func (c *Cluster) TaskOf(id string) string {
	c.Helper()
	return completion.TaskID(id, c.GetCompletion(id).State.Run)
}

// GetTask returns the current state of a task.
func (c *Cluster) GetTask(id string) task.State {
	c.Helper()
	got, err := c.Any(1).Task(c.Context(), id)
	if err != nil {
		c.Fatalf("task %s: %v", id, err)
	}
	return got.State
}
