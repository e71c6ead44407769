package transfer

import (
	"time"

	"godwit/transfer/errcode"
)

// A move within one server or file system is done by renaming. The source's version is saved first, so that a node that
// takes over the transfer can recognize the file at the destination. RemoveSource then performs the rename.

// TriesRename reports whether a move should try a rename first. A copy that already has partial data is resumed
// instead.
func (s *State) TriesRename() bool { return s.Spec.MayRename() && s.Done() == 0 }

// Warning returns a warning for the user about the result, or nil.
func (s *State) Warning() *errcode.Error {
	if e := s.encodingWarning(); e != nil {
		return e
	}
	copied := s.Phase == PhaseCompleted && s.Attempts > 0 && !s.Renames && !s.Skipped
	if s.Gen.Warning == nil && copied && s.Spec.ReplaceOtherURL {
		return errcode.Errorf(errcode.NameCollision, "download overwrote a file of the same name from another URL; "+
			"if the files differ, give them different names")
	}
	if s.Gen.Warning != nil || !copied || !s.Spec.RemoveSource || !s.Spec.MayRename() {
		return s.Gen.Warning
	}
	return errcode.Errorf(errcode.NotRenamed, "could not rename the file, copied it instead; %s", errcode.LostInCopy)
}

func (m *machine) onRenamePlanned(ev RenamePlanned) {
	if !m.running() || !m.takeAsResult(ev.Validator, ev.Size) {
		return
	}
	m.Renames = true
	m.removeSource(RemoveSource{})
}

// onNotRenamed continues a move whose source was not renamed.
func (m *machine) onNotRenamed(ev NotRenamed) {
	if m.Phase != PhaseCompleting || !m.Renames {
		return
	}
	m.forgetDelivery()
	switch {
	case m.CancelWanted:
		m.end(PhaseCanceled, nil)
	case ev.Refused:
		m.Phase = PhaseRunning
		m.persist()
		if m.Spec.Stability().ByAge { // unlike a rename, a copy must wait for a fresh file
			m.do(PrepareMove{MustCopy: true})
			return
		}
		m.beginCopy()
	default:
		m.halt()
		m.queue(time.Time{})
	}
}
