package node

import (
	"context"
	"time"

	"godwit/actors/record"
	"godwit/internal/retry"
)

// Remotes have no owner that would notice that one is unreadable, so every service reads them all: at its
// start, every remoteCheckInterval, and every minute while one is unreadable.
const remoteCheckInterval = time.Hour

// checkRemotes reports the unreadable remotes to the metrics, until ctx ends.
func (n *Node) checkRemotes(ctx context.Context) error {
	ready := n.readiness.became
	if n.role.foreground {
		ready = nil
	}
	select {
	case <-ready:
	case <-ctx.Done():
		return nil
	}
	var reported map[record.Address]record.Reason
	for {
		found, err := n.remotes.Records.UnreadableRemotes(ctx)
		if err == nil {
			for at := range reported {
				n.metrics.Unreadable(at, found[at])
			}
			for at, reason := range found {
				n.metrics.Unreadable(at, reason)
			}
			reported = found
		}
		next := remoteCheckInterval
		if err != nil || len(found) > 0 {
			next = time.Minute
		}
		if retry.Sleep(ctx, next) != nil {
			return nil
		}
	}
}
