package transfer

import (
	"godwit/transfer/errcode"
)

// provesVersion reports whether a response that does not contradict the stored bytes may be joined
// to them. A response that starts at byte 0 was requested without a validator, so it must include
// one. A file server must also report the size, which is needed to check the end of the file.
func (m *machine) provesVersion(ev Opened) bool {
	switch {
	case ev.Offset > 0:
		return true
	case ev.Size < 0 && m.Gen.Plan.Size >= 0 && m.SourceScheme().ReadsUnchecked():
		return false
	}
	return ev.Validator.Strong() || m.Spec.HasChecksum() || m.Gen.Ledger.Bytes() == 0
}

// allStored runs when the last part is stored, and checks the source again in two cases. A file on
// an SFTP or FTP server can be rewritten in place while several connections read it; unless the
// parts were read in order, the connection that checks the end of the file may not finish last. And
// a server-side copy may ignore the condition on the version.
func (m *machine) allStored(inOrder bool) {
	if m.Gen.ServerSide || !inOrder && m.SourceScheme().ReadsUnchecked() && m.Gen.Resumable && m.Gen.Plan.Count() > 1 && !m.Spec.HasChecksum() {
		m.do(CheckSource{})
		return
	}
	m.finish()
}

func (m *machine) onSourceChecked(ev SourceChecked) {
	switch {
	case !m.running():
	case ev.Err == nil, ev.Err.Code == errcode.SourceMissing, ev.Err.Code == errcode.Status:
		// Some servers serve a file only once. If the file is gone or cannot be opened again, there
		// is no newer version, so the download is complete.
		m.finish()
	default:
		m.onSourceFailed(ev.Err)
	}
}

// warnIfShort notes that a file has ended before its reported size. The server has confirmed that
// end, but only a declared checksum or size could prove it.
func (m *machine) warnIfShort(size, reported int64) {
	if 0 <= size && size < reported && m.Gen.Warning == nil && !m.Spec.HasChecksum() && m.Spec.Size < 0 {
		m.Gen.Warning = errcode.Errorf(errcode.WrongSize,
			"the server reported a size of %d bytes, but confirmed the end of the file after %d; pass a checksum to verify the file", reported, size)
	}
}
