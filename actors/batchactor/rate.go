package batchactor

import (
	"context"
	"time"

	"golang.org/x/time/rate"

	"godwit/transfer/link"
	"godwit/transfer/request"
)

// minRateBurst is the rate limiter's minimum burst size, in bytes.
const minRateBurst = 4 << 10

// RunLimit applies a sync's rate limit to its small files. It is safe for concurrent use.
type RunLimit struct {
	template *request.Spec
	now      func() time.Time
	limiter  *rate.Limiter
	// review throttles lookups in the rate schedule, so that the current limit is not recomputed on every read.
	review rate.Sometimes
}

// NewRunLimit returns the rate limiter for a sync. now provides the time of day for the rate schedule.
func NewRunLimit(template *request.Spec, now func() time.Time) *RunLimit {
	l := &RunLimit{
		template: template,
		now:      now,
		limiter:  rate.NewLimiter(rate.Inf, minRateBurst),
		review:   rate.Sometimes{Interval: time.Second},
	}
	l.update()
	l.limiter.AllowN(time.Now(), int(l.limiter.Tokens())) // start empty, or each batch would add a burst
	return l
}

func (l *RunLimit) update() {
	bytesPerSecond := link.OwnRate(l.template, l.now())
	if bytesPerSecond == 0 {
		l.limiter.SetLimit(rate.Inf)
		return
	}
	l.limiter.SetLimit(rate.Limit(bytesPerSecond))
	l.limiter.SetBurst(int(max(minRateBurst, min(bytesPerSecond/10, 1<<20))))
}

// Wait blocks until the rate limit allows n more bytes.
func (l *RunLimit) Wait(ctx context.Context, n int) error {
	if !l.template.HasOwnRate() {
		return nil
	}
	l.review.Do(l.update)
	// The burst may shrink at any time, but never below minRateBurst.
	for ; n > 0; n -= minRateBurst {
		if err := l.limiter.WaitN(ctx, min(n, minRateBurst)); err != nil {
			return err
		}
	}
	return nil
}
