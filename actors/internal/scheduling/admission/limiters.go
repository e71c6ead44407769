package admission

import (
	"context"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"godwit/internal/hostgate"
	"godwit/internal/retry"
	"godwit/transfer/hostlimit"
)

// limiterCheckInterval is the minimum time between two scans of the host limiters.
const limiterCheckInterval = 20 * time.Millisecond

// limitersChanged is sent when a per-host rate limiter needs a lease, has been throttled by the server, or allows
// a different number of streams.
type limitersChanged struct{}

// watchLimiters waits for the given delay and then notifies the actor of the next rate limiter change.
func (s *slots) watchLimiters(ctx actor.Context, delay time.Duration) {
	wanted := s.cfg.Limiters.Wanted()
	s.scope.Go(ctx, func(c context.Context) any {
		if retry.Sleep(c, delay) != nil {
			return nil
		}
		select {
		case <-wanted:
			return &limitersChanged{}
		case <-c.Done():
			return nil
		}
	})
}

func (s *slots) onLimitersChanged(ctx actor.Context) {
	s.watchLimiters(ctx, limiterCheckInterval)
	s.refreshPolicy()
	s.scheduleRenewal(ctx)
	if s.scheduler.clustered {
		s.scheduler.checkLimiters(time.Now())
	}
	s.admit(ctx)
}

// refreshPolicy applies the current settings and topology.
func (s *slots) refreshPolicy() {
	next := policy{
		rules:           s.cfg.HostRules(),
		hostConnections: hostlimit.ServerConnections,
		nodeConnections: s.cfg.NodeConnections,
		nodes:           s.coordinator.nodes(),
		members:         s.coordinator.members(),
		clustered:       s.coordinator.clustered(),
	}
	if next == s.scheduler.policy {
		return
	}
	s.scheduler.policy = next
	s.coordinator.rules = next.rules
	rules := s.cfg.HostRules // reload the rules on each call, since an idle node does not refresh its policy
	s.cfg.Limiters.SetDefault(func(host hostlimit.Key, stated hostlimit.Limits) hostgate.Share {
		if !host.IsWork() {
			stated = rules().For(host)
		}
		return next.limiterShare(next.initialShare(string(host), stated), stated)
	})
}
