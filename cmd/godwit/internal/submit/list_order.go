package submit

import (
	"context"
	"slices"
	"time"

	"godwit/cmd/godwit/internal/session"
)

// nodesTimeout is how long a list waits to learn the slots of a service.
const nodesTimeout = 2 * time.Second

// entersQueue reports whether the transfers of a list wait for each other. They start in the order of their
// creation, and must then be created one at a time. If a lookup fails, the list is created in parallel.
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

// hasOneSlot reports whether a service is known to run one transfer at a time.
func hasOneSlot(ctx context.Context, s *session.Session) bool {
	ctx, cancel := context.WithTimeout(ctx, nodesTimeout)
	defer cancel()
	// A rejected call would add a line to the audit log.
	if caller, _ := s.Caller(ctx); !slices.Contains(caller.GetMethods(), "ClusterService/ListNodes") {
		return false
	}
	nodes, _ := s.Nodes(ctx)
	return len(nodes) == 1 && nodes[0].GetLoad().GetSlots() == 1
}
