// Package retry sleeps with backoff between attempts.
package retry

import (
	"context"
	"time"

	"godwit/transfer"
)

// maxWait is the longest wait between two attempts.
const maxWait = 5 * time.Second

// Wait waits longer after each failure in a row. It returns early, with ctx's cause,
// when ctx ends.
func Wait(ctx context.Context, failures int, random func() float64) error {
	return Sleep(ctx, min(transfer.Backoff(failures, random()), maxWait))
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
