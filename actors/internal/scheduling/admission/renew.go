package admission

import (
	"context"
	"maps"
	"slices"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"godwit/actors/internal/base/owner"
	"godwit/cluster/placement"
)

// This file requests connection leases from each host's coordinator and renews them periodically.

type (
	// renewalDue is sent when leases must be renewed.
	renewalDue struct{}
	// leaseResponse carries the leases granted by a remote coordinator. leases is empty if that node was unreachable.
	leaseResponse struct {
		node   string
		leases []lease
	}
)

// renew renews the leases for all hosts in use.
func (s *slots) renew(ctx actor.Context) {
	now := time.Now()
	s.refreshPolicy()
	limitersInUse := s.scheduler.checkLimiters(now)
	sharesLimits := limitersInUse && s.scheduler.clustered // a standalone node's limiters need no lease
	if s.coordinator.expire(now) || sharesLimits {
		s.scheduleRenewal(ctx)
	}
	s.requestLeases(ctx, s.scheduler.demands(now))
	s.scheduler.unblockAll(now)
	s.admit(ctx)
}

func (s *slots) scheduleRenewal(ctx actor.Context) {
	if s.renewal != nil {
		return
	}
	after := renewInterval
	if time.Now().Before(s.renewFastUntil) {
		after = fastRenewInterval
	}
	s.renewal = owner.SendLater(ctx, after, &renewalDue{})
}

// requestLeases sends each lease request to the coordinator for its host. It reports whether any lease was granted locally.
func (s *slots) requestLeases(ctx actor.Context, all []demand) (granted bool) {
	if len(all) > 0 {
		s.scheduleRenewal(ctx)
	}
	byNode := map[string][]demand{}
	for _, d := range all {
		if m := s.coordinator.coordinatorOf(d.host); m != nil && d.host != localDisks {
			byNode[m.Name] = append(byNode[m.Name], d)
		}
	}
	for node, part := range byNode {
		switch {
		case node == s.cfg.Node:
			granted = s.applyLeases(ctx, s.coordinator.lease(node, part, time.Now()))
		case s.queuedDemands[node] == nil:
			s.queuedDemands[node] = map[string]demand{}
			s.ask(ctx, *s.coordinator.topology.Member(node), part)
		default:
			for _, d := range part {
				s.queuedDemands[node][d.host] = d
			}
		}
	}
	return granted
}

func (s *slots) ask(ctx actor.Context, to placement.Member, part []demand) {
	s.scope.Go(ctx, func(c context.Context) any {
		c, cancel := context.WithTimeout(c, leaseTTL/2)
		defer cancel()
		answer := &leaseResponse{node: to.Name}
		if res, err := s.cfg.Ask(c, to, encodeDemands(part)); err == nil {
			answer.leases = decodeLeases(res)
		}
		return answer
	})
}

// onLeaseResponse applies the leases received from a node and sends it any requests that were queued in the meantime.
func (s *slots) onLeaseResponse(ctx actor.Context, msg *leaseResponse) {
	next := slices.Collect(maps.Values(s.queuedDemands[msg.node]))
	delete(s.queuedDemands, msg.node)
	s.applyLeases(ctx, msg.leases)
	for i, d := range next {
		if _, isQuota := quotaOf(d.host); !isQuota {
			next[i] = s.scheduler.demand(s.scheduler.host(d.host), time.Now()) // recompute, since this node may hold more connections by now
		}
	}
	s.requestLeases(ctx, next)
	s.admit(ctx)
}

func (s *slots) applyLeases(ctx actor.Context, leases []lease) bool {
	now := time.Now()
	refused := false
	for _, l := range leases {
		refused = s.scheduler.isDenied(l) || refused
		s.scheduler.applyLease(l, now)
	}
	if refused {
		s.renewFast(ctx, renewInterval)
	}
	return len(leases) > 0
}

// renewFast shortens the lease renewal interval for the duration d.
func (s *slots) renewFast(ctx actor.Context, d time.Duration) {
	s.renewFastUntil = latest(s.renewFastUntil, time.Now().Add(d))
	stop(&s.renewal)
	s.scheduleRenewal(ctx)
}
