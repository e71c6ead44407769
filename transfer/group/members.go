package group

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"time"

	"godwit/transfer/clock"
	"godwit/transfer/request"
)

// Status is the status of a member in its group.
type Status string

// Status values.
const (
	// Waiting indicates that the member is ready to run.
	Waiting Status = "WAITING"
	// Delayed indicates that the member's last attempt failed and that it can run again at Member.NotBefore.
	Delayed Status = "DELAYED"
	Running Status = "RUNNING"
	Paused  Status = "PAUSED"
	// Idle indicates that the member has not been started.
	Idle Status = "IDLE"
)

// Member is an unfinished transfer in a group.
type Member struct {
	ID       string
	Priority request.Priority
	Created  time.Time
	Status   Status
	// NotBefore is when a delayed member can run.
	NotBefore time.Time
	// HasPermit is set if the member is permitted to run. After a permit is revoked, it stays set until the member
	// confirms the release.
	HasPermit bool
}

// entry is a member with its rank.
type entry struct {
	Member
	rank int64
	// losesPermit is set if another member was moved ahead of this member and should get its permit.
	losesPermit bool
}

// Members is the set of a group's unfinished members. It is not safe for concurrent use.
type Members struct {
	byID map[string]*entry
	// order lists the members by rank. Unranked members are omitted until sort adds them.
	order    []*entry
	unranked map[string]*entry
	// permits holds the members that have a permit. delayed holds the members with the status Delayed.
	permits, delayed map[string]*entry
	// sorted is set if the ranks in order are up to date.
	sorted bool
}

// NewMembers returns an empty set.
func NewMembers() *Members {
	return &Members{
		byID:     map[string]*entry{},
		unranked: map[string]*entry{},
		permits:  map[string]*entry{},
		delayed:  map[string]*entry{},
	}
}

// Put adds or replaces a member.
func (m *Members) Put(member Member) {
	e, known := m.byID[member.ID]
	switch {
	case !known:
		e = &entry{}
		m.byID[member.ID] = e
		m.unranked[member.ID] = e
	case e.Priority != member.Priority || !e.Created.Equal(member.Created):
		m.removeFromOrder(e)
		m.unranked[member.ID] = e
	}
	e.Member = member
	e.losesPermit = e.losesPermit && member.HasPermit
	include(m.permits, e, member.HasPermit)
	include(m.delayed, e, member.Status == Delayed)
}

// include adds e to set if included is true, and removes it otherwise.
func include(set map[string]*entry, e *entry, included bool) {
	if included {
		set[e.ID] = e
	} else {
		delete(set, e.ID)
	}
}

// Remove removes a member.
func (m *Members) Remove(id string) {
	if e, known := m.byID[id]; known {
		m.removeFromOrder(e)
	}
	delete(m.byID, id)
	delete(m.unranked, id)
	delete(m.permits, id)
	delete(m.delayed, id)
}

// removeFromOrder removes e by shifting the entries before it, because most members finish near the front.
func (m *Members) removeFromOrder(e *entry) {
	if i, found := slices.BinarySearchFunc(m.order, e, byRank); found {
		copy(m.order[1:], m.order[:i])
		m.order[0] = nil
		m.order = m.order[1:]
	}
}

// Get returns a member.
func (m *Members) Get(id string) (Member, bool) {
	if e, known := m.byID[id]; known {
		return e.Member, true
	}
	return Member{}, false
}

// Len returns the number of members.
func (m *Members) Len() int { return len(m.byID) }

// Count returns the number of members by status.
func (m *Members) Count() map[Status]int {
	counts := make(map[Status]int)
	for _, e := range m.byID {
		counts[e.Status]++
	}
	return counts
}

// Order returns the ids of the first members in the order in which they run.
func (m *Members) Order(s State, limit int) []string {
	m.sort(s)
	out := make([]string, 0, min(limit, len(m.order)))
	for _, e := range m.order[:cap(out)] {
		out = append(out, e.ID)
	}
	return out
}

// NextDelay returns when the next delayed member can run, or zero if there is none. [Plan] must be
// called again at that time.
func (m *Members) NextDelay(now time.Time) (next time.Time) {
	for _, e := range m.delayed {
		if e.NotBefore.After(now) {
			next = clock.Earliest(next, e.NotBefore)
		}
	}
	return next
}

// maxInserted is the maximum number of new members that are inserted one by one. For more, sorting
// is faster.
const maxInserted = 256

// sort updates the ranks and the order, which do not depend on permits and statuses.
func (m *Members) sort(s State) {
	if m.sorted && len(m.unranked) <= maxInserted {
		for _, e := range m.unranked {
			e.rank = s.rank(e)
			i, _ := slices.BinarySearchFunc(m.order, e, byRank)
			m.order = slices.Insert(m.order, i, e)
		}
		clear(m.unranked)
		return
	}
	m.order = slices.AppendSeq(m.order, maps.Values(m.unranked))
	for _, e := range m.order {
		e.rank = s.rank(e)
	}
	slices.SortFunc(m.order, byRank)
	m.sorted = true
	m.unranked = map[string]*entry{}
}

func (s State) rank(e *entry) int64 {
	position, moved := s.Positions[e.ID]
	if !moved {
		return e.Created.UnixNano() + int64(request.Offset(e.Priority))
	}
	return position + penalty(e)
}

func byRank(a, b *entry) int {
	return cmp.Or(cmp.Compare(a.rank, b.rank), strings.Compare(a.ID, b.ID))
}
