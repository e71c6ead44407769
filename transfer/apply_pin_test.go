package transfer

import (
	"testing"
	"time"

	"godwit/transfer/errcode"
	"godwit/transfer/outgoing"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

func TestRepin(t *testing.T) {
	const restarts = errcode.MaxRestarts
	refusal := SendFailed{Err: errcode.Errorf(errcode.Connect, "connection refused")}
	for name, c := range map[string]struct {
		protocol outgoing.Protocol
		// sent is the progress before each change of the status, and outage adds a failed attempt after it.
		sent    int64
		outage  bool
		changes int
		want    Phase
	}{
		"unsent":                 {outgoing.ProtocolPut, 0, false, 1, PhaseQueued},
		"often during an outage": {outgoing.ProtocolPut, 0, true, 10 * restarts, PhaseQueued},
		"session":                {outgoing.ProtocolTus, 5, true, restarts, PhaseQueued},
		"unsent ranges":          {outgoing.ProtocolRange, 0, false, 1, PhaseQueued},
		"at each attempt":        {outgoing.ProtocolPut, 0, false, restarts + 2, PhaseFailed},
		"session, too often":     {outgoing.ProtocolTus, 5, true, restarts + 1, PhaseFailed},
		"sent ranges":            {outgoing.ProtocolRange, 5, false, 1, PhaseFailed},
	} {
		t.Run(name, func(t *testing.T) {
			r := newLongRetryRun(t, time.Hour)
			r.Phase = PhaseQueued
			r.Spec.Direction = request.Upload
			r.Spec.Source = place.EndAt("file:///a")
			r.Spec.Destination = place.EndAt("http://server/a")
			r.Spec.Outgoing = request.Outgoing{Protocol: c.protocol, SourcePin: request.Pin{ETag: "old", Size: 10}}
			renewed := request.Pin{ETag: "new", Size: 10}
			for range c.changes {
				if c.outage {
					r.apply(Granted{})
					r.apply(refusal)
				}
				r.apply(Granted{})
				r.apply(Confirmed{Offset: c.sent})
				r.SHA256 = "of the old version"
				r.apply(BodyLost{Err: errcode.Errorf(errcode.SourceChanged, "changed"), Repinned: &request.Outgoing{SourcePin: renewed}})
			}
			if r.Phase != c.want {
				t.Fatalf("phase = %s after %v, want %s", r.Phase, r.Err, c.want)
			}
			if c.want == PhaseQueued && (r.Spec.Outgoing.SourcePin != renewed || r.Done() != 0 || r.SHA256 != "") {
				t.Errorf("pin %v with %d bytes and digest %q, want the new pin and nothing of the old version", r.Spec.Outgoing.SourcePin, r.Done(), r.SHA256)
			}
		})
	}
}
