package transfer

import (
	"slices"
	"testing"
	"time"

	"godwit/transfer/errcode"
	"godwit/transfer/outgoing"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

// inParts returns an upload that is sent in parts, which the server then concatenates.
func inParts() State {
	spec := request.Spec{Direction: request.Upload, Source: place.EndAt("file:///a"), Destination: place.EndAt("http://h/files/"), Retries: 5}
	spec.Outgoing.Protocol = outgoing.ProtocolTus
	return State{
		Spec: spec, Phase: PhaseRunning,
		Session: outgoing.Session{Protocol: outgoing.ProtocolTus, Concatenate: true, PartSize: 10, Parts: []outgoing.SessionPart{{Number: 1, Size: 10, Ref: "http://h/files/1"}}},
	}
}

// An upload in separate parts has no session, so only the record knows which parts were sent.
func TestPartsOfTheirOwnAreSentWithoutAsking(t *testing.T) {
	s := inParts()
	opened := s.Session
	s.Session = outgoing.Session{Protocol: outgoing.ProtocolTus}
	s, effects, err := Apply(s, SessionOpened{Session: opened}, Context{Now: time.Unix(1, 0)})
	if err != nil || !slices.Contains(effects, Effect(Send{})) || !slices.Contains(effects, Effect(Persist{})) || !s.Session.Concatenate {
		t.Errorf("Apply(SessionOpened) = %v, %v with the session %+v; want Send and Persist, nil and Concatenate", effects, err, s.Session)
	}
	s.Phase = PhaseQueued
	_, effects, err = Apply(s, Granted{}, Context{Now: time.Unix(2, 0)})
	if err != nil || !slices.Contains(effects, Effect(Send{})) {
		t.Errorf("Apply(Granted) = %v, %v; want Send, nil", effects, err)
	}
}

// If the outcome of the concatenation is unknown, the next attempt sets MaybeDuplicate.
func TestPartsMayBePutTogetherTwice(t *testing.T) {
	for _, unknown := range []bool{false, true} {
		s, _, err := Apply(inParts(), SendFailed{Err: errcode.Errorf(errcode.Reset, "cut"), Unknown: unknown}, Context{Now: time.Unix(1, 0)})
		if err != nil || s.MaybeDuplicate != unknown || len(s.Session.Parts) != 1 {
			t.Errorf("unknown %v: %v %+v %v", unknown, s.MaybeDuplicate, s.Session, err)
		}
	}
	// The same applies to an interruption after all parts were sent.
	for _, ev := range []Event{Recovered{}, Revoked{}, Pause{}} {
		for size := range int64(2) {
			s := inParts()
			s.Spec.Outgoing.SourcePin.Size = 10 + size
			s, _, err := Apply(s, ev, Context{Now: time.Unix(1, 0)})
			if err != nil || s.MaybeDuplicate != (size == 0) || len(s.Session.Parts) != 1 {
				t.Errorf("%T, %d bytes missing: %v %+v %v", ev, size, s.MaybeDuplicate, s.Session, err)
			}
		}
	}
	// After the parts are lost, the content is sent again as new parts.
	s, _, err := Apply(inParts(), SendFailed{Err: errcode.Errorf(errcode.SessionLost, "gone"), Lost: true}, Context{Now: time.Unix(1, 0)})
	if err != nil || s.Session.Concatenate || len(s.Session.Parts) > 0 || s.SessionsLost != 1 {
		t.Errorf("after losing the session it is %+v, %v with %d lost; want no parts, no Concatenate, nil and 1 lost",
			s.Session, err, s.SessionsLost)
	}
}
