package group

import (
	"maps"
	"slices"
	"time"
)

// Plan returns the members to grant a permit to run, and the members whose permits must be revoked. It does not update
// the members. The caller sets HasPermit when it notifies a member of its permit, and clears it when the member
// confirms the release. Until then, the permit is not given to another member, and Plan keeps listing it as revoked.
func Plan(s State, m *Members, now time.Time) (grant, revoke []string) {
	m.sort(s)
	p := planner{spec: s.Spec, now: now, free: s.Spec.slots(len(m.order)), kept: map[*entry]bool{}}
	holders := slices.SortedFunc(maps.Values(m.permits), byRank)
	if !s.Paused && s.Spec.isOpen(now) {
		room := p.free - len(holders)
		p.keep(holders)
		p.fill(m.order)
		grant = p.grant[:max(0, min(room, len(p.grant)))]
	}
	for _, e := range holders {
		if !p.kept[e] {
			revoke = append(revoke, e.ID)
		}
	}
	return grant, revoke
}

// slots returns how many of the members run at a time.
func (s Spec) slots(members int) int {
	switch {
	case s.Behavior == Serialized:
		return 1
	case s.Limit == 0:
		return members
	}
	return s.Limit
}

// planner holds the working state for one call to Plan.
type planner struct {
	spec  Spec
	now   time.Time
	free  int
	kept  map[*entry]bool
	grant []string
}

// keep lets the members that already have a permit to run keep it, in queue order and up to the group's limit. A member
// that another was moved ahead of must compete for a permit again.
func (p *planner) keep(holders []*entry) {
	for _, e := range holders {
		if p.free > 0 && !e.losesPermit && (p.runnable(e) || p.holdsPosition(e)) {
			p.kept[e] = true
			p.free--
		}
	}
}

// fill grants the remaining permits in order.
func (p *planner) fill(order []*entry) {
	for _, e := range order {
		if p.free == 0 {
			return
		}
		switch {
		case p.kept[e], !p.runnable(e) && !p.holdsPosition(e):
			continue
		case e.HasPermit:
			// The member was about to lose its permit, but there is room for it to keep running.
			e.losesPermit = false
			p.kept[e] = true
		case p.runnable(e):
			p.grant = append(p.grant, e.ID)
		}
		p.free--
	}
}

func (p *planner) runnable(e *entry) bool {
	due := e.Status == Delayed && !e.NotBefore.After(p.now)
	return e.Status == Waiting || e.Status == Running || due
}

// holdsPosition reports whether e blocks the members behind it even though it is not running.
func (p *planner) holdsPosition(e *entry) bool {
	return p.spec.StrictOrder && (e.Status == Paused || e.Status == Delayed)
}
