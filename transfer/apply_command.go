package transfer

import (
	"slices"
	"time"

	"godwit/transfer/errcode"
)

// conflict returns the error for a command that is invalid in the current phase.
func (m *machine) conflict(command, why string) *errcode.Error {
	return &errcode.Error{
		Code:    errcode.State,
		Op:      command,
		Subject: m.Spec.ID,
		Message: "cannot " + command + " a transfer that is " + m.Phase.Status() + ": " + why,
	}
}

func (m *machine) onStart() *errcode.Error {
	switch {
	case m.AwaitsContent():
		return m.conflict("start", "transfer starts when its content is uploaded with PUT")
	case m.Phase == PhaseIdle:
		m.renewSubmission()
		m.queue(time.Time{})
	case m.Phase.Terminal():
		return m.conflict("start", "already finished; retry the transfer if it failed, or create a new one")
	}
	return nil
}

func (m *machine) onPause(ev Pause) *errcode.Error {
	savesList := ev.Unattended && !m.AwaitsContent()
	switch {
	case m.Phase == PhaseIdle && !savesList:
		// An idle transfer normally cannot be paused. The exception is an interrupted command, which saves the rest of
		// its URL list as paused transfers without starting them.
		return m.conflict("pause", "not started yet")
	case m.Phase == PhaseCompleting:
		return m.conflict("pause", "file is being finalized")
	case m.Phase.Terminal():
		return m.conflict("pause", "already finished")
	case m.interruptible() != nil:
		return m.interruptible()
	case ev.Unattended:
		m.hold()
	case m.addPause(PauseApplication):
		m.noteMaybeConcatenated()
		m.pause()
	}
	return nil
}

// hold pauses a transfer because the client that was running it has exited. It does nothing if a user already paused
// the transfer.
func (m *machine) hold() {
	if slices.Contains(m.Pauses, PauseApplication) {
		return
	}
	m.stopWaiting() // the wait is reapplied later if still needed
	if m.addPause(PauseSystemPolicy) {
		m.noteMaybeConcatenated()
		m.pause()
	}
}

// held reports whether the transfer is paused because no client is running it.
func (s *State) held() bool {
	return s.WaitReason == "" && slices.Contains(s.Pauses, PauseSystemPolicy)
}

// HasLeftovers reports whether a finished transfer may still have partial data at its destination that must be removed
// when the transfer is deleted.
func (s *State) HasLeftovers() bool {
	begun := s.MaybeBegun || s.Gen.Upload != UploadRef{} || s.Session.URL != ""
	abandoned := begun && s.Phase != PhaseCompleted
	return len(s.Garbage) > 0 || abandoned
}

// addPause adds a pause reason and reports whether it is new.
func (m *machine) addPause(r PauseReason) bool {
	if slices.Contains(m.Pauses, r) {
		return false
	}
	m.Pauses = append(slices.Clone(m.Pauses), r)
	slices.Sort(m.Pauses)
	return true
}

func (m *machine) pause() {
	m.noteWait()
	m.halt()
	m.Phase = PhasePaused
	m.persist()
}

func (m *machine) onResume() *errcode.Error {
	switch {
	case m.Phase == PhaseIdle:
		return m.conflict("resume", "not started yet")
	case m.Phase.Terminal():
		return m.conflict("resume", "already finished; retry the transfer if it failed")
	case m.Phase != PhasePaused:
		m.tryAtOnce()
		return nil
	case m.keepsWaiting():
		m.Pauses = nil
		m.queue(m.NotBefore)
		return nil
	}
	m.noteWait() // the scheduled start time may have passed during the pause
	m.Failures = 0
	m.Overdue = false
	// Resuming after a process restart must not extend the retry deadline. However, reset the deadline if it passed
	// while no client was running the transfer, or the first failure would be fatal.
	if !m.held() || m.c.Now.Sub(m.FailingSince) >= m.Spec.RetryFor {
		m.endOutage()
	}
	m.SourcesTried = 0
	m.clearAttention()
	m.stopWaiting() // the wait is reapplied later if still needed
	if !slices.Contains(m.Pauses, PauseApplication) && !m.held() {
		m.startNow() // resuming a transfer that no user paused starts it immediately
	}
	// Clear the no-network pause too, since the user may know that the network is back.
	m.unpause(PauseApplication, PauseRecoverableError, PauseNoNetwork, PauseSystemPolicy)
	return nil
}

func (m *machine) onCancel(ev Cancel) *errcode.Error {
	switch m.Phase {
	case PhaseCompleting:
		// The result may already have been published, so just record the request. The transfer is canceled only once
		// publishing is known to have failed.
		if !m.CancelWanted {
			m.CancelWanted = true
			m.recordCancel(ev)
			m.persist()
			m.tryAtOnce()
		}
		return nil
	case PhaseCompleted, PhaseCanceled:
		return nil
	case PhaseFailed:
		// Canceling a failed transfer only removes its partial data. The transfer stays failed.
		if left := m.releaseUploads(); len(left) > 0 {
			m.persist()
			m.removeAll(left)
		}
		return nil
	}
	// The move has copied the file but is still retrying the removal of its source, which may already have a temporary
	// name. Fail the move instead of canceling it, so that the error mentions the leftover source and the move can be
	// retried.
	removesSource := m.Delivered && !m.Renames
	failing := !m.FailingSince.IsZero() && m.Err != nil
	if removesSource && failing {
		m.end(PhaseFailed, errSourceLeft(m.Err))
		return nil
	}
	m.recordCancel(ev)
	m.end(PhaseCanceled, nil)
	return nil
}

// recordCancel records who canceled the transfer and why. The zero Cancel clears the record.
func (m *machine) recordCancel(ev Cancel) {
	m.CanceledBy = ev.By
	m.CanceledByUser = ev.ByUser
	m.CancelReason = ev.Reason
}

func (m *machine) onRetry(ev Retry) *errcode.Error {
	switch m.Phase {
	case PhaseFailed:
		if m.Purging {
			return m.conflict("retry", "transfer is being deleted")
		}
		if ev.KeepOrder {
			m.noteWait()
		} else {
			m.renewSubmission()
			m.forgetSize()
		}
		m.Retried = m.c.Now
		m.Acknowledged = time.Time{}
		m.Announced = false
		m.clearAttention()
		m.Failures = 0
		m.endOutage()
		m.SourcesTried = 0
		m.Changes = 0
		m.SessionsLost = 0
		partsRefused := m.Err != nil && refusesParts(m.Err)
		if m.Spec.Retries == 0 && m.Gen.Source != sourceReplaced && partsRefused {
			m.Failures = 1 // with no retries, the next attempt must decide whether to keep the partial data
		}
		m.retrySource()
		m.Fallbacks = slices.DeleteFunc(slices.Clone(m.Fallbacks), isDrop) // a mirror may have caught up
		m.Session.Sent = false                                             // the user is assumed to have checked for a duplicate
		m.Answer = nil
		m.AnswerSize = 0
		m.Started = time.Time{}
		m.Finished = time.Time{}
		// Stop any running search for an upload whose ID was never saved.
		m.do(Halt{})
		m.queue(time.Time{})
		return nil
	case PhaseCompleted, PhaseCanceled:
		return m.conflict("retry", "only failed transfers can be retried")
	case PhaseIdle:
		return m.conflict("retry", "not started yet")
	case PhaseQueued, PhaseCompleting:
		m.tryAtOnce()
	}
	if !ev.KeepOrder {
		m.onRepeated()
	}
	return nil
}
