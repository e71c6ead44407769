// Package reach detects connectivity problems by observing real calls and connections. [Members] monitors
// connectivity to other nodes, and [Servers] to the remote servers that jobs use. Neither uses the state
// store; see docs/adr/impairments.md.
package reach

import (
	"context"
	"time"

	"godwit/internal/retry"
)

// testTimeout is the timeout for one connection test.
const testTimeout = 3 * time.Second

// everySecond calls step once per second until ctx is done.
func everySecond(ctx context.Context, step func(context.Context)) {
	for retry.Sleep(ctx, time.Second) == nil {
		step(ctx)
	}
}
