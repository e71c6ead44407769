package transfer

import (
	"testing"
	"time"

	"godwit/transfer/errcode"
	"godwit/transfer/outgoing"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

// A presigned upload needs a different URL for each part, because parts with the same URL would
// overwrite each other.
func TestPresignedKeepsURLsForParts(t *testing.T) {
	spec := request.Spec{Direction: request.Upload, Destination: place.EndAt("http://h/x?n={part}"), Outgoing: request.Outgoing{Protocol: outgoing.ProtocolS3}}
	paused := State{Spec: spec, Phase: PhasePaused, Pauses: []PauseReason{PauseRecoverableError}, Resolving: true}
	c := Context{Now: time.Unix(1, 0)}
	for url, want := range map[string]string{
		"http://h/y": "", "http://h/y?n={part}": "http://h/y?n={part}", "http://h/y?n=%7Bpart%7D": "http://h/y?n={part}",
	} {
		s, _, err := Apply(paused, Update{Source: &url}, c)
		if refused := err != nil && err.Code == errcode.Presigned; refused != (want == "") || (!refused && s.Spec.Destination.URL() != want) {
			t.Errorf("update to %s: %v, %s", url, err, s.Spec.Destination.URL())
		}
		s, _, _ = Apply(paused, Resolved{Found: true, Source: &url}, c)
		if goesOn := s.Phase == PhaseQueued; goesOn != (want != "") || (goesOn && s.Spec.Destination.URL() != want) {
			t.Errorf("resolved to %s: %s, %s", url, s.Phase, s.Spec.Destination.URL())
		}
	}
	paused.Spec.Outgoing.Presigned.PartURLs = []string{"http://h/1"}
	url := "http://h/y"
	if _, _, err := Apply(paused, Update{Source: &url}, c); err != nil {
		t.Errorf("with URLs of its own: %v", err)
	}
}

func TestNewURLRenamesOnlyOnRequest(t *testing.T) {
	spec := request.Spec{Direction: request.Download, Source: place.EndAt("http://h/reprot.pfd"), Destination: place.EndAt("file:///out/reprot.pfd")}
	failed := State{Spec: spec, Phase: PhaseFailed}
	begun := failed
	begun.Gen.Plan.PartSize = 1
	url := "http://h/report.pdf"
	for name, c := range map[string]struct {
		state            State
		update           Update
		refused, renames bool
	}{
		"requested":           {state: failed, update: Update{Source: &url, NameLater: true}, renames: true},
		"not requested":       {state: failed, update: Update{Source: &url}},
		"begun":               {state: begun, update: Update{Source: &url, NameLater: true}, refused: true},
		"begun, not renaming": {state: begun, update: Update{Source: &url}},
		"without a URL":       {state: failed, update: Update{NameLater: true}, refused: true},
	} {
		s, _, err := Apply(c.state, c.update, Context{Now: time.Unix(1, 0)})
		if (err != nil) != c.refused || s.Spec.NameLater != c.renames || s.Spec.KeepOtherURL != c.renames {
			t.Errorf("%s: NameLater is %v, KeepOtherURL %v, and the error %v", name, s.Spec.NameLater, s.Spec.KeepOtherURL, err)
		}
	}
}
