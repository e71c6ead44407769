package transfer

import (
	"godwit/transfer/errcode"
)

// provesVersion reports whether a response is known to have the same version as the partial data, assuming that their
// validators do not conflict. A response that starts at byte 0 must include a validator, because its request was not
// conditional. A file server must also report the size, which is needed to detect a truncated file.
func (m *machine) provesVersion(ev Opened) bool {
	lostSize := ev.Size < 0 && m.Gen.Plan.Size >= 0
	switch {
	case ev.Offset > 0:
		return true
	case lostSize && m.SourceScheme().ReadsUnchecked():
		return false
	}
	return ev.Validator.Strong() || m.Spec.HasChecksum() || m.Gen.Ledger.Bytes() == 0
}

// allStored runs when the last part is stored. In three cases it checks the version of the source
// again before finishing.
//
// First, a file on an SFTP or FTP server can be rewritten in place while several connections read
// it. The connection that reaches the end of the file checks the version, but it may not finish
// last unless the parts were read in order. Second, a server-side copy may ignore the condition on
// the version. Third, a WebDAV server reports the version only before the content.
func (m *machine) allStored(inOrder bool) {
	if m.Gen.ServerSide || m.mayMixVersions(inOrder) {
		m.do(CheckSource{})
		return
	}
	m.finish()
}

// mayMixVersions reports whether the parts could come from different versions of the source without any check noticing.
func (m *machine) mayMixVersions(inOrder bool) bool {
	scheme := m.SourceScheme()
	checkedTooEarly := scheme.ReadsUnchecked() && !inOrder
	checkedOnlyBefore := scheme.ServesFiles() && scheme.OverHTTP() && !scheme.Hashes
	if !checkedTooEarly && !checkedOnlyBefore {
		return false
	}
	inParts := m.Gen.Resumable && m.Gen.Plan.Count() > 1
	return inParts && !m.Spec.HasChecksum()
}

func (m *machine) onSourceChecked(ev SourceChecked) {
	switch {
	case !m.running():
	case ev.Err == nil, ev.Err.Code == errcode.SourceMissing, ev.Err.Code == errcode.Status:
		// Some servers serve a file only once. If the file is gone or cannot be opened again, there
		// is no newer version, so the download is complete.
		m.finish()
	case ev.Err.Code == errcode.OtherCopy && m.hasFailedTooOften():
		m.onChanged(nil)
	default:
		m.onSourceFailed(ev.Err)
	}
}

// warnIfShort sets a warning if the server signaled the end of a file before the size that it had reported.
func (m *machine) warnIfShort(size, reported int64) {
	if 0 <= size && size < reported {
		m.warnOfIncomplete(errcode.Errorf(errcode.WrongSize,
			"server reported a size of %d bytes, but the file ended after %d; pass a checksum to verify the file", reported, size))
	}
}

// encodingWarning returns a warning if the file was saved with a compression that was not requested, or nil otherwise.
func (s *State) encodingWarning() *errcode.Error {
	if s.Gen.Validator.Encoding == "" || s.Phase != PhaseCompleted || s.Spec.HasChecksum() {
		return nil
	}
	extra := s.Response.ExtraEncoding(s.Gen.Validator.Encoding, s.Spec.Source.URL(), s.Spec.DeclaredEncoding())
	isStoredFile := s.Done() > 0 && s.Done() == s.Spec.KnownSize()
	if extra == "" || isStoredFile {
		return nil
	}
	return errcode.Errorf(errcode.Encoded, "file is compressed (server sent Content-Encoding %s); decompress it", extra)
}

// warnOfIncomplete records a warning that the content may be incomplete, unless there is a declared checksum or size to
// verify it against. warning may be nil.
func (m *machine) warnOfIncomplete(warning *errcode.Error) {
	verifiable := m.Spec.HasChecksum() || m.Spec.Size >= 0
	if m.Gen.Warning == nil && !verifiable {
		m.Gen.Warning = warning
	}
}
