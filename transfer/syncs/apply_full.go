package syncs

import (
	"net/http"
	"slices"

	"godwit/transfer/errcode"
)

// This file lets a move remove the sources of its complete copies after the destination has become full.
// The run is aborted, executes the step StepRemove with Run.Err set, and is aborted again.

// removesAfterFailure reports whether the active run, which is being aborted, has yet to remove sources.
func (m *machine) removesAfterFailure() bool {
	run := m.Last()
	if m.Work.Ending != StatusFailed || run.Err == nil || !m.Spec.RemoveSource || run.DryRun {
		return false
	}
	if steps := finalSteps(&m.Spec); slices.Index(steps, run.Step) >= slices.Index(steps, StepRemove) {
		return false
	}
	return run.Err.Code == errcode.StoreFull || run.Err.Status == http.StatusInsufficientStorage
}

// removeAfterFailure hands the aborted run to an activity that executes its step StepRemove.
func (m *machine) removeAfterFailure() {
	m.commitStep()
	m.Last().Step = StepRemove
	m.Work.Ending = ""
	m.persist()
	m.endActivity()
}

// RemovesAfterFailure reports whether a run that has failed is still removing sources.
func (r *Run) RemovesAfterFailure() bool {
	return r.Step == StepRemove && r.Err != nil && !r.Status.Ended()
}

// errNoRoom returns the error of a file that such a run has not copied.
func errNoRoom() *errcode.Error {
	return errcode.Errorf(errcode.StoreFull, "the file was not copied, because the destination is full")
}
