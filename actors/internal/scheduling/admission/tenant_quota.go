package admission

import (
	"fmt"
	"math"
	"strings"
	"time"
)

// A namespace's limit of running jobs holds for the whole cluster. The nodes lease parts of it from a
// coordinator, as they do with the connections to a host.

// quota is a namespace's limit of running jobs.
type quota struct {
	// maxRunning is the limit for the cluster, 0 for none. limit is the part of this node.
	maxRunning, limit int
	// asked is when the coordinator was first asked, zero if it was not.
	asked time.Time
	lease hostLease
	// wasCapped is the result of capped when the blocked jobs were last examined.
	wasCapped bool
}

// quotaPrefix begins the key under which a coordinator stores a quota alongside its hosts. The keys
// cannot collide, because no key of a host has a slash before its first colon or space.
const quotaPrefix = "namespace/"

func quotaKey(name string) string { return quotaPrefix + name }

// quotaOf is the inverse of quotaKey; it returns false for a host.
func quotaOf(key string) (name string, ok bool) { return strings.CutPrefix(key, quotaPrefix) }

// room returns how many more jobs of the namespace may run on this node.
func (t *tenant) room() int { return max(0, t.limit-t.running) }

// capped reports whether the quota lets no further job run on this node.
func (t *tenant) capped() bool { return t.room() == 0 }

func (t *tenant) whyCapped() string {
	return fmt.Sprintf("the namespace %s has reached its limit of running transfers (--max-running %d)", t.name, t.maxRunning)
}

// applyQuota sets how many jobs of a namespace may run on this node.
func (s *scheduler) applyQuota(t *tenant, maxRunning int, now time.Time) {
	t.maxRunning = maxRunning
	if maxRunning <= 0 || !s.clustered || t.running+t.queued == 0 {
		s.returnQuota(t)
	} else if t.asked.IsZero() {
		t.asked = now
		s.quotaDemands = append(s.quotaDemands, t.demand(now))
	}
	switch {
	case maxRunning <= 0:
		t.limit = math.MaxInt32
	case !s.clustered:
		t.limit = maxRunning
	case t.lease.expires.After(now):
		t.limit = min(t.lease.connections, maxRunning)
	case t.asked.IsZero() || now.Sub(t.asked) < askTimeout:
		t.limit = 0
	default:
		t.limit = staticShare(maxRunning, s.nodes)
	}
}

// noteCapped re-examines the blocked jobs when a namespace has reached its quota or has dropped
// below it, because a free connection may then go to a different namespace.
func (s *scheduler) noteCapped(t *tenant, now time.Time) {
	if t.wasCapped != t.capped() {
		t.wasCapped = t.capped()
		s.unblockAll(now)
	}
}

func (t *tenant) demand(now time.Time) demand {
	d := demand{host: quotaKey(t.name), jobs: t.running + t.queued, connections: t.running, quota: t.maxRunning}
	if t.lease.expires.After(now) {
		d.connections = max(d.connections, t.lease.connections)
	}
	return d
}

// quotaRenewals returns the demands for all quotas of which this node has or needs a part.
func (s *scheduler) quotaRenewals(now time.Time) (out []demand) {
	for _, t := range s.tenants {
		if !t.asked.IsZero() {
			out = append(out, t.demand(now))
		}
	}
	return out
}

// leasedQuota applies a lease. The next call of admit uses it.
func (s *scheduler) leasedQuota(name string, slots int, now time.Time) {
	if t := s.tenants[name]; t != nil && !t.asked.IsZero() {
		t.lease = hostLease{connections: slots, expires: now.Add(leaseTTL)}
	}
}

// returnQuota gives up the lease of a namespace, if there is one.
func (s *scheduler) returnQuota(t *tenant) {
	if !t.asked.IsZero() {
		t.asked = time.Time{}
		t.lease = hostLease{}
		s.quotaDemands = append(s.quotaDemands, demand{host: quotaKey(t.name)})
	}
}
