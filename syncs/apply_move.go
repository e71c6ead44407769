package syncs

import (
	"slices"

	"godwit/syncs/plan"
)

// This file has the parts of a run that only a move has, except for its events.

// mayHaveMoved reports whether a run may have taken something from the source.
func (m *machine) mayHaveMoved() bool {
	hasRun := len(m.activity.index) > 0 || m.run().Earlier.Number != 0 || !m.LastSuccess.IsZero()
	return m.activity.spec.RemoveSource && (hasRun || slices.ContainsFunc(m.Runs, Run.mayHaveRenamedFolders))
}

// foundNothing reports whether the run of a move or a feed that has just ended has written no page and creates
// no task. Nothing depends on the record of such an end, so the record is written only once, after the
// wrap-up. That saves a write in each poll of an empty folder.
func (m *machine) foundNothing(index plan.Table) bool {
	if !m.Spec.DeliversOnce() || m.activity.hadBatches || len(m.Runs) < 2 || m.isReported(false) {
		return false
	}
	before := &m.Runs[1]
	clean := before.Status == m.Last().Status && before.Earlier.Number == 0 && !before.Partial
	return clean && len(m.Work.EndedBatches) == 0 && slices.Equal(index, m.Index) && slices.Equal(index, m.Last().Table)
}

// removesAfterFailure reports whether the active run, which is being aborted, has yet to remove sources. A move
// removes those of its complete copies after the destination has become full: the run is aborted, executes the
// step StepRemove with Run.Err set, and is aborted again.
func (m *machine) removesAfterFailure() bool {
	run := m.Last()
	if m.Work.Ending != StatusFailed || run.Err == nil || !m.Spec.RemoveSource || run.DryRun {
		return false
	}
	if steps := m.Spec.FinalSteps(); slices.Index(steps, run.Step) >= slices.Index(steps, plan.StepRemove) {
		return false
	}
	return plan.IsFull(run.Err)
}

// removeAfterFailure hands the aborted run to an activity that executes its step StepRemove.
func (m *machine) removeAfterFailure() {
	m.commitStep()
	m.Last().Step = plan.StepRemove
	m.Work.Ending = ""
	m.persist()
	m.endActivity()
}

// RemovesAfterFailure reports whether a run that has failed is still removing sources.
func (r *Run) RemovesAfterFailure() bool {
	return r.Step == plan.StepRemove && r.Err != nil && !r.Status.Ended()
}
