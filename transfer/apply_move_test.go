package transfer

import (
	"slices"
	"testing"
	"time"

	"godwit/transfer/errcode"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

// expectEffects applies events, and checks the effects of the last one.
func expectEffects(t *testing.T, s *State, events []Event, want ...Effect) {
	t.Helper()
	var got []Effect
	for _, ev := range events {
		var err *errcode.Error
		if got, err = s.Apply(ev, Context{}); err != nil {
			t.Fatalf("Apply(%T): %v, want no error", ev, err)
		}
	}
	if !slices.Equal(got, want) {
		t.Fatalf("got %#v, want %#v", got, want)
	}
}

func deliveredMove(t *testing.T) *State {
	t.Helper()
	s := &State{Phase: PhaseCompleting, Spec: request.Spec{
		Direction:    request.Download,
		Source:       place.EndAt("sftp://host/a"),
		Destination:  place.EndAt("file:///a"),
		RemoveSource: true,
		Retries:      1,
	}}
	expectEffects(t, s, []Event{Published{}}, Halt{}, Persist{}, RemoveSource{})
	return s
}

func TestMoveIsFinishedByTheNextOwner(t *testing.T) {
	s := deliveredMove(t)
	expectEffects(t, s, []Event{Recovered{Died: true}, Granted{}}, RemoveSource{Check: true})
	expectEffects(t, s, []Event{SourceRemoved{}}, Halt{}, Release{}, Persist{})
	if s.Phase != PhaseCompleted || !s.Dormant() {
		t.Errorf("the move is %s", s.Phase)
	}
}

func TestMoveGivesUpOnItsSource(t *testing.T) {
	s := deliveredMove(t)
	busy := SourceRemoved{Err: failed(errcode.StatusRetry)}
	expectEffects(t, s, []Event{busy}, After{Delay: 100 * time.Millisecond, Effect: RemoveSource{Check: true}})
	expectEffects(t, s, []Event{busy}, Halt{}, Release{}, Persist{})
	expectEffects(t, s, []Event{Retry{}, Granted{}}, Persist{}, RemoveSource{Check: true})
}

func TestCopyOfOneSourceDoesNotRemoveAnother(t *testing.T) {
	other := deliveredMove(t).Spec
	other.Source = place.EndAt("sftp://host/other/a")
	for _, change := range []Event{Update{Source: new(other.Source.URL())}, Replace{Spec: other}} {
		refused := SourceRemoved{Err: failed(errcode.NotRemoved)}
		expectEffects(t, deliveredMove(t), []Event{refused, change, Retry{}, Granted{}}, PrepareMove{})
	}
}
