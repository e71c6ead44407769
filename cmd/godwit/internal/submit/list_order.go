package submit

import (
	"context"
	"slices"
	"time"

	"godwit/cmd/godwit/internal/session"
)

// nodesTimeout is the timeout for querying the server's concurrency limit.
const nodesTimeout = 2 * time.Second

// entersQueue reports whether the transfers will run one at a time, in which case they must be created in list order.
func (r *Runner) entersQueue(ctx context.Context, s *session.Session, all []*Request) bool {
	if len(all) < 2 {
		return false
	}
	if name := all[0].Options.GetGroup(); name != "" {
		g, _ := s.Group(ctx, name)
		if g.GetStrictOrder() || g.GetLimit() == 1 {
			return true
		}
	}
	return r.Target.Slots == 1 || (!s.Embedded() && hasOneSlot(ctx, s))
}

// hasOneSlot reports whether the server is known to run only one transfer at a time.
func hasOneSlot(ctx context.Context, s *session.Session) bool {
	ctx, cancel := context.WithTimeout(ctx, nodesTimeout)
	defer cancel()
	// Check permissions first, since a denied call would be recorded in the audit log.
	if caller, _ := s.Caller(ctx); !slices.Contains(caller.GetMethods(), "ClusterService/ListNodes") {
		return false
	}
	nodes, _ := s.Nodes(ctx)
	return len(nodes) == 1 && nodes[0].GetLoad().GetSlots() == 1
}
