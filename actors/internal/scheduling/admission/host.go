package admission

import "time"

// hostState holds the scheduler's state for one host.
type hostState struct {
	name string
	hostCounts
	// smallFileCredit is the number of extra concurrent requests allowed because the host recently served small files.
	smallFileCredit int
	// ceilings counts the running jobs by their individual connection limit. It may be nil.
	ceilings map[ceiling]int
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
	// jobs is the total number of jobs, and queued is the number waiting for a slot or a connection.
	jobs, queued int
	// running is the number of running, non-idle jobs, and connections is how many connections they may have open.
	running, connections int
	// slotted counts jobs that hold a concurrency slot, pending counts jobs awaiting a response, and large counts large transfers.
	slotted, pending, large int
}

func (h *hostState) hasOrAwaitsLease() bool {
	return !h.lease.expires.IsZero() || !h.leaseRequestedAt.IsZero()
}

// isBlocked reports whether any job or request is waiting for a connection or lease for the host.
func (h *hostState) isBlocked() bool {
	return h.blocked != nil || h.capacityWaiter != nil || !h.leaseRequestedAt.IsZero()
}

// isNeeded reports whether the scheduler must keep the host's state.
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
