package transfer

import (
	"slices"
	"time"

	"godwit/transfer/errcode"
)

// When a node crashes from a fatal error or runs out of memory, there is no way to tell which transfer caused it, and
// that transfer would crash the next node too. All interrupted transfers are therefore treated as suspects. Suspects
// run one at a time, and each such run is called a trial. A transfer is quarantined only if nodes crash during its
// trials.

const (
	// suspectAfter is the number of node crashes after which a transfer runs only in isolation.
	suspectAfter = 3
	// TrialTime is how long a transfer that is suspected of crashing nodes must run without a crash before it is no
	// longer suspected. It need not make progress in that time.
	TrialTime = 10 * time.Second
)

// trialDelays lists how long a node must run without a suspect transfer before it starts each isolated run (trial) of
// that transfer. The last delay is longer than TrialTime, so that killing a node at a fixed interval cannot get a
// transfer quarantined: the node either survives the first trial or never starts the last one.
var trialDelays = [...]time.Duration{0, 3 * time.Second, 12 * time.Second}

// Suspicion tracks the evidence that a transfer crashes the nodes that run it.
type Suspicion struct {
	// Deaths is the number of consecutive node crashes during which the transfer made no progress. Once it reaches
	// suspectAfter, only crashes that occur while the transfer runs in isolation count.
	Deaths int `record:"deaths"`
	// Bytes is the furthest that the transfer had gotten, in bytes, when any of the crashes occurred. Only getting
	// further counts as progress.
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

// NextTrial reports whether the transfer is suspected of causing crashes and must run in isolation, and how long the
// node must wait before starting that run. The isolated run starts with the next Granted event and lasts while
// Suspicion.OnTrial is set.
func (s *State) NextTrial() (delay time.Duration, needed bool) {
	n := s.Suspicion.Deaths - suspectAfter
	if n < 0 || n >= len(trialDelays) {
		return 0, false
	}
	if s.Suspicion.OnTrial || !s.acceptsSlot() {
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
	if m.Suspicion.Deaths == 0 {
		return err
	}
	// An attempt that finishes, even with an error, did not crash its node.
	progressed := m.transferredBytes() > m.Suspicion.Bytes
	finished := wasActive && !m.active()
	if progressed || finished {
		m.clearSuspicion()
	}
	return err
}

// countDeath increments the crash count if the transfer may have caused its previous node to crash. The count is
// persisted when this node takes ownership of the transfer.
func (m *machine) countDeath(died bool) {
	s := &m.Suspicion
	// Count queued transfers too. The start of an attempt is not persisted, so they may have been running.
	mayHaveRun := m.active() || m.Phase == PhaseQueued
	counts := s.Deaths < suspectAfter || s.OnTrial
	if died && mayHaveRun && counts {
		s.Deaths++
		s.Bytes = max(s.Bytes, m.transferredBytes())
	}
	s.OnTrial = false
	if died && m.FailedWith(errcode.Quarantined) {
		// The node died while this transfer was already quarantined, so skip the transfer's cleanup. It could crash
		// nodes just as the transfer did, which would be worse than leaving data behind.
		m.Garbage = nil
		m.MaybeBegun = false
	}
}

// clearSuspicion resets the crash count. To avoid needless writes, it saves the state only if the old count is so high
// that one more crash would make the transfer a suspect.
func (m *machine) clearSuspicion() {
	urgent := m.Suspicion.Deaths+1 >= suspectAfter
	m.Suspicion.Deaths = 0
	m.Suspicion.OnTrial = false
	if urgent && !slices.Contains(m.effects, Effect(Persist{})) {
		m.persist()
	}
}

// convict quarantines a transfer that crashed its node every time it ran in isolation. It is called when the transfer
// is about to run, rather than when a node takes it over, so that a command that starts the node reports the failure
// instead of finding a failed transfer and retrying it.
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
	// A download may have created a partial object without saving its ID, so arrange to search for one.
	m.MaybeBegun = m.MaybeBegun || m.downloadLacksUpload()
	// Cap the crash count, so that a transfer that the user retries gets a full series of isolated runs again.
	m.Suspicion.Deaths = min(m.Suspicion.Deaths, suspectAfter)
	m.Suspicion.OnTrial = false
	m.end(PhaseFailed, err)
}
