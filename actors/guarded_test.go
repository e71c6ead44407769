package actors

import (
	"context"
	"testing"

	"godwit/internal/webhook"
	"godwit/storage"
	"godwit/storage/backend"
	"godwit/transfer/errcode"
)

// unless returns a guard that refuses requests while away is true.
func unless(away *bool) backend.Lease {
	return func(_ context.Context, op, name string) error {
		if *away {
			return &storage.Error{Kind: storage.ErrUnavailable, Op: op, Name: name}
		}
		return nil
	}
}

// TestGuardedOutlets suspends a node before it sends a task's delivery and before it runs a task's
// command. The node must do neither, because another node may already have done both.
func TestGuardedOutlets(t *testing.T) {
	t.Parallel()
	away := false
	done := 0
	guarded := TaskActions{
		Deliver: func(context.Context, webhook.Delivery) (webhook.Answer, error) {
			done++
			return webhook.Answer{Status: 204}, nil
		},
		Run: func(context.Context, Command) CommandResult {
			done++
			return CommandResult{HasExit: true}
		},
	}.Guarded(unless(&away), func() func() { return func() {} })
	try := func() (ran *errcode.Error, delivered error) {
		_, err := guarded.Deliver(t.Context(), webhook.Delivery{ID: "task"})
		return guarded.Run(t.Context(), Command{Name: "command", Task: "task", Attempt: 1}).Err, err
	}
	if e, err := try(); err != nil || e != nil || done != 2 {
		t.Fatalf("a node that was not away: %d done, %v %v", done, err, e)
	}
	away = true
	e, err := try()
	if err == nil || backend.AsError(err).Code.Class() != errcode.Transient || e == nil || e.Code.Class() != errcode.Transient || done != 2 {
		t.Errorf("a node that was away: %d done, %v %v", done, err, e)
	}
	if none := (TaskActions{}).Guarded(unless(&away), func() func() { return func() {} }); none.Deliver != nil || none.Run != nil {
		t.Error("a node without outlets got some")
	}
}
