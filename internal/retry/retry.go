// Package retry retries failed requests. [Do] runs the retry loop, and a [Policy] specifies which errors
// are retried, how many times, and with what backoff.
package retry

import (
	"context"
	"errors"
	"math"
	"time"

	"godwit/transfer/errcode"
)

// Forever is the [Policy.Retries] value that retries until the context is done.
const Forever = math.MaxInt

// Policy specifies how a request is retried.
type Policy struct {
	// Retries is the maximum number of attempts after the first.
	Retries int
	// Retryable reports whether another attempt may succeed. If it is nil, all errors are retried.
	Retryable func(error) bool
	// Backoff returns the delay after the given number of consecutive failures. The default is [LikeTransfer].
	Backoff func(failures int) time.Duration
	// IgnoreRetryAfter uses Backoff even if the server requested a longer delay.
	IgnoreRetryAfter bool
	// Progressed, if not nil, reports whether the failed attempt made progress. If so, the failure count is reset to 1.
	Progressed func() bool
	// Waiting, if not nil, is called before each delay.
	Waiting func(cause error, delay time.Duration)
}

// Do calls request until it succeeds, the policy gives up, or ctx ends. It returns the error of the last call.
func Do(ctx context.Context, p Policy, request func() error) error {
	for failures := 1; ; failures++ {
		err := request()
		if err != nil && p.Progressed != nil && p.Progressed() {
			failures = 1
		}
		if err == nil || !p.allows(failures, err) || ctx.Err() != nil {
			return err
		}
		delay := p.delay(failures, err)
		if p.Waiting != nil {
			p.Waiting(err, delay)
		}
		if Sleep(ctx, delay) != nil {
			return err
		}
	}
}

// Get is [Do] for a request with a result. It returns the result of the last call.
func Get[T any](ctx context.Context, p Policy, request func() (T, error)) (result T, err error) {
	err = Do(ctx, p, func() (err error) {
		result, err = request()
		return err
	})
	return result, err
}

func (p Policy) allows(failures int, err error) bool {
	if p.Retryable != nil && !p.Retryable(err) {
		return false
	}
	return errcode.Retry(errcode.Transient, failures, p.Retries)
}

func (p Policy) delay(failures int, err error) time.Duration {
	backoff := p.Backoff
	if backoff == nil {
		backoff = LikeTransfer
	}
	delay := backoff(failures)
	if e, ok := errors.AsType[*errcode.Error](err); ok && !p.IgnoreRetryAfter {
		return max(delay, e.RetryAfter)
	}
	return delay
}

// Sleep waits for d. If ctx is done first, it returns ctx's cause.
func Sleep(ctx context.Context, d time.Duration) error {
	select {
	case <-time.After(d):
		return nil
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

// alignment is the period, on the wall clock, at which the polls of an idle process coincide.
const alignment = 5 * time.Second

// Align shortens the delay before a poll, so that it ends together with those of other polls and the process wakes up
// once for all of them. It does not change a delay of less than five seconds.
func Align(d time.Duration) time.Duration {
	if d < alignment {
		return d
	}
	now := time.Now()
	return now.Add(d).Truncate(alignment).Sub(now)
}
