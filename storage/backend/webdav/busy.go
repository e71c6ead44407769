package webdav

import (
	"context"
	"errors"
	"math/rand/v2"
	"net/http"
	"time"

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
	for repeats := 0; ; repeats++ {
		err := step()
		e, ok := errors.AsType[*errcode.Error](err)
		if !ok || e.Status != http.StatusTooManyRequests || e.RetryAfter > 0 || repeats == maxRepeats {
			return err
		}
		pause := firstPause << repeats
		if !sleep(ctx, pause+rand.N(pause)) {
			return err
		}
	}
}

// sleep waits for d. It returns false if ctx ends first.
func sleep(ctx context.Context, d time.Duration) bool {
	select {
	case <-time.After(d):
		return true
	case <-ctx.Done():
		return false
	}
}
