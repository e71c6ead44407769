package admission

import "time"

// hostState holds the scheduler's state for one host.
type hostState struct {
	name string
	hostCounts
	// smallFileCredit grows with each recently finished small transfer and allows more concurrent jobs.
	smallFileCredit int
	// ceilings counts the running jobs that have a connection limit of their own. It may be nil.
	ceilings map[ceiling]int
	// blocked holds the jobs waiting for this host, or is nil if there are none.
	blocked *queue
	// capacityWaiter is the first job rejected by [scheduler.mayStart], or nil.
	capacityWaiter *waiter
	// pauses holds the pauses requested by the host with Retry-After.
	pauses pauses
	// lease is the lease granted to this node by the coordinator, if any.
	lease hostLease
	// asked is when the node requested a lease to replace a missing or expired one, or zero.
	asked time.Time
}

// hostCounts counts the jobs of a host.
type hostCounts struct {
	// jobs is the total number of jobs, and queued is the number waiting for a slot or a connection.
	jobs, queued int
	// running is the number of running, non-idle jobs, and connections is how many connections they may have open.
	running, connections int
	// slotted counts jobs with a slot, pending counts running jobs awaiting a response, and large counts large transfers.
	slotted, pending, large int
}

// leasedOrAsked reports whether this node holds or has requested a lease for the host.
func (h *hostState) leasedOrAsked() bool { return !h.lease.expires.IsZero() || !h.asked.IsZero() }

// isBlocked reports whether jobs or requests for the host are waiting for something other than a free slot.
func (h *hostState) isBlocked() bool {
	return h.blocked != nil || h.capacityWaiter != nil || !h.asked.IsZero()
}

// isNeeded reports whether the scheduler must keep the host's state.
func (h *hostState) isNeeded() bool {
	return h.jobs > 0 || h.capacityWaiter != nil || len(h.pauses) > 0 || h.leasedOrAsked()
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

// host returns the state of the named host. For an unknown host it returns a new value, which [scheduler.update] stores.
func (s *scheduler) host(name string) *hostState {
	if h := s.hosts[name]; h != nil {
		return h
	}
	return &hostState{name: name}
}

// update adds h to or removes it from each of the scheduler's host sets. Call it after changing h.
func (s *scheduler) update(h *hostState) {
	s.hosts.put(h, h.isNeeded())
	s.inUse.put(h, h.running > 0)
	s.withSlots.put(h, h.slotted > 0)
	s.blockedHosts.put(h, h.isBlocked())
}
