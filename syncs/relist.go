package syncs

import "godwit/syncs/plan"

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
