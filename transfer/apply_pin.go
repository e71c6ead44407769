package transfer

import (
	"time"

	"godwit/transfer/errcode"
	"godwit/transfer/outgoing"
)

// The recorded (pinned) version of a local source includes its ctime, which changes on chmod, on a new hard link or
// when an extended attribute is set. Such changes cannot be distinguished from a write that preserves the size and
// modification time, so the upload pins the new version and discards the bytes already sent.

// CanRepin reports whether an upload that is not currently running can safely start over if the ctime of its source
// files changes.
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

// repin restarts an upload whose source files changed only in their ctime, and records their new versions. It fails the
// upload if restarting is unsafe or has happened too often.
func (m *machine) repin(ev BodyLost) {
	// Count a restart only if it discards uploaded data or directly follows another. Otherwise, daily file system
	// snapshots during a long outage would use up the restart limit.
	n := len(m.History)
	consecutive := n > 1 && m.History[n-2].Err.HasCode(errcode.SourceChanged)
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
