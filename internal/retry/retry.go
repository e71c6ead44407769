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

// Forever is the number of retries of a request that is repeated until its context ends.
const Forever = math.MaxInt

// Policy says how a request is repeated.
type Policy struct {
	// Retries is how many attempts may follow the first.
	Retries int
	// Retryable reports whether another attempt may succeed. If it is nil, all errors are retried.
	Retryable func(error) bool
	// Backoff returns the delay after a number of failures in a row. The default is that of a transfer.
	Backoff func(failures int) time.Duration
	// IgnoreRetryAfter keeps to Backoff even if the server has asked for a longer delay.
	IgnoreRetryAfter bool
	// Progressed, unless it is nil, reports whether the attempt that has just failed has achieved something. Its
	// failure then counts as the first.
	Progressed func() bool
	// Waiting, unless it is nil, is called before each delay.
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

// Sleep waits for d, or returns ctx's cause when ctx ends before.
func Sleep(ctx context.Context, d time.Duration) error {
	select {
	case <-time.After(d):
		return nil
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}
