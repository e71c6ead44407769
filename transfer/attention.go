package transfer

import (
	"slices"

	"godwit/transfer/errcode"
)

// This file decides when a transfer needs attention. Commands, the web UI, tasks and clients only display the result
// and apply no rules of their own.

// Attention returns the reason the transfer needs attention, or nil. A transfer needs attention if it failed, completed
// with a warning, requires user action to continue, or has waited unusually long for an unavailable server or disk.
func (s *State) Attention() *errcode.Error {
	if problem := s.Problem(); problem != nil || s.Phase.Terminal() {
		return problem
	}
	switch {
	case slices.Contains(s.Pauses, PauseApplication):
		return errcode.Errorf(errcode.WorkPaused, "the transfer was paused by a user")
	case s.Phase == PhaseIdle && !s.AwaitsContent():
		return errcode.Errorf(errcode.WorkNotStarted, "transfer has not been started")
	case s.held():
		return errcode.Errorf(errcode.WorkInterrupted, "the command was interrupted")
	}
	return nil
}

// Problem is like [State.Attention] but returns nil for a transfer that is merely paused, interrupted or not started.
// List filters use it, because a script that resumes or cancels everything that needs attention must not undo a pause.
func (s *State) Problem() *errcode.Error {
	needsRepair := s.Phase == PhasePaused && slices.Contains(s.Pauses, PauseRecoverableError)
	switch {
	case s.Phase.Terminal() && !s.Acknowledged.IsZero():
		return nil
	case s.Phase == PhaseCompleted:
		return s.AttentionWarning()
	case s.Overdue && s.Err != nil && !s.awaitsResume():
		return s.waitError()
	case s.Phase != PhaseFailed && !needsRepair:
		return nil
	case s.Err == nil || s.Err.Code == "":
		return errcode.Errorf(errcode.Internal, "transfer stopped for an unknown reason")
	}
	return s.Err
}

// AttentionWarning returns a completed transfer's warning if the result may be wrong or incomplete, and nil otherwise.
// Other warnings are informational.
func (s *State) AttentionWarning() *errcode.Error {
	warning := s.Warning()
	if s.Phase != PhaseCompleted || warning == nil {
		return nil
	}
	losesData := []errcode.Code{errcode.AttributesLost, errcode.NameCollision}
	if warning.Code.IsContentWarning() || slices.Contains(losesData, warning.Code) {
		return warning
	}
	return nil
}
