package transfer

import "godwit/transfer/errcode"

// This file handles acknowledging and deleting finished transfers.

func (m *machine) onAcknowledge() *errcode.Error {
	switch {
	case !m.Phase.Terminal():
		return m.conflict("acknowledge", "not finished yet")
	case m.Acknowledged.IsZero():
		m.Acknowledged = m.c.Now
		var left []UploadRef
		// Keep a failed command's partial data, since the user may rerun the command to resume. An application cannot
		// resume a transfer after acknowledging it, so discard its data.
		if m.Phase == PhaseFailed && m.Spec.OfApplication() {
			left = m.releaseUploads()
		}
		m.persist()
		m.removeAll(left)
	}
	return nil
}

// onPurge starts deleting a finished transfer. It first marks the record as being deleted, so that a new owner resumes
// the deletion after a crash and nothing else writes the record.
func (m *machine) onPurge(ev Purge) *errcode.Error {
	switch {
	case !m.Phase.Terminal():
		return m.conflict("delete", "cancel it first")
	case m.Purging, !ev.EndedBefore.IsZero() && !m.Finished.Before(ev.EndedBefore):
		return nil
	}
	m.Purging = true
	left := m.releaseUploads()
	m.persist()
	m.removeAll(left)
	return nil
}

// deleteWhenClean deletes the record once all uploads are removed.
func (m *machine) deleteWhenClean() {
	if m.Purging && m.Phase.Terminal() && m.clean() {
		m.do(Delete{})
	}
}
