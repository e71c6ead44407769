package group

import (
	"maps"
	"slices"
	"time"
)

// Plan returns the members that get a turn now, and the members that must release their turns. It
// changes no member. The caller sets Turn when it notifies a member of its turn, and clears Turn
// when the member confirms the release. Until then no other member gets that turn, and the next
// plan revokes it again.
func Plan(s State, m *Members, now time.Time) (grant, revoke []string) {
	m.sort(s)
	p := planner{spec: s.Spec, now: now, free: s.Spec.slots(len(m.order)), kept: map[*entry]bool{}}
	holders := slices.SortedFunc(maps.Values(m.turns), byRank)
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

// planner is the state of one call of Plan.
type planner struct {
	spec  Spec
	now   time.Time
	free  int
	kept  map[*entry]bool
	grant []string
}

// keep lets the members that hold turns keep them. If the limit was lowered, only the first of
// these members keep their turns. Members with losesTurn must compete for a turn again.
func (p *planner) keep(holders []*entry) {
	for _, e := range holders {
		if p.free > 0 && !e.losesTurn && (p.runnable(e) || p.holdsPosition(e)) {
			p.kept[e] = true
			p.free--
		}
	}
}

// fill grants the remaining turns in order.
func (p *planner) fill(order []*entry) {
	for _, e := range order {
		if p.free == 0 {
			return
		}
		switch {
		case p.kept[e], !p.runnable(e) && !p.holdsPosition(e):
			continue
		case e.Turn:
			// The member was due to lose its turn, but a turn is still free for it.
			e.losesTurn = false
			p.kept[e] = true
		case p.runnable(e):
			p.grant = append(p.grant, e.ID)
		}
		p.free--
	}
}

func (p *planner) runnable(e *entry) bool {
	return e.Status == Waiting || e.Status == Running || (e.Status == Delayed && !e.NotBefore.After(p.now))
}

// holdsPosition reports whether e blocks the members behind it even though it is not running.
func (p *planner) holdsPosition(e *entry) bool {
	return p.spec.StrictOrder && (e.Status == Paused || e.Status == Delayed)
}
