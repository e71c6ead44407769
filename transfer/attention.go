package transfer

import (
	"slices"

	"godwit/transfer/errcode"
)

// This file decides when a person should look at a transfer. Commands, the web page, tasks and clients show the
// result, and have no rule of their own.

// Attention returns why a person should look at the transfer, or nil. The transfer has failed, has completed with
// a doubt, does not continue until somebody acts, or has waited unusually long for something that is away.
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

// Problem is like [State.Attention], but returns nil for a transfer that a user holds back. Lists select by it,
// because a script that resumes or cancels whatever needs attention must not undo a pause.
func (s *State) Problem() *errcode.Error {
	switch {
	case s.Phase.Terminal() && !s.Acknowledged.IsZero():
		return nil
	case s.Phase == PhaseCompleted:
		return s.AttentionWarning()
	case s.Overdue && s.Err != nil && !slices.Contains(s.Pauses, PauseApplication) && !s.held():
		return s.Err
	case s.Phase != PhaseFailed && (s.Phase != PhasePaused || !slices.Contains(s.Pauses, PauseRecoverableError)):
		return nil
	case s.Err == nil || s.Err.Code == "":
		return errcode.Errorf(errcode.Internal, "transfer stopped for an unknown reason")
	}
	return s.Err
}

// AttentionWarning returns why the result of a completed transfer may be wrong or incomplete, or nil. Other warnings only inform.
func (s *State) AttentionWarning() *errcode.Error {
	warning := s.Warning()
	if s.Phase != PhaseCompleted || warning == nil {
		return nil
	}
	losesData := []errcode.Code{errcode.AttributesLost, errcode.NameCollision, errcode.SourceEmpty}
	if warning.Code.IsContentWarning() || slices.Contains(losesData, warning.Code) {
		return warning
	}
	return nil
}
