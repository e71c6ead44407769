package placement

import (
	"cmp"
	"maps"
	"math"
	"slices"
	"strings"
)

// Work follows speed in two steps. A node that will finish early names a straggler in its load, and the
// straggler gives shards to the helpers that have named it. A helper names one node at a time, so two
// stragglers never count on the same capacity, however much their views of the cluster differ.
//
// Times in this file are in seconds.

const (
	// moveTime is about how long a move takes. A node with less work than that counts as idle.
	moveTime = 1.0
	// A node helps only a node that needs at least minLag times as long.
	minLag = 1.5
	// minGain is the share of its time that a straggler must save by a move to an idle node.
	minGain = 0.1
	// A busy helper may end up with at most maxOvershoot times the time of the straggler.
	maxOvershoot = 1.15
	// Speeds that differ by less than this factor count as equal, because measurements vary.
	speedTolerance = 1.5
)

// faster reports whether the speed a is clearly higher than the speed b.
func faster(a, b int64) bool { return float64(a) > speedTolerance*float64(b) }

// backlog is the remaining bytes of a node, and its speed in bytes per second.
type backlog struct{ bytes, speed float64 }

func (b backlog) time() float64 { return b.bytes / b.speed }

func (b backlog) plus(bytes int64) backlog { return backlog{b.bytes + float64(bytes), b.speed} }

func (l Load) backlog() backlog { return backlog{float64(l.Remaining), float64(l.speed())} }

// helper is a node as one straggler sees it.
type helper struct {
	backlog
	name string
	room int
	idle bool
	// worthLoss means that a move may repeat bytes. A higher speed from another server proves nothing, so it is
	// worth that only if jobs are waiting.
	worthLoss bool
}

// newHelper returns a node as the helper of a straggler, and reports whether it can be one.
func newHelper(name string, l, straggler Load) (helper, bool) {
	if l.Closed || l.room() <= 0 || straggler.speed() == 0 {
		return helper{}, false
	}
	h := helper{backlog: l.backlog(), name: name, room: l.room()}
	h.speed = float64(expectedSpeed(l, straggler))
	h.worthLoss = straggler.Waiting > 0 || (l.Server != 0 && l.Server == straggler.Server)
	sizesKnown := l.Remaining > 0 || l.Waiting == 0
	h.idle = h.time() <= moveTime
	if !h.idle && l.Speed > 0 {
		// Otherwise a shard could circle among three busy nodes, of which only the first and the last differ clearly.
		h.speed = min(h.speed, float64(l.speed()))
	}
	return h, sizesKnown && minLag*h.time() < straggler.backlog().time()
}

// expectedSpeed returns the speed at which a node would do the work of a straggler.
func expectedSpeed(l, straggler Load) int64 {
	isSlower := l.Speed > 0 && faster(straggler.speed(), l.speed())
	isFaster := faster(l.speed(), straggler.speed()) && !straggler.SlowSource
	if isSlower || isFaster {
		return l.speed()
	}
	return min(straggler.speed(), cmp.Or(l.Rate, math.MaxInt64))
}

// takes reports whether the work ends sooner if the helper takes a number of bytes from a straggler. A lossy
// move repeats some bytes, which are part of the number.
func (h *helper) takes(from backlog, bytes int64, lossy bool) bool {
	after := h.plus(bytes).time()
	gain := from.time() - after
	switch {
	case bytes <= 0 || gain <= moveTime:
		return false
	case lossy && (!h.worthLoss || !h.idle || h.speed <= from.speed):
		return false
	case h.idle:
		return gain > minGain*from.time()
	}
	// A busy helper that became the straggler would pass work on. It can take the shard when it is idle.
	return after <= maxOvershoot*from.plus(-bytes).time()
}

// canHelp reports whether a node would get any work from a straggler.
func canHelp(l, straggler Load) bool {
	h, ok := newHelper("", l, straggler)
	from := straggler.backlog()
	return ok && (h.takes(from, straggler.Spare.Lossless, false) || h.takes(from, straggler.Spare.Lossy, true))
}

// Straggler returns the node from which self should take work, or "". That is the node that would
// finish last with the help that it gets from others. The result is the next value of [Load.Helps].
func Straggler(self string, loads map[string]Load) string {
	own, takesPart := loads[self]
	if !takesPart || own.Moving {
		return ""
	}
	if keepsHelping(own, loads) {
		return own.Helps
	}
	names := slices.Sorted(maps.Keys(loads))
	teams := map[string]backlog{}
	for name, l := range loads {
		if l.Spare != (Spare{}) && !l.Moving {
			teams[name] = l.backlog()
		}
	}
	if lastToFinish(own, teams, loads) == "" {
		return ""
	}
	join := func(l Load, straggler string) {
		if team, ok := teams[straggler]; ok {
			team.bytes += float64(l.Remaining)
			team.speed += float64(expectedSpeed(l, loads[straggler]))
			teams[straggler] = team
		}
	}
	// Nodes that become idle together choose in the order of their names, and so choose differently.
	var undecided []Load
	for _, name := range names {
		if l := loads[name]; keepsHelping(l, loads) {
			join(l, l.Helps)
		} else if name < self {
			undecided = append(undecided, l)
		}
	}
	for _, l := range undecided {
		join(l, lastToFinish(l, teams, loads))
	}
	return lastToFinish(own, teams, loads)
}

// keepsHelping reports whether a node can still expect work from the straggler that it has named.
func keepsHelping(l Load, loads map[string]Load) bool {
	straggler, ok := loads[l.Helps]
	return ok && (straggler.Moving || canHelp(l, straggler))
}

// lastToFinish returns the slowest straggler that a node can help, or "". teams has the backlog of each
// straggler together with its helpers.
func lastToFinish(l Load, teams map[string]backlog, loads map[string]Load) (last string) {
	// Times are rounded, so that nodes with slightly different views agree on the order.
	rounded := func(name string) float64 { return math.Round(2 * math.Log2(teams[name].time())) }
	for name := range teams {
		if !canHelp(l, loads[name]) {
			continue
		}
		if last == "" || cmp.Or(cmp.Compare(rounded(name), rounded(last)), strings.Compare(last, name)) > 0 {
			last = name
		}
	}
	return last
}

// Relieve returns the shards that the node self should give to the nodes that help it. work holds the
// movable shards of self.
func Relieve(self string, loads map[string]Load, work []Work) (moves []Move) {
	own := loads[self]
	var helpers []*helper
	for _, name := range slices.Sorted(maps.Keys(loads)) {
		if h, ok := newHelper(name, loads[name], own); ok && loads[name].Helps == self {
			helpers = append(helpers, &h)
		}
	}
	if len(helpers) == 0 {
		return nil
	}
	from := own.backlog()
	for _, w := range slices.SortedFunc(slices.Values(work), cheapestFirst) {
		h := firstToFinish(helpers, from, w)
		if h == nil {
			continue
		}
		moves = append(moves, Move{Shard: w.Shard, To: h.name})
		from = from.plus(-w.Remaining)
		h.backlog = h.plus(w.cost())
		h.room -= w.jobs()
		h.idle = h.time() <= moveTime
	}
	return moves
}

// cheapestFirst orders shards by what their move interrupts, and then the largest first, so that few move.
func cheapestFirst(a, b Work) int {
	return cmp.Or(
		cmp.Compare(min(a.Running, 1), min(b.Running, 1)),
		cmp.Compare(min(a.Unsaved, 1), min(b.Unsaved, 1)),
		cmp.Compare(b.Remaining, a.Remaining),
		cmp.Compare(a.Shard, b.Shard),
	)
}

// firstToFinish returns the helper that would finish first with a shard, or nil if none takes the shard.
func firstToFinish(helpers []*helper, from backlog, w Work) (first *helper) {
	for _, h := range helpers {
		if !w.lasts() || w.jobs() > h.room || !h.takes(from, w.cost(), w.Unsaved > 0) {
			continue
		}
		if first == nil || h.plus(w.cost()).time() < first.plus(w.cost()).time() {
			first = h
		}
	}
	return first
}
