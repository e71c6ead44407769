package hostgate

import (
	"cmp"
	"context"
	"sync/atomic"
	"time"

	"godwit/transfer/errcode"
)

// maxCheckAge is how long a request may be queued before an earlier check of its file is considered stale.
const maxCheckAge = 10 * time.Second

// check is a precondition on a file that must hold for the writes made with a context.
type check struct {
	// ctx is the context in which the check is repeated. It is the caller's context, without the values that a backend
	// adds for its request.
	ctx    context.Context
	repeat func(context.Context) error
	// used is set by the first write. The check is not repeated after that, because it could mistake the file that the
	// caller just wrote for someone else's change.
	used atomic.Bool
}

// WithCheckedWrites returns a context whose writes depend on an earlier check of their file. Like [AfterCheck] requests,
// they fail instead of waiting for a long pause, so that the caller checks again. They keep their class.
//
// If the first write waits long for another reason, it calls repeat once it is admitted, and fails with a transient error
// if repeat fails. For writes without content, repeat may be nil. They then skip the congestion windows.
func WithCheckedWrites(ctx context.Context, repeat func(context.Context) error) context.Context {
	return withScope(ctx, func(s *scope) { s.check = &check{ctx: ctx, repeat: repeat} })
}

// renew repeats the check of the destination file after a write has been queued for a long time, and returns an error
// if the check no longer passes. The write in ctx has already been admitted, so the check's requests skip the queue.
func (c *check) renew(ctx context.Context) error {
	if c.repeat == nil || c.repeat(Continue(c.ctx, ctx)) == nil {
		return nil
	}
	// Return a transient error. The caller's next attempt repeats the check and handles the result.
	stale := errcode.Errorf(errcode.Timeout, "request not sent: destination may have changed while the request was queued")
	return cmp.Or[error](context.Cause(ctx), stale)
}
