package ends

import (
	"context"
	"time"

	"godwit/internal/caller"
	"godwit/internal/hostgate"
	"godwit/transfer/errcode"
	"godwit/transfer/request"
)

// WithCheckTimeout returns a context for checking a new transfer's source or destination. It expires after three
// quarters of the time left in ctx, which leaves time to report an unresponsive store or queue the transfer.
func WithCheckTimeout(ctx context.Context) (context.Context, context.CancelFunc) {
	deadline, ok := ctx.Deadline()
	if !ok {
		return context.WithCancel(ctx)
	}
	return hostgate.WithTimeout(ctx, time.Until(deadline)/4*3)
}

// MayQueue reports whether a new transfer is accepted even though checking its source or destination failed with err.
func MayQueue(ctx context.Context, spec *request.Spec, err *errcode.Error) bool {
	if spec.RetryPolicy().Accepts(err) {
		return true
	}
	// Prefer to queue a transfer with spooled content, such as standard input, because the content would be lost if the
	// transfer were rejected.
	wanted := spec.Outgoing.Spooled || caller.WantsQueueing(ctx)
	return wanted && err.Code == errcode.StoreUnavailable && errcode.WorthRetrying(err.Code, err.Reason)
}
