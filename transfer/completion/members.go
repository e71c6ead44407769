package completion

import (
	"maps"
	"slices"

	"godwit/transfer"
	"godwit/transfer/errcode"
)

// undecided reports whether all members are known and the group is waiting for them to finish.
func (m *machine) undecided() bool {
	return m.Phase == PhaseEnabled && !m.MembersUnread && m.memory.decision == nil
}

// membersMatter reports whether changes to the members can still affect the group, which is true until its outcome is
// decided.
func (m *machine) membersMatter() bool {
	awaitsDecision := m.Phase == PhaseEnabled && m.memory.decision == nil
	return m.Phase == PhaseOpen || awaitsDecision
}

func (m *machine) ended() int { return m.Completed + m.Failed + m.Canceled }

// onJoin adds a member. It rejects new members while the member list is still being loaded, because the transfer may
// already have joined.
func (m *machine) onJoin(id string) *errcode.Error {
	if _, member := m.Members[id]; member {
		if m.Phase == PhaseOpen {
			m.setPhase(id, "") // its record may have expired and been created again
		}
		return nil
	}
	switch {
	case m.MembersUnread:
		return m.refuse(errcode.Overloaded, "join", "members are still being loaded; try again")
	case m.Phase != PhaseOpen:
		return m.refuse(errcode.CompletionEnabled, "join", "group no longer accepts members")
	case len(m.Members) >= MaxMembers, m.memory.bytes+len(id)+memberOverhead > maxMemberBytes:
		return m.refuse(errcode.Members, "join", "too many members")
	}
	m.add(id)
	if !m.adopts(id) {
		m.do(Persist{})
	}
	return nil
}

func (m *machine) add(id string) {
	if _, member := m.Members[id]; member {
		return
	}
	m.Members[id] = ""
	if !m.adopts(id) {
		m.memory.bytes += len(id) + memberOverhead
	}
}

// HasMember reports whether a transfer is a member, or is being adopted.
func (s *State) HasMember(id string) bool {
	_, member := s.Members[id]
	return member || s.adopts(id)
}

// adopts reports whether s.Adopting contains id.
func (s *State) adopts(id string) bool {
	_, found := slices.BinarySearch(s.Adopting, id)
	return found
}

// countBytes recomputes the encoded size of the member IDs.
func (m *machine) countBytes() {
	m.memory.bytes = 0
	for id := range m.Members {
		m.memory.bytes += len(id) + memberOverhead
	}
	for _, id := range m.Adopting {
		m.memory.bytes += len(id) + memberOverhead
	}
}

// setPhase changes the phase of a member and updates the counts.
func (m *machine) setPhase(id string, phase transfer.Phase) {
	*m.counter(m.Members[id])--
	*m.counter(phase)++
	m.Members[id] = phase
}

// counter returns the counter for members in a phase.
func (m *machine) counter(phase transfer.Phase) *int {
	switch phase {
	case transfer.PhaseCompleted:
		return &m.Completed
	case transfer.PhaseFailed:
		return &m.Failed
	case transfer.PhaseCanceled:
		return &m.Canceled
	}
	return new(int)
}

// onEnded records a member's final phase. Later reports can change that phase only for a failed member, because only
// failed members can be retried.
func (m *machine) onEnded(ev Ended) {
	phase, member := m.Members[ev.ID]
	if !member || !m.membersMatter() {
		return
	}
	settled := phase.Terminal() && phase != transfer.PhaseFailed
	if settled || !ev.Phase.Terminal() {
		return
	}
	m.setPhase(ev.ID, ev.Phase)
	m.decide()
}

func (m *machine) onRetried(id string) {
	if m.membersMatter() && m.Members[id] == transfer.PhaseFailed {
		m.setPhase(id, "")
	}
}

// onLeft handles a member whose record no longer exists. Unless its outcome is known, it counts as canceled. If it were
// simply dropped, the policy could be met even though its file is missing.
func (m *machine) onLeft(id string) {
	m.onAdopted(id)
	if m.Inherited[id] {
		m.onEnded(Ended{ID: id, Phase: transfer.PhaseCompleted})
	} else if !m.Members[id].Terminal() {
		m.onEnded(Ended{ID: id, Phase: transfer.PhaseCanceled})
	}
}

// onMembersRead adds the members that are stored separately from the group's record, once they have been loaded.
func (m *machine) onMembersRead(ids []string) {
	if !m.MembersUnread {
		return
	}
	m.MembersUnread = false
	for _, id := range ids {
		m.add(id)
	}
	m.do(Persist{})
	if m.Phase == PhaseEnabled {
		m.awaitMembers()
	}
	m.checkOpenMembers()
	m.enableAdopted()
}

// checkOpenMembers reads the phases of an open group's members, for display.
func (m *machine) checkOpenMembers() {
	if m.Phase == PhaseOpen && len(m.Members) > 0 {
		m.do(CheckMembers{})
	}
}

// checkWaitingMembers starts idle members and reads the phases of all members. Both steps are
// repeated, because a lost start would block the group forever.
func (m *machine) checkWaitingMembers() {
	ids := m.waiting()
	if len(ids) == 0 {
		return
	}
	if m.Spec.StartOnEnable {
		m.do(StartMembers{IDs: ids})
	}
	m.do(CheckMembers{})
}

// waiting returns the unfinished members, sorted.
func (m *machine) waiting() []string { return m.WaitingOn(len(m.Members)) }

// toAdopt returns the members that are still to be adopted, sorted.
func (m *machine) toAdopt() []string {
	if m.memory.adopting == nil {
		m.memory.adopting = make(map[string]bool, len(m.Adopting))
		for _, id := range m.Adopting {
			m.memory.adopting[id] = true
		}
	}
	return slices.Sorted(maps.Keys(m.memory.adopting))
}

// onAdopted records that a member has been taken over from the parent group. It does not save the state for each
// member, because taking over a member twice is harmless.
func (m *machine) onAdopted(id string) {
	if m.Phase != PhaseOpen || !m.memory.adopting[id] {
		return
	}
	delete(m.memory.adopting, id)
	m.add(id)
	m.enableAdopted()
}

// enableAdopted enables a retry group once it has taken over all its members. It also waits until separately stored
// members have been loaded, because the saved state of an enabled group must list every member in Members.
func (m *machine) enableAdopted() {
	adoptedAll := len(m.Adopting) > 0 && len(m.memory.adopting) == 0
	if m.Phase == PhaseOpen && adoptedAll && !m.MembersUnread {
		m.enable()
	}
}
