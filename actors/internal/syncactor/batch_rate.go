package syncactor

import (
	"context"
	"time"

	"golang.org/x/time/rate"

	"godwit/transfer/link"
	"godwit/transfer/request"
)

// runLimit applies the rate limit of a sync to its small files. It is safe for concurrent use.
type runLimit struct {
	template *request.Spec
	now      func() time.Time
	limiter  *rate.Limiter
	// review limits how often the schedule is consulted.
	review rate.Sometimes
}

func newRunLimit(template *request.Spec, now func() time.Time) *runLimit {
	l := &runLimit{template: template, now: now, limiter: rate.NewLimiter(rate.Inf, minRateBurst), review: rate.Sometimes{Interval: time.Second}}
	l.update()
	l.limiter.AllowN(time.Now(), int(l.limiter.Tokens())) // or each batch would add a burst to the run's rate
	return l
}

func (l *runLimit) update() {
	bytesPerSecond := link.OwnRate(l.template, l.now())
	if bytesPerSecond == 0 {
		l.limiter.SetLimit(rate.Inf)
		return
	}
	l.limiter.SetLimit(rate.Limit(bytesPerSecond))
	l.limiter.SetBurst(int(max(minRateBurst, min(bytesPerSecond/10, 1<<20))))
}

// wait returns when n more bytes are within the limit.
func (l *runLimit) wait(ctx context.Context, n int) error {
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
