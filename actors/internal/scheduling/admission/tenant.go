package admission

import (
	"fmt"
	"math"
	"time"

	"godwit/transfer/namespace"
)

// recentTime is the time constant of tenant.recent.
const recentTime = time.Minute

// tenant is a namespace that has jobs on this node.
type tenant struct {
	name string
	// weight is at least 1.
	weight int
	quota
	tenantCounts
	// queuedIn counts the queued jobs by shard; queuedHighIn counts only high-priority jobs.
	queuedIn, queuedHighIn map[int]int
	usage                  usage
	hosts                  map[string]hostUse
	// recent is the moving average of running; sampled is the value of running after the last call
	// of admit.
	recent  float64
	sampled int
	// served means that a job of this namespace has received a slot.
	served bool
	// belowSince is when the namespace fell below its share, or zero. overdue means that this was
	// at least reclaimAfter ago.
	belowSince time.Time
	overdue    bool
}

// tenantCounts counts the jobs of a namespace: all of them, those that wait for a slot, a connection or the quota,
// those that run, and those that run with high priority.
type tenantCounts struct{ jobs, queued, running, runningHigh int }

func newTenant(name string) *tenant {
	return &tenant{
		name:         name,
		weight:       1,
		queuedIn:     map[int]int{},
		queuedHighIn: map[int]int{},
		usage:        usage{slots: map[account]int{}},
		hosts:        map[string]hostUse{},
	}
}

// hostUse counts a namespace's jobs for one host.
type hostUse struct {
	// jobs is the number of running jobs, open is how many connections they may have open, and
	// wanted is how many they could use.
	jobs, open, wanted int
	queued             int
}

// weightOf returns the weight of a namespace, which is at least 1.
func weightOf(namespaces namespace.Directory, name string) int {
	settings, _ := namespaces.Lookup(name)
	return max(1, settings.Weight)
}

// join returns the namespace of a new job.
func (s *scheduler) join(id string) *tenant {
	name := namespace.Of(id)
	t := s.tenants[name]
	if t == nil {
		t = newTenant(name)
		s.tenants[name] = t
	}
	t.jobs++
	return t
}

// leave counts a job that was removed.
func (s *scheduler) leave(t *tenant) {
	t.jobs--
	if t.jobs == 0 {
		s.returnQuota(t)
		delete(s.tenants, t.name)
	}
}

// serve notes that a job of a namespace has received a slot. A new namespace starts with the lowest
// recent usage of any namespace, so that it gets no extra slots to make up for the time before it
// arrived.
func (s *scheduler) serve(t *tenant) {
	t.sampled++
	if t.served {
		return
	}
	least := math.Inf(1)
	for _, other := range s.tenants {
		if other.served {
			least = min(least, other.recent/float64(other.weight))
		}
	}
	t.served = true
	if !math.IsInf(least, 1) {
		t.recent = least * float64(t.weight)
	}
}

// refreshTenants applies the current settings of the namespaces, and the time that has passed.
func (s *scheduler) refreshTenants(now time.Time) {
	keep := math.Exp(-max(0, now.Sub(s.refreshed).Seconds()) / recentTime.Seconds())
	s.refreshed = now
	for _, t := range s.tenants {
		t.recent = keep*t.recent + (1-keep)*float64(t.sampled)
		t.sampled = t.running
		settings, _ := s.namespaces.Lookup(t.name) // the remaining jobs of a deleted namespace have the defaults
		t.weight = max(1, settings.Weight)
		s.applyQuota(t, settings.MaxRunning, now)
	}
	for _, t := range s.tenants {
		s.noteCapped(t, now)
	}
}

func (t *tenant) countQueued(e *waiter, n int) {
	t.queued += n
	addCount(t.queuedIn, e.shard, n)
	if e.request.high() {
		addCount(t.queuedHighIn, e.shard, n)
	}
	t.countHost(e.request.Host, hostUse{queued: n})
}

// countHost adds to the counters for a host.
func (t *tenant) countHost(host string, add hostUse) {
	use := t.hosts[host]
	use = hostUse{use.jobs + add.jobs, use.open + add.open, use.wanted + add.wanted, use.queued + add.queued}
	t.hosts[host] = use
	if use == (hostUse{}) {
		delete(t.hosts, host)
	}
}

// whyBehind returns a suffix for the explanation of why a job waits, or "" if no other namespace
// uses the resource. own is how many units the namespace has in use, and all is the total. The text
// names no other namespace.
func (t *tenant) whyBehind(own, all int) string {
	if own >= all {
		return ""
	}
	return fmt.Sprintf("; the namespace %s has %d of %d and shares them with other namespaces (its weight is %d)", t.name, own, all, t.weight)
}
