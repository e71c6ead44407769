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

// AfterCheck returns an urgent context for a request that destroys what an earlier one has checked. So that the check
// does not become stale behind large files, the request may borrow one connection beyond any limit.
func AfterCheck(ctx context.Context) context.Context {
	return context.WithValue(Urgent(ctx), afterCheckKey{}, true)
}

func followsCheck(ctx context.Context) bool { return ctx.Value(afterCheckKey{}) != nil }

// ForCleanup returns an urgent context for removing what the work of ctx has left. It has a timeout as from
// [WithTimeout], and outlasts ctx by at most that time.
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
