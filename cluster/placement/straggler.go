package placement

import (
	"cmp"
	"maps"
	"math"
	"slices"
	"strings"
)

// Jobs move from slow to fast nodes in two steps. A node that will finish early names a straggler in its load report,
// and the straggler moves shards to the helpers that named it. A helper names one node at a time, so two stragglers
// never rely on the same capacity, even if their views of the cluster differ.
//
// Times in this file are in seconds.

const (
	// moveTime is the approximate duration of a shard move. A node with a shorter backlog counts as idle.
	moveTime = 1.0
	// A node takes over jobs from another node only if that node needs more than minLag times as long to finish its
	// work.
	minLag = 1.5
	// minGain is the minimum fraction by which moving a shard to an idle node must reduce the sender's remaining time.
	minGain = 0.1
	// maxOvershoot keeps a shard move from overloading a busy node. After the move, the receiver may need at most this
	// many times as long to finish as the sender.
	maxOvershoot = 1.15
	// Speeds that differ by less than this factor count as equal, because measurements vary.
	speedTolerance = 1.5
)

// faster reports whether speed a is significantly higher than speed b.
func faster(a, b int64) bool { return float64(a) > speedTolerance*float64(b) }

// backlog holds a node's remaining bytes and its speed in bytes per second.
type backlog struct{ bytes, speed float64 }

func (b backlog) time() float64 { return b.bytes / b.speed }

func (b backlog) plus(bytes int64) backlog { return backlog{b.bytes + float64(bytes), b.speed} }

func (l Load) backlog() backlog { return backlog{float64(l.Remaining), float64(l.speed())} }

// helper describes a node that could take jobs from a particular straggler.
type helper struct {
	backlog
	name string
	room int
	idle bool
	// worthLoss reports whether a move may discard progress, so that some bytes have to be transferred again. Speeds
	// measured against different servers are not comparable, so it is set only if both nodes use the same server or the
	// straggler has waiting jobs.
	worthLoss bool
}

// newHelper builds a helper from a node's load, and reports whether that node can help the straggler.
func newHelper(name string, l, straggler Load) (helper, bool) {
	hasRoom := !l.Closed && l.room() > 0
	if !hasRoom || straggler.speed() == 0 {
		return helper{}, false
	}
	h := helper{backlog: l.backlog(), name: name, room: l.room()}
	h.speed = float64(expectedSpeed(l, straggler))
	sameServer := l.Server != 0 && l.Server == straggler.Server
	h.worthLoss = straggler.Waiting > 0 || sameServer
	sizesKnown := l.Remaining > 0 || l.Waiting == 0
	h.idle = h.time() <= moveTime
	if !h.idle && l.Speed > 0 {
		// Do not assume that a busy node will run faster than its measured speed. Otherwise a shard could cycle among
		// three busy nodes if only the fastest and the slowest differ significantly in speed.
		h.speed = min(h.speed, float64(l.speed()))
	}
	return h, sizesKnown && minLag*h.time() < straggler.backlog().time()
}

// expectedSpeed estimates the speed at which a node would run a straggler's jobs.
func expectedSpeed(l, straggler Load) int64 {
	isSlower := l.Speed > 0 && faster(straggler.speed(), l.speed())
	isFaster := faster(l.speed(), straggler.speed()) && !straggler.SlowSource
	if isSlower || isFaster {
		return l.speed()
	}
	return min(straggler.speed(), cmp.Or(l.Rate, math.MaxInt64))
}

// takes reports whether it is worthwhile to move the given number of bytes of work from a lagging node to the helper,
// that is, whether the jobs would finish noticeably sooner. lossy means that the move discards progress, in which case
// bytes includes the data that must be transferred again.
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
	// Avoid overloading a busy node to the point where it finishes last and has to hand off shards itself. It can take
	// the shard once it is idle.
	return after <= maxOvershoot*from.plus(-bytes).time()
}

// canHelp reports whether a straggler would move any shard to the node with load l.
func canHelp(l, straggler Load) bool {
	h, ok := newHelper("", l, straggler)
	from := straggler.backlog()
	return ok && (h.takes(from, straggler.Spare.Lossless, false) || h.takes(from, straggler.Spare.Lossy, true))
}

// Straggler returns the name of the lagging node from which self should take over jobs, or "" if there is none. It
// picks the node that would finish last, allowing for the nodes that are already helping it. The caller publishes the
// result as [Load.Helps].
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
	// Predict which straggler each undecided node will pick, going in name order, so that nodes that become idle at the
	// same time do not all pick the same one.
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

// keepsHelping reports whether a node's offer to take over jobs from a lagging node (l.Helps) still stands. It does if
// the lagging node has just handed off shards, or still has one that is worth moving.
func keepsHelping(l Load, loads map[string]Load) bool {
	straggler, ok := loads[l.Helps]
	return ok && (straggler.Moving || canHelp(l, straggler))
}

// lastToFinish chooses which lagging node the node with load l should help. Among those that it can help, it returns
// the one that would finish last, or "" if there is none. teams holds the combined backlog of each lagging node and its
// current helpers.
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

// Relieve returns the shards that the node named self should move to the nodes that have offered to take over its jobs.
// work lists self's movable shards.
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

// cheapestFirst orders shards by how cheap they are to move. Shards without running jobs come first, then shards that
// would lose no progress. Ties go to the larger shard, to minimize the number of moves.
func cheapestFirst(a, b Work) int {
	return cmp.Or(
		cmp.Compare(min(a.Running, 1), min(b.Running, 1)),
		cmp.Compare(min(a.Unsaved, 1), min(b.Unsaved, 1)),
		cmp.Compare(b.Remaining, a.Remaining),
		cmp.Compare(a.Shard, b.Shard),
	)
}

// firstToFinish returns the helper node that would finish first if it were given the shard, or nil if none can take it.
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
