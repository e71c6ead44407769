package warm

import (
	"slices"
	"time"

	"godwit/transfer/errcode"
	"godwit/transfer/namespace"
)

// failureRoom is the number of bytes kept free in a set's record so that there is always room to save an error.
const failureRoom = 1024

// Set is a warm set's in-memory state on the node that owns it. A Set with only a Name does not exist yet.
type Set struct {
	Name string
	State
	// committed is the state last persisted or loaded, or nil if the set does not exist.
	committed *State
	// check is the state of the run's check phase, which determines the items to download. It is nil once that phase is
	// over. checks is the number of check phases started so far.
	check  *check
	checks int
	// collecting is set while there are unsaved results waiting for the next checkpoint.
	collecting bool
	// finishing is the ID of a run that is about to end because its runFinished event is pending, or "".
	finishing string
	// stopping is set while the downloads are being canceled. Incoming requests are deferred until that is done.
	stopping bool
}

// Exists reports whether the set has been created.
func (s *Set) Exists() bool { return s.committed != nil }

// Idle reports whether the set has no work in progress. If until is nonzero, it is the time of the next scheduled run.
// An idle set may be evicted from memory and reloaded from its record later.
func (s *Set) Idle() (idle bool, until time.Time) {
	return !s.busy() && !s.stopping && !s.collecting, s.Next
}

// busy reports whether a run or a download is still unfinished.
func (s *Set) busy() bool { return s.Running || len(s.pending()) > 0 }

// NotFound returns the error for an unknown warm set.
func NotFound(name string) *errcode.Error {
	return &errcode.Error{
		Code:    errcode.WarmNotFound,
		Op:      "find warm set",
		Subject: name,
		Message: "warm set " + namespace.Plain(name) + " not found",
	}
}

// Apply is the warm set's state transition function. It returns the new set and the effects to execute. The caller must
// not use s afterwards. Only requests can fail.
func Apply(s Set, ev Event, c Context) (Set, []Effect, *errcode.Error) {
	m := &machine{Set: s, Context: c}
	var err *errcode.Error
	switch ev := ev.(type) {
	case Configure, RunNow, Delete:
		err = m.onRequest(ev)
	case Recovered:
		m.onRecovered(ev)
	case checkFinished:
		m.onCheckFinished(ev)
	case runFinished:
		m.onRunFinished(ev)
	case stopBegun:
		m.do(Stop{Transfers: ev.transfers, Group: m.group(), Discard: ev.discard})
	case stopFinished:
		m.stopping = false
		m.do(Then{Tick{}})
		m.do(Release{})
	default:
		m.onReport(ev)
		m.advance()
	}
	return m.Set, m.effects, err
}

// machine holds the working state for one call to Apply.
type machine struct {
	Set
	Context
	effects []Effect
}

func (m *machine) do(e Effect) { m.effects = append(m.effects, e) }

// clone returns a copy of s that is not affected by later changes to s.
func (s *State) clone() *State {
	c := *s
	c.Items = slices.Clone(s.Items)
	c.Obsolete = slices.Clone(s.Obsolete)
	return &c
}

// persist saves the state and reports whether it did. It saves nothing if fewer than room bytes would remain free in
// the record.
func (m *machine) persist(room int) bool {
	if !m.Fits(&m.State, room) {
		return false
	}
	m.committed = m.clone()
	m.do(Persist{m.committed})
	return true
}

// commit writes the state. If the state does not fit into a record, commit fails the run and returns
// false.
func (m *machine) commit() bool {
	if m.persist(failureRoom) {
		return true
	}
	m.State = *m.committed.clone()
	m.stop(true)
	m.Err = tooLarge()
	return false
}

func tooLarge() *errcode.Error {
	return &errcode.Error{
		Code:    errcode.TooLarge,
		Op:      "write warm set",
		Message: "warm set URLs exceed the record size limit; use fewer items",
	}
}

func (m *machine) onRequest(ev Event) *errcode.Error {
	if m.stopping {
		m.do(Hold{})
		return nil
	}
	switch ev := ev.(type) {
	case Configure:
		return m.onConfigure(ev)
	case RunNow:
		if !m.Exists() {
			return NotFound(m.Name)
		}
		if m.mayBegin(m.Now) {
			m.begin()
		}
		m.do(Respond{})
	case Delete:
		if !m.Exists() {
			return NotFound(m.Name)
		}
		if m.busy() {
			m.stopForRequest()
			return nil
		}
		m.removeObsolete()
		m.Set = Set{Name: m.Name, checks: m.checks}
		m.do(Remove{})
		m.do(Respond{})
	}
	return nil
}

func (m *machine) onConfigure(ev Configure) *errcode.Error {
	switch {
	case m.Exists() && ev.Same:
		m.do(Respond{})
		m.do(Then{Tick{}})
		return nil
	case m.Exists() && !ev.Replace:
		return &errcode.Error{
			Code:    errcode.IDConflict,
			Op:      "create warm set",
			Subject: ev.Spec.Name,
			Field:   "name",
			Message: "warm set already exists with different settings; replace it, or choose another name",
		}
	case m.busy():
		m.stopForRequest()
		return nil
	}
	if t := ev.Spec.Group.Task; t.LacksSecret() {
		t.Secret = m.webhookSecret(t.URL, ev.Secret)
	}
	before := m.State
	m.configure(ev.Spec, m.Now)
	if !m.persist(failureRoom) {
		m.State = before
		return tooLarge()
	}
	// The new settings and the start of the run are saved in a single write, so the response already describes a run
	// that the caller can wait for.
	m.do(Respond{})
	m.begin()
	return nil
}

// stopForRequest defers the current request until the run and its downloads have been stopped.
func (m *machine) stopForRequest() {
	m.do(Hold{})
	m.stop(false)
	m.Err = nil
}

// stop cancels the downloads once any pending creations finish. If discard is true, versions that were already
// downloaded are removed too.
func (m *machine) stop(discard bool) {
	m.endCheck()
	if !m.stopping {
		m.stopping = true
		m.do(Then{stopBegun{transfers: m.pending(), discard: discard && m.Spec.Keep > 1}})
	}
}

// onStopped records the end of a run that was stopped.
func (m *machine) onStopped(ev Stopped) {
	cause := m.Err
	if cause == nil {
		for _, end := range ev.Ends {
			m.recordResult(end.Spec.ID, end)
		}
	} else {
		m.do(LogRun{Err: cause})
	}
	m.abandonRun(cause, m.Now)
	if !m.persist(0) { // the results do not fit
		m.State = *m.committed.clone()
		m.abandonRun(cause, m.Now)
		m.persist(0) // if this does not fit either, the record is left unchanged
	}
	m.removeObsolete()
	m.do(Then{stopFinished{}})
}

func (m *machine) onReport(ev Event) {
	switch ev := ev.(type) {
	case Found:
		m.onFound(ev)
	case ListRead:
		m.onListRead(ev)
	case UnlistedCanceled:
		m.onUnlistedCanceled(ev)
	case ItemChecked:
		m.onItemChecked(ev)
	case Created:
		m.onCreated(ev)
	case Ended:
		if !m.stopping && m.recordResult(ev.Transfer, ev.End) {
			m.checkpointSoon()
		}
	case CheckpointDue:
		m.onCheckpoint()
	case Stopped:
		m.onStopped(ev)
	case VersionsRemoved:
		if m.forgetObsolete(ev.Destinations) {
			m.commit()
		}
	}
}
