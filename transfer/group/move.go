package group

import (
	"maps"
	"slices"
	"time"

	"godwit/transfer/errcode"
	"godwit/transfer/request"
)

// maxPositions limits how many member positions a group's record stores. Any single move fits within
// this limit if the group has at most 2*maxPositions members.
const maxPositions = 50_000

// frontGap is the difference in rank between members that are moved to the front of the queue. It leaves room to insert
// other members between them.
const frontGap = int64(time.Second)

// applyMove moves a member. m must contain all members of the group: any transfer that is not in m is assumed to have
// finished, and its recorded position is dropped. applyMove fails with transfer.not_found if the member is not in the
// group. It fails with members.invalid if Other is not in the group or is the member itself, or if too many members
// were moved.
func applyMove(s State, m *Members, mv Move, now time.Time) (State, *errcode.Error) {
	moved, member := m.byID[mv.ID]
	if !member {
		return s, refuse(errcode.NotFound, mv.ID, "transfer is not in the group or has already finished")
	}
	m.sort(s)
	order, from, to, err := rearrange(m, moved, mv)
	if err != nil {
		return s, err
	}
	positions := keepPositions(s.Positions, m)
	if !slices.Equal(order, m.order) {
		arrange(order, from, to, positions)
	}
	if len(positions) > maxPositions {
		return s, refuse(errcode.Members, mv.ID, "group has too many reordered transfers")
	}
	s.Positions = positions
	s.Updated = now
	m.sorted = false
	m.sort(s)
	if mv.Where == First || mv.Where == PlayFromHere {
		for _, e := range m.permits {
			e.losesPermit = e.losesPermit || byRank(e, moved) > 0
		}
	}
	return s, nil
}

// rearrange returns the members in the new order. Those in order[from:to] need new positions.
func rearrange(m *Members, moved *entry, mv Move) (order []*entry, from, to int, err *errcode.Error) {
	at := slices.Index(m.order, moved)
	if mv.Where == PlayFromHere {
		order = slices.Concat(m.order[at:], m.order[:at])
		// The order is rotated, so only one of its two halves needs new positions. Pick the shorter one to store fewer
		// positions.
		if tail := len(order) - at; tail < at {
			return order, 0, tail, nil
		}
		return order, len(order) - at, len(order), nil
	}
	order = slices.Delete(slices.Clone(m.order), at, at+1)
	switch mv.Where {
	case First:
	case Last:
		from = len(order)
	case Before, After:
		other, member := m.byID[mv.Other]
		if !member || other == moved {
			return nil, 0, 0, refuse(errcode.Members, mv.ID, "--before and --after require the ID of another transfer in the group")
		}
		from = slices.Index(order, other)
		if mv.Where == After {
			from++
		}
	default:
		return nil, 0, 0, refuse(errcode.Enum, mv.ID, "position must be FIRST, LAST, BEFORE, AFTER or PLAY_FROM_HERE")
	}
	return slices.Insert(order, from, moved), from, from + 1, nil
}

// keepPositions returns the positions of the transfers that are still members.
func keepPositions(positions map[string]int64, m *Members) map[string]int64 {
	out := maps.Clone(positions)
	if out == nil {
		out = map[string]int64{}
	}
	maps.DeleteFunc(out, func(id string, _ int64) bool { return m.byID[id] == nil })
	return out
}

// arrange assigns positions to order[from:to] so that their ranks follow the order of the slice. If there is not enough
// room, it shifts the following members back, each to just after its predecessor.
func arrange(order []*entry, from, to int, positions map[string]int64) {
	last := int64(0)
	for i, rank := range ranksBetween(order, from, to) {
		last = rank
		positions[order[from+i].ID] = rank - penalty(order[from+i])
	}
	for _, e := range order[to:] {
		if e.rank > last {
			return
		}
		last++
		positions[e.ID] = last - penalty(e)
	}
}

// ranksBetween returns ranks for order[from:to] that lie between those of the neighboring entries. The range must not
// cover the whole slice. Ranks are spaced evenly, or one nanosecond apart if there is no room. They are also one
// nanosecond apart at the end of the queue, so that members created later sort after them.
func ranksBetween(order []*entry, from, to int) []int64 {
	n := int64(to - from)
	var start, step int64
	switch {
	case from == 0:
		start = order[to].rank - n*frontGap
		step = frontGap
	case to == len(order):
		start = order[from-1].rank + 1
		step = 1
	default:
		step = max(1, (order[to].rank-order[from-1].rank)/(n+1))
		start = order[from-1].rank + step
	}
	ranks := make([]int64, n)
	for i := range ranks {
		ranks[i] = start + int64(i)*step
	}
	return ranks
}

// penalty returns the priority-dependent offset that is added to a moved member's stored position to get its rank.
// Stored positions depend on these values, so they must not change.
func penalty(e *entry) int64 {
	switch e.Priority {
	case request.PriorityHigh:
		return 0
	case request.PriorityLow:
		return int64(30 * time.Minute)
	}
	return int64(10 * time.Minute)
}

func refuse(code errcode.Code, id, why string) *errcode.Error {
	return &errcode.Error{Code: code, Op: "move", Subject: id, Message: why}
}
