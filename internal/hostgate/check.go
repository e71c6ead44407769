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

// check is a precondition on a file that a context's writes depend on.
type check struct {
	// ctx is the caller's context, without the values that a backend adds for its request.
	ctx    context.Context
	repeat func(context.Context) error
	// used is set by the first write. After that, the check could mistake the caller's own file for a newer one.
	used atomic.Bool
}

type checkKey struct{}

// WithCheckedWrites returns a context whose writes depend on an earlier check of their file. Like [AfterCheck] requests,
// they fail instead of waiting for a long pause, so that the caller checks again. They keep their class.
//
// If the first write waits long for another reason, it calls repeat once it is admitted, and fails with a transient error
// if repeat fails. For writes without content, repeat may be nil. They then skip the congestion windows.
func WithCheckedWrites(ctx context.Context, repeat func(context.Context) error) context.Context {
	return context.WithValue(ctx, checkKey{}, &check{ctx: ctx, repeat: repeat})
}

// renew repeats the check for ctx's admitted request. The check's own requests are nested, so they skip the queue.
func (c *check) renew(ctx context.Context) error {
	if c.repeat == nil || c.repeat(Continue(c.ctx, ctx)) == nil {
		return nil
	}
	// The next attempt repeats the check and handles its result.
	stale := errcode.Errorf(errcode.Timeout, "request not sent: destination may have changed while the request was queued")
	return cmp.Or[error](context.Cause(ctx), stale)
}
