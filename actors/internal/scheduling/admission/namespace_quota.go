package admission

import (
	"fmt"
	"math"
	"strings"
	"time"
)

// A namespace's limit on running jobs applies to the whole cluster. Nodes lease shares of it from a coordinator, just
// as they do for host connections.

// quota is a namespace's limit on running jobs.
type quota struct {
	maxRunning int // cluster-wide limit, or 0 if unlimited
	limit      int // this node's share of maxRunning
	// requestedAt is when this node first requested a share of the quota, or zero.
	requestedAt time.Time
	lease       hostLease
	// wasCapped records whether the quota was exhausted at the last check.
	wasCapped bool
}

// quotaPrefix starts the key under which a namespace's quota is leased. Such a key cannot be confused with a host's,
// which never has a slash before its first colon or space.
const quotaPrefix = "namespace/"

func quotaKey(name string) string { return quotaPrefix + name }

// quotaOf is the inverse of quotaKey. It returns false for a host key.
func quotaOf(key string) (name string, ok bool) { return strings.CutPrefix(key, quotaPrefix) }

// remainingQuota returns how many more of the namespace's jobs may run on this node.
func (t *namespaceState) remainingQuota() int { return max(0, t.limit-t.running) }

// capped reports whether the namespace has used up its quota on this node.
func (t *namespaceState) capped() bool { return t.remainingQuota() == 0 }

func (t *namespaceState) whyCapped() string {
	return fmt.Sprintf("namespace %s has reached its limit on running transfers (--max-running %d)", t.name, t.maxRunning)
}

// applyQuota sets how many jobs of a namespace may run on this node.
func (s *scheduler) applyQuota(t *namespaceState, maxRunning int, now time.Time) {
	t.maxRunning = maxRunning
	sharesQuota := maxRunning > 0 && s.clustered
	if !sharesQuota || t.running+t.queued == 0 {
		s.releaseQuota(t)
	} else if t.requestedAt.IsZero() {
		t.requestedAt = now
		s.quotaDemands = append(s.quotaDemands, t.demand(now))
	}
	switch {
	case maxRunning <= 0:
		t.limit = math.MaxInt32
	case !s.clustered:
		t.limit = maxRunning
	case t.lease.expires.After(now):
		t.limit = min(t.lease.connections, maxRunning)
	case t.requestedAt.IsZero() || now.Sub(t.requestedAt) < leaseRequestTimeout:
		t.limit = 0
	default:
		t.limit = staticShare(maxRunning, s.nodes)
	}
}

// checkQuotaChange reschedules blocked jobs when a namespace reaches its quota or drops below it, since a free connection may then
// go to a different namespace.
func (s *scheduler) checkQuotaChange(t *namespaceState, now time.Time) {
	if t.wasCapped != t.capped() {
		t.wasCapped = t.capped()
		s.unblockAll(now)
	}
}

func (t *namespaceState) demand(now time.Time) demand {
	d := demand{host: quotaKey(t.name), jobs: t.running + t.queued, connections: t.running, quota: t.maxRunning}
	if t.lease.expires.After(now) {
		d.connections = max(d.connections, t.lease.connections)
	}
	return d
}

// quotaRenewals returns the requests needed to renew this node's share of each namespace quota.
func (s *scheduler) quotaRenewals(now time.Time) (out []demand) {
	for _, t := range s.byNamespace {
		if !t.requestedAt.IsZero() {
			out = append(out, t.demand(now))
		}
	}
	return out
}

// setQuotaLease stores this node's share of a namespace quota. It takes effect in the next scheduling pass.
func (s *scheduler) setQuotaLease(name string, slots int, now time.Time) {
	if t := s.byNamespace[name]; t != nil && !t.requestedAt.IsZero() {
		t.lease = hostLease{connections: slots, expires: now.Add(leaseTTL)}
	}
}

// releaseQuota releases the namespace's quota lease, if any.
func (s *scheduler) releaseQuota(t *namespaceState) {
	if !t.requestedAt.IsZero() {
		t.requestedAt = time.Time{}
		t.lease = hostLease{}
		s.quotaDemands = append(s.quotaDemands, demand{host: quotaKey(t.name)})
	}
}
