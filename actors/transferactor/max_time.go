package transferactor

import (
	"context"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"godwit/actors/internal/copying/fetch"
	"godwit/internal/hostgate"
	"godwit/internal/panics"
	"godwit/transfer"
	"godwit/transfer/errcode"
)

// timeRun marks a run as overdue after limit, unless limit is 0. It returns the context for the first request. Time
// that this request spends waiting in the host limiter does not count; otherwise a rate limit or a Retry-After would
// fail files that were never requested. It may be called from any goroutine.
func (t *transferActor) timeRun(ctx context.Context, run *fetch.Run, limit time.Duration) context.Context {
	if limit == 0 {
		return ctx
	}
	ctx, timer := hostgate.AfterFunc(ctx, limit, func() { t.io.overdueRun.Store(run) })
	context.AfterFunc(run.Context(), panics.Guard(ctx, timer.Stop))
	return ctx
}

// checkOverrun stops a download that exceeded its maximum size or time.
func (t *transferActor) checkOverrun(ctx actor.Context) {
	spec := &t.state.Spec
	var err *errcode.Error
	switch {
	case t.io.overdueRun.Load() == t.run:
		err = errcode.Errorf(errcode.Timeout, "download exceeded the maximum time of %s; run 'godwit get' again with a larger --max-time", spec.MaxTime)
	case t.state.Gen.Plan.Size < 0: // a known size was already checked when the response arrived
		err = spec.CheckMaxSize(t.state.Done() + t.run.InFlight())
	}
	if err != nil {
		_ = t.apply(ctx, transfer.Overran{Err: err})
	}
}
