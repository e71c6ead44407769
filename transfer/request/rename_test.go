package request

import (
	"testing"

	"godwit/transfer/place"
)

func TestMayRename(t *testing.T) {
	for name, change := range map[string]func(*Spec){
		"":               func(*Spec) {},
		"another port":   func(s *Spec) { s.Destination.Place = place.Of("sftp://host:2222/b") },
		"another scheme": func(s *Spec) { s.Destination.Place = place.Of("ftp://host/b") },
		"another login":  func(s *Spec) { s.Destination.Headers = []place.Header{place.LoginHeader("bob:x")} },
		"another remote": func(s *Spec) { s.Destination.Account.Remote = "other" },
		"another proxy":  func(s *Spec) { s.Destination.Network.Proxy = "socks5://proxy" },
		"a digest":       func(s *Spec) { s.WantSHA256 = true },
		"a bucket":       func(s *Spec) { *s = Spec{Source: place.EndAt("s3://b/a"), Destination: place.EndAt("s3://b/b")} },
	} {
		s := Spec{Source: place.EndAt("sftp://host/a"), Destination: place.EndAt("sftp://host/b")}
		s.Source.Network.HostKey = "SHA256:x"
		change(&s)
		if got := s.MayRename(); got != (name == "") {
			t.Errorf("%q: got %v", name, got)
		}
	}
}
