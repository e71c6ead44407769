package transfer

import (
	"testing"

	"godwit/transfer/errcode"
	"godwit/transfer/place"
)

func TestCompressedFileUnderAPlainNameNeedsAttention(t *testing.T) {
	for name, want := range map[string]bool{"export": true, "export.csv": true, "export.gz": false} {
		s := State{Phase: PhaseCompleted}
		s.Spec.Source = place.EndAt("http://h/7")
		s.Spec.Destination = place.EndAt("file:///" + name)
		s.Gen.Validator.Encoding = "gzip"
		if got := s.Attention(); (got != nil && got.Code == errcode.Encoded) != want {
			t.Errorf("%s: the attention is %v; want one for the encoding: %t", name, got, want)
		}
	}
}
