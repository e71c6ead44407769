package walk

import (
	"context"
	"errors"
	"net/http"
	"slices"
	"time"

	"godwit/internal/retry"
	"godwit/storage/backend"
	"godwit/transfer/errcode"
)

const (
	// attempts is the maximum number of times to try reading a folder when errors are transient. throttledAttempts is
	// used instead if the server starts throttling partway through a listing. Longer waits are up to the caller.
	attempts          = 3
	throttledAttempts = 8
	retryDelay        = 200 * time.Millisecond
	maxRetryAfter     = 30 * time.Second
	// quietTime is how long a listing pauses before retrying a request that got a 403, to rule out rate limiting. Rate
	// limits are usually measured per second.
	quietTime = time.Second
)

// read waits for any prefetches to finish and then reads a folder, keeping the entries for which keep returns true. It
// retries transient errors, and keeps retrying a busy server for as long as prefetching may be the cause.
func (w *walker) read(ctx context.Context, dir string, keep func(item) bool) (*folder, error) {
	w.ahead.wait()
	var (
		attempt int
		early   bool
		last    *errcode.Error
	)
	policy := retry.Policy{
		Retries:          retry.Forever,
		IgnoreRetryAfter: true,
		Retryable: func(err error) bool {
			switch {
			case !errors.As(err, &last):
				return false
			case dir == "" && last.RetryAfter > maxRetryAfter:
				return false // let the caller wait visibly; the host limiter would wait silently
			case last.Code == errcode.StatusRetry && early:
				return true
			case last.Code == errcode.StatusRetry && dir != "" && mayBeThrottling(last):
				return attempt < throttledAttempts
			}
			return attempt < attempts && (last.Code.Retryable() || errors.Is(last, ErrChanged))
		},
		Backoff: func(failures int) time.Duration {
			return max(retryDelay*time.Duration(failures-1), min(last.RetryAfter, maxRetryAfter))
		},
	}
	return retry.Get(ctx, policy, func() (*folder, error) {
		attempt++
		early = time.Now().Before(w.ahead.caughtUp)
		return w.readInTurn(ctx, dir, keep)
	})
}

// readInTurn reads a folder. If a 403 may be due to rate limiting, it retries after a pause. The 403 is reported as a
// temporary error if the server has also started rejecting the top-level folder.
func (w *walker) readInTurn(ctx context.Context, dir string, keep func(item) bool) (*folder, error) {
	f, err := w.readNew(ctx, dir, keep)
	if dir == "" || !isForbidden(err) {
		return f, err
	}
	if quiet := w.quietTime(); quiet > 0 && retry.Sleep(ctx, quiet) == nil {
		if f, err = w.readNew(ctx, dir, keep); !isForbidden(err) {
			w.forbidsBursts = true
			return f, err
		}
	}
	if !w.isLockedOut(ctx) {
		return nil, err
	}
	w.forbidsBursts = true
	return nil, &errcode.Error{
		Code:       errcode.StatusRetry,
		Status:     http.StatusForbidden,
		RetryAfter: quietTime,
		Message:    "server returned 403 Forbidden for a request that succeeded earlier; it may be rate limiting requests",
	}
}

// quietTime returns how long to pause after a 403. Unless the server is known to use 403 for rate limiting, the pause
// is capped at the time saved by prefetching, so that folders that really are forbidden do not slow down the listing.
func (w *walker) quietTime() time.Duration {
	if w.forbidsBursts {
		return quietTime
	}
	return min(time.Until(w.ahead.caughtUp), quietTime)
}

func (w *walker) readNew(ctx context.Context, dir string, keep func(item) bool) (*folder, error) {
	var current *folder
	if len(w.open) > 0 {
		current = w.open[len(w.open)-1]
	}
	f := newFolder(current, dir, w.capacity())
	if err := w.readOnce(ctx, f, keep, proceed); err != nil {
		f.close()
		return nil, err
	}
	return f, nil
}

var errReadable = errors.New("folder is readable")

// isLockedOut reports whether the server returns 403 for the top-level folder, which was readable when the listing
// started.
func (w *walker) isLockedOut(ctx context.Context) bool {
	return isForbidden(w.ReadDir(ctx, "", func(backend.Info) error { return errReadable }))
}

func isForbidden(err error) bool {
	e, ok := errors.AsType[*errcode.Error](err)
	return ok && e.Status == http.StatusForbidden && e.RetryAfter == 0
}

// mayBeThrottling reports whether e has a status that the host limiter already treats as a possible sign of throttling.
func mayBeThrottling(e *errcode.Error) bool {
	return slices.Contains([]int{http.StatusTooManyRequests, http.StatusServiceUnavailable, http.StatusForbidden}, e.Status)
}
