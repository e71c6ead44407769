package syncs

import (
	"time"

	"godwit/syncs/plan"
)

// A sync is stalled if its unfinished work has made no progress since a failure or an interruption; see [DecideTakeover].

// steadyTime is how long a run must advance to be no longer stalled, and how long it must stand still after a failure to
// be stalled. A single step proves nothing: an attempt reads small files before it finds its destination away, and a
// resumed run learns what its batches had copied before the crash.
const steadyTime = 2 * time.Second

// headway follows how far an activity has come.
type headway struct {
	// furthest is the largest sum of finished files and copied bytes.
	furthest int64
	// first and last are when that sum has grown; zero if it has not since the last stall.
	first, last time.Time
}

// noteHeadway updates [State.Stalled] with the counts of the active run.
func (m *machine) noteHeadway(run *Run) {
	h := &m.activity.headway
	done := &run.Counts.Done
	files := run.Counts.Changes() - done[plan.Failed].Files
	position := files + done[plan.New].Bytes + done[plan.Changed].Bytes + done[plan.Repaired].Bytes + run.InFlight
	// Comparing a large tree is healthy work, except in an outage, in which each attempt compares the same files again.
	if m.Outage.Since.IsZero() {
		position += done[plan.Unchanged].Files + done[plan.Adopted].Files
	}
	switch {
	case m.Work.Ending != "": // the caller who has canceled a stalled run is waiting for its end
	case position > h.furthest:
		h.furthest = position
		h.first = earliest(h.first, m.Now)
		h.last = m.Now
		m.Stalled = m.Stalled && h.last.Sub(h.first) < steadyTime
	case m.activity.isFailing() && m.Now.Sub(h.last) >= steadyTime:
		*h = headway{furthest: h.furthest}
		m.Stalled = true
	}
}

// isFailing reports whether the listing or a file waits for another attempt.
func (a *activity) isFailing() bool {
	failing := a.planning.reason != ""
	for _, p := range a.dispatcher.window {
		failing = failing || (p.status != nil && p.status.Failing)
	}
	return failing
}

// checkStall updates [State.Stalled] after any event. Resuming a sync clears both of the causes here, but is no progress.
func (m *machine) checkStall() {
	// A run is shown as running until its end is announced. The caller who has canceled it would be refused meanwhile.
	unfinished := m.Active() != nil || m.Queued || m.Work.Announce
	m.Stalled = unfinished && (m.Stalled || m.Interrupted || m.Outage.Err != nil)
}
