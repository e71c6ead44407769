package syncs

import (
	"slices"

	"godwit/syncs/plan"
)

// This file handles a source that changes during a run. Suppose a package repository publishes a new release mid-run.
// The run has already copied an index that refers to the previous package, finds that package gone, and is about to
// delete its copy of the one before, which would leave no version at all. A run that detects a stale listing therefore
// stops before its deletions, and a second run replaces it. There is no third run, because some sources, such as log
// folders, change during every run.

// reasonRelist is the Reason reported for a run that is repeated because its listing was stale.
const reasonRelist = "the source changed during the run, so it is listed again"

// needsRelisting reports whether a run detected a stale listing and may be repeated.
func (r *Run) needsRelisting(spec *plan.Spec) bool {
	return r.Counts.Outdated > 0 && !r.isRelisting() && !r.Partial && spec.MayListAgain()
}

// isRelisting reports whether the run is a repeat of one that detected a stale listing.
func (r *Run) isRelisting() bool { return r.Earlier.Counts.Outdated > 0 }

// relist queues a repeat of a run that detected a stale listing.
func (m *machine) relist(run *Run) {
	m.follow(run, true)
	run.RepeatedBy = m.QueuedRun
	if m.Paused && !m.isPaused(run.Number) { // the user requested this run during the pause
		m.AllowedRun = m.QueuedRun
	}
}

// isRelisted reports whether the run was replaced by a second run because of a stale listing. Monitoring ignores such a
// run.
func (r *Run) isRelisted() bool { return r.RepeatedBy != 0 && r.Reason == reasonRelist }

// shareSuccess is called when the last run succeeds. If that run replaced the previous one because of a stale listing,
// it marks the previous run as succeeded too.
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
