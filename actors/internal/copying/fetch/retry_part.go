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
	began := time.Now()
	failures := 0
	retryable := func(err error) bool {
		failures++
		return backend.IsTransient(err) && (failures <= s.cfg.PartRetries || time.Since(began) < s.cfg.PartRetryFor)
	}
	policy := retry.Policy{Retries: retry.Forever, Retryable: retryable}
	return retry.Get(ctx, policy, func() (backend.Part, error) { return s.PartSink.Commit(ctx) })
}
