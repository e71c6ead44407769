package transfer

import (
	"slices"

	"godwit/transfer/errcode"
)

// This file slows down the long retries of a transfer that moves the same bytes again and again, as it does if it cannot
// resume and always breaks off.

// countWaste adds the bytes of a failed attempt to Wasted, and reports whether the transfer is wasteful.
// The attempt that begins an outage does not count, because it may have made progress.
func (m *machine) countWaste() bool {
	last := m.AttemptBytes
	m.AttemptBytes = 0
	if m.FailingSince.IsZero() {
		m.Wasted = 0
		return false
	}
	if m.c.Unsent {
		return false
	}
	m.Wasted += last
	return errcode.IsWasteful(m.Wasted, last, max(m.Size(), m.HighWater, last))
}

// keepsWaiting reports whether a slowed transfer is paused only because its process ended, and must wait out the rest
// of its delay. Otherwise every restart would repeat the data. A delay that is too long shows that the clock was set back.
func (m *machine) keepsWaiting() bool {
	rest := m.NotBefore.Sub(m.c.Now)
	wasInterrupted := m.held() && slices.Equal(m.Pauses, []PauseReason{PauseSystemPolicy})
	withinPause := 0 < rest && rest <= errcode.WastePause
	return m.Slowed && wasInterrupted && withinPause
}

// waitError returns the error that an overdue transfer reports.
func (s *State) waitError() *errcode.Error {
	if !s.Slowed {
		return s.Err
	}
	noted := *s.Err
	noted.Message += errcode.WasteNote
	return &noted
}
