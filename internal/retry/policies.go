package retry

import (
	"errors"
	"math/rand/v2"
	"time"

	"godwit/transfer/backoff"
	"godwit/transfer/errcode"
)

// maxShortDelay is the longest delay of [Soon].
const maxShortDelay = 5 * time.Second

// IsTemporary reports whether an error has a code that a transfer would retry.
func IsTemporary(err error) bool {
	e, ok := errors.AsType[*errcode.Error](err)
	return ok && e.Code.Retryable()
}

// Soon returns a retry policy with short delays, for requests that block an actor. It uses the same backoff as
// transfers, capped at 5s. random must return a number in [0,1).
func Soon(retries int, retryable func(error) bool, random func() float64) Policy {
	return Policy{
		Retries:          retries,
		Retryable:        retryable,
		Backoff:          func(failures int) time.Duration { return min(errcode.Backoff(failures, random()), maxShortDelay) },
		IgnoreRetryAfter: true,
	}
}

// Jitter returns an exponential backoff with full jitter, whose upper bound doubles from first to longest.
func Jitter(first, longest time.Duration) func(failures int) time.Duration {
	return func(failures int) time.Duration { return rand.N(backoff.Delay(first, longest, failures)) }
}

// LikeTransfer is the backoff that transfers use; see [errcode.Backoff].
func LikeTransfer(failures int) time.Duration { return errcode.Backoff(failures, rand.Float64()) }
