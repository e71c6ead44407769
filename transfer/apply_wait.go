package transfer

import (
	"slices"
	"time"

	"godwit/transfer/errcode"
)

// This file handles transfers that are paused waiting for a network link, their start time, or a resource that is
// unavailable on the node.

// Waits reports whether the transfer is paused but will resume automatically once it is allowed to run.
func (s *State) Waits() bool { return s.Phase == PhasePaused && s.WaitReason != "" }

// IsStopped reports whether the transfer is paused and will not resume automatically.
func (s *State) IsStopped() bool {
	resumesAutomatically := s.Waits() && !slices.Contains(s.Pauses, PauseApplication)
	return s.Phase == PhasePaused && !resumesAutomatically
}

// interruptible returns an error if a running transfer cannot be paused.
func (m *machine) interruptible() *errcode.Error {
	switch {
	case m.uploads() && m.running() && m.maybeExecuted():
		return m.conflict("pause", "request is not idempotent")
	case !m.uploads() && !m.Spec.OnlyReads():
		return m.conflict("pause", "only GET requests can be resumed")
	}
	return nil
}

// onMustWait pauses a queued or running transfer, unless it cannot be interrupted. If the transfer
// is already waiting, onMustWait updates the reason.
func (m *machine) onMustWait(ev MustWait) {
	switch {
	case m.Phase == PhaseQueued:
		m.do(Release{})
	case m.running() && m.interruptible() == nil:
		m.noteMaybeConcatenated()
	case !m.Waits(), m.WaitUntil.Equal(ev.Until) && m.WaitReason == ev.Reason:
		return
	}
	m.stopWaiting()
	m.addPause(ev.Pause)
	m.WaitUntil = ev.Until
	m.WaitReason = ev.Reason
	m.pause()
}

// onMayRun resumes a transfer that was waiting for permission to run, unless a user has also paused it.
func (m *machine) onMayRun() {
	if m.Waits() {
		m.stopWaiting()
		m.unpause()
	}
}

func (m *machine) stopWaiting() {
	if m.WaitReason != "" {
		m.Pauses = slices.DeleteFunc(slices.Clone(m.Pauses), func(r PauseReason) bool { return r == PauseCostedNetwork || r == PauseSystemPolicy })
	}
	m.WaitUntil = time.Time{}
	m.WaitReason = ""
}
