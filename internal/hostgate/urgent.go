package hostgate

import (
	"context"
	"time"

	"godwit/internal/panics"
	"godwit/internal/retry"
)

type urgentKey struct{}

// Urgent returns a context whose requests go to the front of their queues. All limits still apply.
func Urgent(ctx context.Context) context.Context { return context.WithValue(ctx, urgentKey{}, true) }

func isUrgent(ctx context.Context) bool { return ctx.Value(urgentKey{}) != nil }

type afterCheckKey struct{}

// AfterCheck returns an urgent context for a request that removes or replaces a file which an earlier request
// has checked. The file may change while the request waits. The request may therefore borrow one connection
// beyond any limit, and fails instead of waiting for a long pause.
func AfterCheck(ctx context.Context) context.Context {
	return context.WithValue(Urgent(ctx), afterCheckKey{}, true)
}

func followsCheck(ctx context.Context) bool { return ctx.Value(afterCheckKey{}) != nil }

// ForCleanup returns an urgent context for removing what the work of ctx has left behind, even if ctx has
// ended. The context has a timeout as from [WithTimeout], which does not count the time at a gate. Once ctx
// has ended, the context ends after at most the same timeout, including the time at a gate.
func ForCleanup(ctx context.Context, timeout time.Duration) (context.Context, context.CancelFunc) {
	cleanup, cancel := WithTimeout(Urgent(context.WithoutCancel(ctx)), timeout)
	stop := context.AfterFunc(ctx, panics.Guard(ctx, func() {
		_ = retry.Sleep(cleanup, timeout) // an error means that the cleanup has ended
		cancel()
	}))
	return cleanup, func() {
		stop()
		cancel()
	}
}
