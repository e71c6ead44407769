package admission

import "time"

// hostState holds the scheduler's state for one host.
type hostState struct {
	name string
	hostCounts
	// smallFileCredit is the number of extra concurrent requests to allow. It grows with each small file that the host serves.
	smallFileCredit int
	ceilings        map[ceiling]int // number of running jobs for each per-job connection limit; may be nil
	// blocked holds the jobs waiting for this host, or is nil if there are none.
	blocked *queue
	// capacityWaiter is the first job that could not start because the node was at capacity, or nil.
	capacityWaiter *waiter
	// pauses holds the pauses requested by the host with Retry-After.
	pauses pauses
	// lease is this node's share of the host's limits, if it has one.
	lease hostLease
	// leaseRequestedAt is when the pending lease request was sent, or zero if there is none.
	leaseRequestedAt time.Time
}

// hostCounts counts the jobs of a host.
type hostCounts struct {
	jobs        int // total number of jobs
	queued      int // jobs waiting for a slot or a connection
	running     int // running jobs that are not idle
	connections int // connections that running jobs may have open
	slotted     int // jobs that count against the concurrency limit
	pending     int // jobs waiting for their first response
	large       int // transfers known to be large
}

func (h *hostState) hasOrAwaitsLease() bool {
	return !h.lease.expires.IsZero() || !h.leaseRequestedAt.IsZero()
}

// isBlocked reports whether any job or request is waiting for a connection or lease for the host.
func (h *hostState) isBlocked() bool {
	return h.blocked != nil || h.capacityWaiter != nil || !h.leaseRequestedAt.IsZero()
}

// isNeeded reports whether the host still has jobs, Retry-After pauses or a lease. If not, the scheduler can discard
// its state.
func (h *hostState) isNeeded() bool {
	return h.jobs > 0 || h.capacityWaiter != nil || len(h.pauses) > 0 || h.hasOrAwaitsLease()
}

// hostSet is a set of hosts, keyed by name.
type hostSet map[string]*hostState

func (set hostSet) put(h *hostState, belongs bool) {
	if belongs {
		set[h.name] = h
	} else {
		delete(set, h.name)
	}
}

// host returns the state of the named host, or a new empty state if the host is unknown.
func (s *scheduler) host(name string) *hostState {
	if h := s.hosts[name]; h != nil {
		return h
	}
	return &hostState{name: name}
}

// reindex updates the scheduler's host indexes. It must be called after modifying h.
func (s *scheduler) reindex(h *hostState) {
	s.hosts.put(h, h.isNeeded())
	s.inUse.put(h, h.running > 0)
	s.withSlots.put(h, h.slotted > 0)
	s.blockedHosts.put(h, h.isBlocked())
}
