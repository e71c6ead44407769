package fetch

import (
	"context"
	"time"

	"godwit/internal/retry"
	"godwit/storage/backend"
)

// retryingSink retries storing a buffered part after a transient error; see [Config.PartRetries].
type retryingSink struct {
	backend.PartSink
	cfg *Config
}

func (s retryingSink) Commit(ctx context.Context) (backend.Part, error) {
	policy := PartRetryPolicy(s.cfg.PartRetries, s.cfg.PartRetryFor)
	return retry.Get(ctx, policy, func() (backend.Part, error) { return s.PartSink.Commit(ctx) })
}

// PartRetryPolicy returns the policy for one request that starts now. It retries transient errors until both the
// retries and the time are used up.
func PartRetryPolicy(retries int, retryFor time.Duration) retry.Policy {
	began := time.Now()
	failures := 0
	retryable := func(err error) bool {
		failures++
		mayRetry := failures <= retries || time.Since(began) < retryFor
		return backend.IsTransient(err) && mayRetry
	}
	return retry.Policy{Retries: retry.Forever, Retryable: retryable}
}
