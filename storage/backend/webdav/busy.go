package webdav

import (
	"context"
	"errors"
	"math/rand/v2"
	"net/http"
	"time"

	"godwit/internal/retry"
	"godwit/transfer/backoff"
	"godwit/transfer/errcode"
)

const (
	// maxRepeats is the maximum number of retries when the server is busy.
	maxRepeats = 5
	// firstPause is the base delay before the first retry. It doubles with each retry, and jitter adds up to 100%.
	firstPause = 250 * time.Millisecond
)

// repeatIfBusy calls step, retrying with exponential backoff while the server responds with 429, which means that the
// request was not executed. An upload takes several requests, so it would rarely finish under a rate limit if every 429
// restarted it. Responses with Retry-After are left to the caller, which pauses all jobs.
func repeatIfBusy(ctx context.Context, step func() error) error {
	return retry.Do(ctx, retry.Policy{Retries: maxRepeats, Retryable: isBusy, Backoff: busyPause}, step)
}

func isBusy(err error) bool {
	e, ok := errors.AsType[*errcode.Error](err)
	return ok && e.Status == http.StatusTooManyRequests && e.RetryAfter <= 0
}

func busyPause(failures int) time.Duration {
	pause := backoff.Delay(firstPause, backoff.NoLimit, failures)
	return pause + rand.N(pause)
}
