package syncs

import (
	"slices"

	"godwit/syncs/plan"
)

// This file contains the run logic specific to moves. Their events are handled in apply_events.go.

// mayHaveMoved reports whether any run may have removed files from the source.
func (m *machine) mayHaveMoved() bool {
	hasRun := len(m.activity.index) > 0 || m.run().Earlier.Number != 0 || !m.LastSuccess.IsZero()
	return m.activity.spec.RemoveSource && (hasRun || slices.ContainsFunc(m.Runs, Run.mayHaveRenamedFolders))
}

// foundNothing reports whether the move or feed run that just finished stored no results and has nothing to report.
// Nothing depends on such an outcome being persisted, so the record is written only once, after cleanup. This saves one
// write each time an empty folder is polled.
func (m *machine) foundNothing(index plan.Table) bool {
	if !m.Spec.DeliversOnce() || m.activity.hadBatches || len(m.Runs) < 2 || m.isReported(false) {
		return false
	}
	before := &m.Runs[1]
	clean := before.Status == m.Last().Status && before.Earlier.Number == 0 && !before.Partial
	return clean && len(m.Work.EndedBatches) == 0 && slices.Equal(index, m.Index) && slices.Equal(index, m.Last().Table)
}

// removesAfterFailure reports whether the run being aborted still has to remove source files. When the destination
// fills up, a move still removes the sources of the files it copied completely: the run is aborted, executes StepRemove
// with Run.Err set, and is then aborted again.
func (m *machine) removesAfterFailure() bool {
	run := m.Last()
	if m.Work.Ending != StatusFailed || run.Err == nil {
		return false
	}
	if !m.Spec.RemoveSource || run.DryRun {
		return false
	}
	if steps := m.Spec.FinalSteps(); slices.Index(steps, run.Step) >= slices.Index(steps, plan.StepRemove) {
		return false
	}
	return plan.IsFull(run.Err)
}

// removeAfterFailure makes an aborted run continue with StepRemove, to remove the sources of the files it has copied.
func (m *machine) removeAfterFailure() {
	m.commitStep()
	m.Last().Step = plan.StepRemove
	m.Work.Ending = ""
	m.persist()
	m.endActivity()
}

// RemovesAfterFailure reports whether a failed run is still removing sources.
func (r *Run) RemovesAfterFailure() bool {
	return r.Step == plan.StepRemove && r.Err != nil && !r.Status.Ended()
}
