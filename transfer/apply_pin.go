package transfer

import (
	"time"

	"godwit/transfer/errcode"
	"godwit/transfer/outgoing"
)

// A local source's pinned version includes its status change time (ctime), which is updated by chmod, a new hard link
// or an extended attribute. A write that restores the size and modification time looks exactly the same. The upload
// therefore pins the new version and discards the bytes already sent.

// CanRepin reports whether an inactive upload will read its sources again and can start over if only their ctime
// changed.
func (s *State) CanRepin() bool {
	active := s.Phase == PhaseRunning || s.Phase == PhaseCompleting
	mayBeDelivered := s.Delivered || s.Session.Bytes() == s.Spec.ContentSize() || (s.Session.Sent && !s.repeatable())
	return !active && !mayBeDelivered && s.canDiscardSent()
}

// canDiscardSent reports whether sending from the start replaces the bytes on the server. A server that accepts
// Content-Range may ignore ranges that it already has.
func (s *State) canDiscardSent() bool {
	return s.Session.Protocol != outgoing.ProtocolRange || s.Session.Bytes() == 0
}

// repin starts an upload over with the new versions of its sources, unless that is unsafe or happened too often.
func (m *machine) repin(ev BodyLost) {
	// Daily filesystem snapshots during a long outage waste no uploaded data, so they must not use up the restart
	// limit.
	n := len(m.History)
	consecutive := n > 1 && m.History[n-2].Err != nil && m.History[n-2].Err.Code == errcode.SourceChanged
	if consecutive || m.Session.Bytes() > 0 {
		m.Changes++
	}
	if m.Changes > errcode.MaxRestarts || !m.canDiscardSent() {
		m.end(PhaseFailed, ev.Err)
		return
	}
	m.Spec.Outgoing.SourcePin = ev.Repinned.SourcePin
	m.Spec.Outgoing.Form.Parts = ev.Repinned.Form.Parts
	m.SHA256 = ""
	m.Session.Sent = false // the server did not get the end of the request
	left := m.dropSession()
	m.halt()
	m.queue(time.Time{})
	m.removeAll(left)
}
