package transfer

import (
	"testing"

	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

func renamingMove(t *testing.T) *State {
	t.Helper()
	s := &State{Phase: PhaseRunning, Spec: request.Spec{
		Direction:    request.Download,
		Source:       place.EndAt("file:///a"),
		Destination:  place.EndAt("file:///b"),
		Size:         content.UnknownSize,
		RemoveSource: true,
	}}
	expectEffects(t, s, []Event{RenamePlanned{Size: 1}}, Persist{}, RemoveSource{})
	return s
}

func TestRenameIsFinishedByTheNextOwner(t *testing.T) {
	s := renamingMove(t)
	expectEffects(t, s, []Event{Recovered{Died: true}, Granted{}}, RemoveSource{Check: true})
	expectEffects(t, s, []Event{SourceRemoved{}}, Halt{}, Release{}, Persist{})
	if s.Phase != PhaseCompleted || s.Warning() != nil {
		t.Errorf("the move is %s with the warning %v", s.Phase, s.Warning())
	}
	expectEffects(t, renamingMove(t), []Event{Recovered{Died: true}, Granted{}, NotRenamed{}, Granted{}}, PrepareMove{})
}

func TestRefusedRenameBecomesACopy(t *testing.T) {
	s := renamingMove(t)
	if _, err := s.Apply(NotRenamed{Refused: true}, Context{}); err != nil || s.Delivered || s.Attempts != 1 {
		t.Fatalf("delivered: %v, after %d requests: %v", s.Delivered, s.Attempts, err)
	}
	s.Phase = PhaseCompleted
	if w := s.Warning(); w == nil || w.Code != errcode.NotRenamed {
		t.Errorf("the warning is %v", w)
	}
}
