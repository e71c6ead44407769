package syncs

import (
	"slices"

	"godwit/syncs/plan"
)

// A repository publishes a release during a run. The run has copied an index that names the previous package, finds
// that package gone, and is about to delete the one before it, which leaves no version at all. So a run with evidence
// of an outdated listing ends before its deletions, and a second run takes its place. There is no third run, because
// the files of a log folder come and go during each.

// reasonRelist is the reason of a run that leaves its result to a second one.
const reasonRelist = "the source changed during the run, so it is listed again"

// needsRelisting reports whether a run has evidence of an outdated listing, and may act on it.
func (r *Run) needsRelisting(spec *plan.Spec) bool {
	return r.Counts.Outdated > 0 && !r.isRelisting() && !r.Partial && spec.MayListAgain()
}

// isRelisting reports whether the run follows one that had evidence of an outdated listing.
func (r *Run) isRelisting() bool { return r.Earlier.Counts.Outdated > 0 }

// relist queues the second run.
func (m *machine) relist(run *Run) {
	m.follow(run, true)
	run.RepeatedBy = m.QueuedRun
	if m.Paused && !m.isPaused(run.Number) { // a user asked for this run during the pause
		m.AllowedRun = m.QueuedRun
	}
}

// isRelisted reports whether the run left its result to a second one. Monitoring ignores such a run.
func (r *Run) isRelisted() bool { return r.RepeatedBy != 0 && r.Reason == reasonRelist }

// shareSuccess marks the previous run as succeeded if it left its result to the last run, which succeeded.
func (m *machine) shareSuccess() {
	if len(m.Runs) < 2 || !m.Runs[1].isRelisted() {
		return
	}
	first := &m.Runs[1]
	first.Status = StatusSucceeded
	if len(m.Past) == 0 || m.Past[0].Number != first.Number {
		return
	}
	m.Past = slices.Clone(m.Past)
	m.Past[0].Status = StatusSucceeded
	if !m.Past[0].belongsInHistory() {
		m.Past = m.Past[1:]
	}
}
