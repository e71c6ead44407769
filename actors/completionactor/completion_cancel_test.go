package completionactor_test

import (
	"testing"
	"time"

	"godwit/actors/actorstest"
	"godwit/actors/internal/requests/groups"
	"godwit/actors/systemtest"
	"godwit/transfer/completion"
	"godwit/transfer/errcode"
	"godwit/transfer/task"
)

// TestCancelAndTaskOfFormerOwner creates the task of an undecided group, as an owner does that crashes before it records
// its decision. The cancellation fails if it comes second. Otherwise, the task sends nothing.
func TestCancelAndTaskOfFormerOwner(t *testing.T) {
	t.Parallel()
	for name, taskFirst := range map[string]bool{"task first": true, "cancel first": false} {
		t.Run(name, func(t *testing.T) {
			systemtest.InNodes(t, 1, 1, func(c *systemtest.Cluster, r *systemtest.Receiver) {
				c.Completion("g", func(s *completion.Spec) {
					s.StartOnEnable = false
					s.Policy = completion.Quorum // its task does not wait for unfinished members
					s.Quorum = 1
				})
				c.Create(c.Any(0), c.Spec("t", systemtest.InGroup("g")), false)
				c.Enable("g")
				state := task.State{ID: c.TaskOf("g"), Spec: *systemtest.HookTask(), CompletionGroup: "g"}
				createTask := func() {
					if err := groups.CreateTask(c.Context(), c.Any(0).Internals().Router, actorstest.Sealer{}, &state); err != nil {
						t.Fatal(err)
					}
					systemtest.Settle(time.Minute)
				}
				if taskFirst {
					createTask()
				}
				got, err := c.Any(0).CancelCompletion(c.Context(), "g")
				if taskFirst {
					c.Code(err, errcode.State)
				} else {
					if err != nil || !got.State.WasCanceled() {
						t.Fatalf("cancel: %+v, %v", got, err)
					}
					createTask()
				}
				if delivered := len(r.IDs()) > 0; delivered != taskFirst {
					t.Errorf("deliveries: %v", r.IDs())
				}
			})
		})
	}
}
