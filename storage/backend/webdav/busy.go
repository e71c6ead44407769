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
	// maxRepeats is how often a step is repeated for a busy server.
	maxRepeats = 5
	// firstPause is the shortest pause before the first repetition. It doubles with each further one,
	// and jitter makes a pause up to twice as long.
	firstPause = 250 * time.Millisecond
)

// repeatIfBusy calls step, and calls it again after a growing pause while the server responds with 429.
// Such a request was not executed. An upload takes several requests, and one that started over after each
// refusal would seldom get them all past a rate limit. A response with Retry-After is left to the caller,
// which makes all work wait.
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
