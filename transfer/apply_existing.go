package transfer

import (
	"godwit/transfer/errcode"
	"godwit/transfer/parts"
	"godwit/transfer/request"
)

// ExaminesKept reports whether an existing destination file must be checked against the declared checksum and size
// before --if-exists skip may keep it. It returns false for streams, whose clients always declare both values to
// identify the content, not to check an existing file.
func (s *State) ExaminesKept() bool {
	if s.Spec.IfExists != request.IfExistsSkip || s.Spec.Stream || s.Session.Exposed {
		return false
	}
	declared := s.Spec.HasChecksum() || s.Spec.Size >= 0
	readable := s.Spec.Direction != request.Upload || s.Spec.Destination.Scheme().ServesFiles()
	return declared && readable
}

// KeepsEqual reports whether a download should first check if the destination file already has the declared checksum.
// This is the default for downloads created by applications. Commands, syncs and cache warming need to record the
// source's version, so they check only after a call to [State.ExpectResult].
func (s *State) KeepsEqual() bool {
	spec := &s.Spec
	toFile := spec.Direction != request.Upload && spec.Destination.Scheme().IsLocal() && !spec.NameLater
	onlyContent := spec.Method == "GET" && !spec.RemoveSource && !spec.RemoteTime && !spec.Stream
	isFirst := s.Attempts == 0 // otherwise each attempt during an outage would read the old file again
	expectsResult := s.Gen.Stored != "" && !spec.RemoveSource
	mayKeep := expectsResult || (spec.OfApplication() && toFile && onlyContent)
	compares := spec.IfExists != request.IfExistsSkip && spec.HasChecksum()
	return mayKeep && compares && isFirst
}

// comparesFirst reports whether a download looks for an identical destination before it opens its source. A pipe always
// does, because it cannot be compared after it was sent.
func (s *State) comparesFirst() bool {
	mustCompareNow := s.Gen.Stored != "" || s.Spec.Piped()
	return s.Spec.ComparesExisting() && mustCompareNow
}

func (m *machine) onKeptExamined(ev KeptExamined) {
	if !m.active() || m.Delivered {
		return
	}
	err := m.compareKept(ev)
	if err != nil && m.Spec.Replaces() {
		m.onDestinationFree()
		return
	}
	if err != nil {
		err.Field = "destination.url"
		err.Message += "; to replace it, pass --if-exists overwrite"
		m.end(PhaseFailed, err)
		return
	}
	if !m.uploads() {
		m.Gen.Plan = parts.Plan{Size: ev.Size, PartSize: max(ev.Size, 1)}
	}
	if !m.uploads() && m.Gen.Validator.Empty() { // with a validator too, the file would pass as a copy of that source version
		m.Gen.Stored = ev.ETag
	}
	m.Skipped = true
	m.end(PhaseCompleted, nil)
}

func (s *State) compareKept(ev KeptExamined) *errcode.Error {
	for _, want := range s.Spec.Checksums() {
		if ev.Digests.in(want.Algorithm) != want {
			return errcode.Errorf(errcode.Mismatch, "file already exists with a different checksum")
		}
	}
	if s.Spec.Size < 0 || s.Spec.Size == ev.Size {
		return nil
	}
	code := errcode.SizeShort
	if ev.Size > s.Spec.Size {
		code = errcode.SizeExceeded
	}
	return errcode.Errorf(code, "file already exists with a different size: %d bytes, expected %d", ev.Size, s.Spec.Size)
}
