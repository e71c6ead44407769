package transfer

import (
	"testing"

	"godwit/transfer/content"
)

func TestLocalFileWithAChecksumIsReadAgain(t *testing.T) {
	for name, tc := range map[string]struct {
		change func(*State)
		want   bool
	}{
		"declared SHA-256":  {func(s *State) { s.Spec.SHA256 = "00" }, true},
		"declared MD5":      {func(s *State) { s.Spec.Declare(content.Checksum{Algorithm: "md5", Digits: "00"}) }, true},
		"requested SHA-256": {func(s *State) { s.Spec.WantSHA256 = true }, true},
		"server's MD5":      {func(s *State) { s.Gen.ServerChecksum = content.Checksum{Algorithm: "md5", Digits: "00"} }, true},
		"server's CRC":      {func(s *State) { s.Gen.ServerChecksum = content.CRC64Checksum(1) }, true},

		"no checksum": {func(*State) {}, false},
		"bucket": {func(s *State) {
			s.Spec.SHA256 = "00"
			s.Traits.ReadBack = false
		}, false},
		"discarded start": {func(s *State) {
			s.Spec.SHA256 = "00"
			s.Gen.Discarded = 1
		}, false},
	} {
		s := windowedDownload()
		s.Phase = PhaseVerifying
		tc.change(&s)
		m := &machine{State: &s}
		m.publish()
		if got := m.effects[len(m.effects)-1].(Complete).Check; got != tc.want {
			t.Errorf("%s: Check = %t, want %t", name, got, tc.want)
		}
	}
}
