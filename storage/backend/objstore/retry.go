package objstore

import (
	"context"
	"errors"
	"slices"
	"time"

	"godwit/internal/retry"
	"godwit/storage"
	"godwit/storage/backend"
	"godwit/transfer/errcode"
)

// Requests that are safe to repeat get four attempts, with exponential backoff and full jitter.
// Further retries are up to the caller.
const (
	Attempts     = 4
	firstBackoff = 100 * time.Millisecond
	maxBackoff   = 2 * time.Second
)

// Retry calls do until it succeeds, fails permanently, or the attempts are used up. It returns the
// last error.
func Retry(ctx context.Context, do func() error) error {
	return RetryIf(ctx, Repeatable, do)
}

// RetryIf is like [Retry], but retries only errors for which repeatable returns true.
func RetryIf(ctx context.Context, repeatable func(error) bool, do func() error) error {
	policy := retry.Policy{
		Retries:          Attempts - 1,
		Retryable:        repeatable,
		Backoff:          retry.Jitter(firstBackoff, maxBackoff),
		IgnoreRetryAfter: true,
	}
	return retry.Do(ctx, policy, do)
}

// Repeatable reports whether a retry may succeed. This includes checksum mismatches, because data may have been
// corrupted in transit. If the server asked for a pause, waiting is left to the caller.
func Repeatable(err error) bool {
	if errors.As(err, new(*WithheldError)) || errors.As(err, new(*backend.PauseError)) || errcode.Has(err, errcode.TLSVerify) {
		return false
	}
	kinds := []storage.Kind{storage.ErrUnavailable, storage.ErrUnknown, storage.ErrConflict, storage.ErrCorrupt}
	return slices.ContainsFunc(kinds, func(kind storage.Kind) bool { return errors.Is(err, kind) })
}
