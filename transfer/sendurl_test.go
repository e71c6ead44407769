package transfer

import (
	"testing"

	"godwit/transfer/outgoing"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

func TestSendURL(t *testing.T) {
	for _, tc := range []struct {
		destination, name string
		protocol          outgoing.Protocol
		want              string
	}{
		{"http://h/in/", "a.bin", outgoing.ProtocolPut, "http://h/in/a.bin"},
		{"http://h/in/?sig=x", "d/a #1?.bin", outgoing.ProtocolRange, "http://h/in/d/a%20%231%3F.bin?sig=x"},
		{"sftp://h/~/in/", "d/a #1?.bin", outgoing.ProtocolSFTP, "sftp://h/~/in/d/a%20%231%3F.bin"},
		{"http://h/files/", "a.bin", outgoing.ProtocolTus, "http://h/files/"},
		{"http://h/in/", "", outgoing.ProtocolPut, "http://h/in/"},
	} {
		s := State{Spec: request.Spec{Destination: place.EndAt(tc.destination), Outgoing: request.Outgoing{Name: tc.name}}, Session: outgoing.Session{Protocol: tc.protocol}}
		if got := s.SendURL(); got != tc.want {
			t.Errorf("SendURL for %q at %s by %s = %s, want %s", tc.name, tc.destination, tc.protocol, got, tc.want)
		}
	}
}
