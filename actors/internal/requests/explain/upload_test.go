package explain

import (
	"strings"
	"testing"

	"godwit/transfer"
	"godwit/transfer/outgoing"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

func TestExplainUpload(t *testing.T) {
	upload := func(change func(*transfer.State)) *transfer.State {
		s := &transfer.State{Phase: transfer.PhaseRunning, Spec: request.Spec{Direction: request.Upload, Source: place.EndAt("file:///srv/f")}}
		s.Spec.Outgoing.SourcePin.Size = 10
		change(s)
		return s
	}
	for want, s := range map[string]*transfer.State{
		"detecting the server's upload protocol": upload(func(*transfer.State) {}),
		"computing the checksum":                 upload(func(s *transfer.State) { s.Spec.Outgoing.DigestHeaders = true }),
		"tus because it says so; 4 of 10 bytes": upload(func(s *transfer.State) {
			s.Session = outgoing.Session{Protocol: outgoing.ProtocolTus, Reason: "it says so", Offset: 4}
		}),
		"put because that protocol was requested; progress is unknown": upload(func(s *transfer.State) {
			s.Session = outgoing.Session{Protocol: outgoing.ProtocolPut, Reason: "that protocol was requested"}
		}),
	} {
		if got := strings.Join(reasons(s, "", progress{}), "\n"); !strings.Contains(got, want) {
			t.Errorf("%q, want %q", got, want)
		}
	}
}
