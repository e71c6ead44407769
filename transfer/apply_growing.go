package transfer

import (
	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/syncid"
)

// A source that may grow is read again from its first byte after every interruption. If it was truncated meanwhile, as
// logrotate does, the copy would lack data that was there at the start. Spec.ListedSize therefore remembers the size.

// checkNotShrunk returns an error if a source that may grow is smaller than it was. size is negative if unknown.
func (m *machine) checkNotShrunk(size int64) *errcode.Error {
	if size < 0 || !m.Spec.MayGrow(m.Spec.Source.Place) {
		return nil
	}
	if size < m.Spec.ListedSize {
		return errcode.Shrunk(m.Spec.ListedSize, size)
	}
	if m.Spec.ListedSize == 0 && size > 0 {
		m.Spec.ListedSize = size
		m.persist()
	}
	return nil
}

// forgetSize makes a source that may grow start at its current size. The file of a sync keeps the size that its run
// listed.
func (m *machine) forgetSize() {
	if _, ofSync := syncid.SyncOf(m.Spec.ID); m.Spec.IgnoreSize && !ofSync {
		m.Spec.ListedSize = 0
		m.HighWater = 0
	}
}

// announcedSize returns the size that the source reported, or a negative number. A file server may report more than it
// sends. The size of a compressed response says nothing about the file's.
func (ev *Opened) announcedSize() int64 {
	if ev.Validator.Encoding != "" {
		return content.UnknownSize
	}
	if ev.ReportedSize > 0 {
		return max(ev.ReportedSize, ev.Size)
	}
	return ev.Size
}
