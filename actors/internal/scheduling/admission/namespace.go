package admission

import (
	"fmt"
	"math"
	"time"

	"godwit/transfer/namespace"
)

// usageAveragingTime is the time constant of the moving average of each namespace's running jobs.
const usageAveragingTime = time.Minute

// namespaceState holds the state of a namespace that has jobs on this node.
type namespaceState struct {
	name string
	// weight is the namespace's scheduling weight, at least 1.
	weight int
	quota
	namespaceCounts
	// queuedIn counts the queued jobs by shard; queuedHighIn counts only high-priority jobs.
	queuedIn, queuedHighIn map[int]int
	usage                  usage
	hosts                  map[string]hostUse
	avgRunning             float64 // moving average of the number of running jobs
	lastSample             int     // most recent sample for avgRunning
	// hasRun is true once any job in this namespace has been started.
	hasRun     bool
	belowSince time.Time // when the namespace fell below its fair share, or zero
	overdue    bool      // whether it has waited long enough to preempt other namespaces
}

// namespaceCounts holds a namespace's job counts.
type namespaceCounts struct{ jobs, queued, running, runningHigh int }

func newNamespaceState(name string) *namespaceState {
	return &namespaceState{
		name:         name,
		weight:       1,
		queuedIn:     map[int]int{},
		queuedHighIn: map[int]int{},
		usage:        usage{slots: map[usageKey]int{}},
		hosts:        map[string]hostUse{},
	}
}

// hostUse counts a namespace's jobs for one host.
type hostUse struct {
	jobs   int // running jobs
	open   int // connections that the jobs may have open
	wanted int // connections that the jobs could use
	queued int
}

// weightOf returns the weight of a namespace, which is at least 1.
func weightOf(namespaces namespace.Directory, name string) int {
	settings, _ := namespaces.Lookup(name)
	return max(1, settings.Weight)
}

// addToNamespace counts a new job and returns its namespace's state, creating it if necessary.
func (s *scheduler) addToNamespace(id string) *namespaceState {
	name := namespace.Of(id)
	t := s.byNamespace[name]
	if t == nil {
		t = newNamespaceState(name)
		s.byNamespace[name] = t
	}
	t.jobs++
	return t
}

// removeFromNamespace decrements a namespace's job count and deletes its state if no jobs remain.
func (s *scheduler) removeFromNamespace(t *namespaceState) {
	t.jobs--
	if t.jobs == 0 {
		s.releaseQuota(t)
		delete(s.byNamespace, t.name)
	}
}

// recordStart records that one of the namespace's jobs was started.
func (s *scheduler) recordStart(t *namespaceState) {
	t.lastSample++
	if t.hasRun {
		return
	}
	// Start a new namespace at the lowest existing average usage, so that it gets no credit for the time before it had jobs.
	least := math.Inf(1)
	for _, other := range s.byNamespace {
		if other.hasRun {
			least = min(least, other.avgRunning/float64(other.weight))
		}
	}
	t.hasRun = true
	if !math.IsInf(least, 1) {
		t.avgRunning = least * float64(t.weight)
	}
}

// refreshNamespaces reloads the namespace settings and updates the moving averages.
func (s *scheduler) refreshNamespaces(now time.Time) {
	keep := math.Exp(-max(0, now.Sub(s.namespacesRefreshedAt).Seconds()) / usageAveragingTime.Seconds())
	s.namespacesRefreshedAt = now
	for _, t := range s.byNamespace {
		t.avgRunning = keep*t.avgRunning + (1-keep)*float64(t.lastSample)
		t.lastSample = t.running
		settings, _ := s.namespaces.Lookup(t.name) // remaining jobs in a deleted namespace use the defaults
		t.weight = max(1, settings.Weight)
		s.applyQuota(t, settings.MaxRunning, now)
	}
	for _, t := range s.byNamespace {
		s.checkQuotaChange(t, now)
	}
}

func (t *namespaceState) countQueued(e *waiter, n int) {
	t.queued += n
	addCount(t.queuedIn, e.shard, n)
	if e.request.high() {
		addCount(t.queuedHighIn, e.shard, n)
	}
	t.countHost(e.request.Host, hostUse{queued: n})
}

// countHost adds the values in add to the namespace's job and connection counts for host, and deletes the entry once
// all are zero.
func (t *namespaceState) countHost(host string, add hostUse) {
	use := t.hosts[host]
	use = hostUse{use.jobs + add.jobs, use.open + add.open, use.wanted + add.wanted, use.queued + add.queued}
	t.hosts[host] = use
	if use == (hostUse{}) {
		delete(t.hosts, host)
	}
}

// describeSharing describes the namespace's use of a shared resource, without revealing the names of other namespaces.
func (t *namespaceState) describeSharing(own, all int) string {
	if own >= all {
		return ""
	}
	return fmt.Sprintf("; namespace %s is using %d of %d, shared with other namespaces (weight %d)", t.name, own, all, t.weight)
}
