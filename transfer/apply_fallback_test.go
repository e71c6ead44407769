package transfer

import (
	"testing"

	"godwit/transfer/place"
	"godwit/transfer/request"
)

func TestConnectionsToFileServers(t *testing.T) {
	for from, want := range map[string]int{"https://h/a": 0, "sftp://h/a": 8, "ftps://h/a": 3} {
		s := State{Spec: request.Spec{Source: place.EndAt(from)}}
		if got := s.MaxConnections(); got != want {
			t.Errorf("%s: %d", from, got)
		}
		s.Spec.Connections = 12
		if s.MaxConnections() != 12 {
			t.Errorf("%s: the user's choice does not count", from)
		}
	}
}
