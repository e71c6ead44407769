package ends

import (
	"context"

	"godwit/internal/caller"
	"godwit/transfer/errcode"
	"godwit/transfer/request"
)

// MayQueue reports whether a new transfer is accepted although the check of its source or destination failed with err.
func MayQueue(ctx context.Context, spec *request.Spec, err *errcode.Error) bool {
	if spec.RetryPolicy().Accepts(err) {
		return true
	}
	// Spooled content, such as standard input, would be lost without a transfer that owns it.
	wanted := spec.Outgoing.Spooled || caller.WantsQueueing(ctx)
	return wanted && err.Code == errcode.StoreUnavailable && errcode.WorthRetrying(err.Code, err.Reason)
}
