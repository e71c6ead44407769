package transfer

import (
	"time"

	"godwit/transfer/errcode"
	"godwit/transfer/outgoing"
)

// The pinned version of a local source includes its status change time, which chmod, a new hard link or an
// extended attribute changes. So does a write that restores the size and the modification time, and the two
// cannot be told apart. The upload therefore pins the new version and discards the bytes that it has sent.

// CanRepin reports whether an upload that is not running will read its sources again, and can then start over
// if only their status changed.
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
	// Daily snapshots during a long outage cost nothing, and must not use up the restarts.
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
