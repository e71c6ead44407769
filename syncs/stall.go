package syncs

import (
	"time"

	"godwit/syncs/plan"
	"godwit/transfer/clock"
)

// A sync is stalled if it is unfinished and has made no progress since a failure or an interruption; see
// [DecideTakeover].

// steadyTime is how long a stalled run must keep making progress to count as recovered, and how long a failing run must
// go without progress to count as stalled. Brief progress is not enough, because an attempt may read small files before
// finding the destination unreachable, and a resumed run receives the counts that its batches reached before the crash.
const steadyTime = 2 * time.Second

// headway tracks an activity's progress for stall detection.
type headway struct {
	// furthest is the highest progress value so far, computed as finished files plus copied bytes.
	furthest int64
	// first and last are the times at which the run first and most recently made progress since it last stalled. They
	// are zero if it has made none.
	first, last time.Time
}

// noteHeadway updates [State.Stalled] from the active run's counts.
func (m *machine) noteHeadway(run *Run) {
	h := &m.activity.headway
	done := &run.Counts.Done
	files := run.Counts.Changes() - done[plan.Failed].Files
	position := files + done[plan.New].Bytes + done[plan.Changed].Bytes + done[plan.Repaired].Bytes + run.InFlight
	// Comparing a large tree counts as progress, except during an outage, when each attempt compares the same files
	// again.
	if m.Outage.Since.IsZero() {
		position += done[plan.Unchanged].Files + done[plan.Adopted].Files
	}
	switch {
	case m.Work.Ending != "": // whoever canceled a stalled run is waiting for it to stop
	case position > h.furthest:
		h.furthest = position
		h.first = clock.Earliest(h.first, m.Now)
		h.last = m.Now
		m.Stalled = m.Stalled && h.last.Sub(h.first) < steadyTime
	case m.activity.isFailing() && m.Now.Sub(h.last) >= steadyTime:
		*h = headway{furthest: h.furthest}
		m.Stalled = true
	}
}

// isFailing reports whether the listing or a file is waiting for a retry.
func (a *activity) isFailing() bool {
	failing := a.planning.reason != ""
	for _, p := range a.dispatcher.window {
		failing = failing || (p.status != nil && p.status.Failing)
	}
	return failing
}

// checkStall updates [State.Stalled] after any event. Resuming a sync clears its interruption and outage, but it
// remains stalled until it makes progress.
func (m *machine) checkStall() {
	// A run is shown as running until its notifications are created. Keep the sync marked as stalled until then, or a
	// caller that canceled it in order to replace it would be rejected.
	unfinished := m.hasUnfinishedRun() || m.Work.Announce
	m.Stalled = unfinished && (m.Stalled || m.Interrupted || m.Outage.Err != nil)
}
