package admission

import "time"

// hostState is what the scheduler knows about one host.
type hostState struct {
	name string
	hostCounts
	// quick is the credit for the small transfers that have ended lately.
	quick int
	// ceilings counts the running jobs that cannot use any number of connections. It may be nil.
	ceilings map[ceiling]int
	// blocked has the jobs that wait for the host, and is nil if there are none.
	blocked *queue
	// noRoom is nil, or the first job that was blocked by [scheduler.mayStart].
	noRoom *waiter
	// pauses are those that the host has asked for.
	pauses pauses
	// lease is what the coordinator has granted to this node, or zero.
	lease hostLease
	// asked is since when the node has waited for a lease in place of a missing or expired one, or zero.
	asked time.Time
}

// hostCounts counts the jobs of a host.
type hostCounts struct {
	// jobs counts all jobs, and queued those that wait for a slot or a connection.
	jobs, queued int
	// running counts the running jobs that are not idle, and connections those that they may have open.
	running, connections int
	// slotted counts the jobs with a slot, pending the running jobs without a response, and large the large transfers.
	slotted, pending, large int
}

// leasedOrAsked reports whether the coordinator may be keeping a part of the host's limits for this node.
func (h *hostState) leasedOrAsked() bool { return !h.lease.expires.IsZero() || !h.asked.IsZero() }

// isHeldBack reports whether jobs or requests wait for something other than a free slot.
func (h *hostState) isHeldBack() bool {
	return h.blocked != nil || h.noRoom != nil || !h.asked.IsZero()
}

// isNeeded reports whether the scheduler must remember the host.
func (h *hostState) isNeeded() bool {
	return h.jobs > 0 || h.noRoom != nil || len(h.pauses) > 0 || h.leasedOrAsked()
}

// hostSet has hosts by their names.
type hostSet map[string]*hostState

func (set hostSet) put(h *hostState, belongs bool) {
	if belongs {
		set[h.name] = h
	} else {
		delete(set, h.name)
	}
}

// host returns the state of a host. That of an unknown host is new, and is kept only by [scheduler.update].
func (s *scheduler) host(name string) *hostState {
	if h := s.hosts[name]; h != nil {
		return h
	}
	return &hostState{name: name}
}

// update puts a host that has changed into the sets to which it now belongs, and removes it from the others.
func (s *scheduler) update(h *hostState) {
	s.hosts.put(h, h.isNeeded())
	s.inUse.put(h, h.running > 0)
	s.withSlots.put(h, h.slotted > 0)
	s.heldBack.put(h, h.isHeldBack())
}
