package request

import (
	"testing"

	"godwit/transfer/place"
)

func TestSetDirectionKeepsALoginWithItsServer(t *testing.T) {
	login := []place.Header{place.LoginHeader("ann:sesame")}
	for source, moves := range map[string]bool{"file:///a/": true, "https://host/a/": false} {
		s := Spec{
			Direction:   Download,
			Source:      place.End{Place: place.Of(source), Headers: login},
			Destination: place.EndAt("sftp://other/b/"),
		}
		s.SetDirection(Upload)
		if s.Destination.HasConnection() != moves || s.Source.HasConnection() == moves {
			t.Errorf("from %s: the source has %v, the destination %v", source, s.Source.Headers, s.Destination.Headers)
		}
	}
}
