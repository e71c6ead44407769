package transfer

import (
	"slices"
	"time"

	"godwit/transfer/errcode"
)

// When a fatal error or running out of memory crashes a node, the responsible transfer is unknown, and it would crash
// the next node too. All interrupted transfers therefore become suspects. A suspect runs in isolation from other
// suspects, which is called a trial. A transfer is quarantined only if nodes die during its own trials.

const (
	// suspectAfter is the number of node crashes after which a transfer runs only in isolation.
	suspectAfter = 3
	// TrialTime is how long a node must survive while running a suspect. After that time the
	// transfer is cleared of suspicion, even if it has made no progress.
	TrialTime = 10 * time.Second
)

// trialDelays lists, for each trial, how long the node must run without the transfer before the
// trial starts. The last delay is longer than TrialTime, so that a node that is killed at any fixed
// interval does not quarantine the transfer: the node either survives the first trial or never
// starts the last one.
var trialDelays = [...]time.Duration{0, 3 * time.Second, 12 * time.Second}

// Suspicion tracks the evidence that a transfer crashes the nodes that run it.
type Suspicion struct {
	// Deaths counts the consecutive owners that died while the transfer made no progress. Once it
	// reaches suspectAfter, only deaths during a trial count.
	Deaths int `record:"deaths"`
	// Bytes is the highest number of bytes transferred at the time an owner died. Exceeding it counts as progress.
	Bytes int64 `record:"bytes"`
	// OnTrial is set while the transfer runs in isolation, with no other suspect running on its node.
	OnTrial bool `record:"on_trial"`
}

type (
	// Quarantine fails a transfer that must not run again until a user retries it. The transfer
	// keeps its data.
	Quarantine struct{ Err *errcode.Error }
	// Survived reports that the node ran the suspect for TrialTime without crashing.
	Survived struct{}
)

func (Quarantine) event() {}
func (Survived) event()   {}

// NextTrial reports whether the transfer is a suspect that must run in isolation, and how long the node must run before
// that trial starts. The Granted event then starts the trial, which lasts while Suspicion.OnTrial is set.
func (s *State) NextTrial() (delay time.Duration, needed bool) {
	n := s.Suspicion.Deaths - suspectAfter
	if n < 0 || n >= len(trialDelays) || s.Suspicion.OnTrial || !s.acceptsSlot() {
		return 0, false
	}
	return trialDelays[n], true
}

func (s *State) acceptsSlot() bool { return s.Phase == PhaseQueued || s.Phase == PhaseCompleting }

// handleAndTrackCrashes handles an event, and updates the evidence that this transfer crashes its nodes; see
// [Suspicion].
func (m *machine) handleAndTrackCrashes(ev Event) *errcode.Error {
	switch e := ev.(type) {
	case Quarantine:
		m.quarantine(e.Err)
		return nil
	case Survived:
		if m.Suspicion.OnTrial {
			m.clearSuspicion()
		}
		return nil
	case Recovered:
		m.countDeath(e.Died)
		return m.handle(ev)
	case Revoked:
		m.Suspicion.OnTrial = false // an interrupted trial is inconclusive
		return m.handle(ev)
	case Granted:
		if _, needed := m.NextTrial(); needed {
			m.Suspicion.OnTrial = true
			m.persist()
		} else if m.acceptsSlot() && m.Suspicion.Deaths >= suspectAfter+len(trialDelays) {
			m.convict()
			return nil
		}
	}
	wasActive := m.active()
	err := m.handle(ev)
	// An attempt that finishes, even with an error, did not crash its node.
	if m.Suspicion.Deaths > 0 && (m.transferredBytes() > m.Suspicion.Bytes || (wasActive && !m.active())) {
		m.clearSuspicion()
	}
	return err
}

// countDeath counts the previous owner's crash if the transfer may have caused it. The count is saved by the write that
// claims the record.
func (m *machine) countDeath(died bool) {
	s := &m.Suspicion
	// The start of an attempt is not recorded, so a queued transfer may have been running.
	if died && (m.active() || m.Phase == PhaseQueued) && (s.Deaths < suspectAfter || s.OnTrial) {
		s.Deaths++
		s.Bytes = max(s.Bytes, m.transferredBytes())
	}
	s.OnTrial = false
	if died && m.Phase == PhaseFailed && m.Err != nil && m.Err.Code == errcode.Quarantined {
		// Skip the cleanup. It may crash nodes as the transfer did, which is worse than leaving
		// data behind.
		m.Garbage = nil
		m.MaybeBegun = false
	}
}

// clearSuspicion resets the count. It writes the record only if the next death would make or keep
// the transfer a suspect.
func (m *machine) clearSuspicion() {
	urgent := m.Suspicion.Deaths+1 >= suspectAfter
	m.Suspicion.Deaths = 0
	m.Suspicion.OnTrial = false
	if urgent && !slices.Contains(m.effects, Effect(Persist{})) {
		m.persist()
	}
}

// convict quarantines a transfer that failed all its trials. It runs when the transfer gets a slot, not when a new
// owner claims the record. A command that starts the node therefore reports the failure, instead of finding a failed
// transfer and retrying it.
func (m *machine) convict() {
	if !m.active() {
		m.do(Release{})
	}
	m.quarantine(errcode.Errorf(errcode.Quarantined,
		"transfer quarantined: godwit crashed %d times in a row while running it (its data was kept); "+
			"check the log for a fatal or out-of-memory error, then retry the transfer", m.Suspicion.Deaths))
}

func (m *machine) quarantine(err *errcode.Error) {
	if m.Phase.Terminal() {
		return
	}
	// A download may have created an unpublished object that is not recorded.
	m.MaybeBegun = m.MaybeBegun || (!m.uploads() && m.Gen.Upload == (UploadRef{}))
	// If a user retries the transfer, it starts again with its first trial.
	m.Suspicion.Deaths = min(m.Suspicion.Deaths, suspectAfter)
	m.Suspicion.OnTrial = false
	m.end(PhaseFailed, err)
}
