// Package reach finds out from real calls and connections what a node cannot reach. [Members] judges the
// paths to other nodes, and [Servers] the paths to the servers that work uses. Neither uses the state
// store; see docs/adr/impairments.md.
package reach

import (
	"context"
	"time"

	"godwit/internal/retry"
)

// testTimeout bounds one test of a path.
const testTimeout = 3 * time.Second

// everySecond calls step until ctx ends.
func everySecond(ctx context.Context, step func(context.Context)) {
	for retry.Sleep(ctx, time.Second) == nil {
		step(ctx)
	}
}
