package record

import (
	"testing"

	recordpb "godwit/protos/godwit/record/v1"
	"godwit/transfer"
	"godwit/transfer/request"
)

// Readers of formats 1 and 2 cannot compute a SHA-384.
func TestFormatOfDeclaredChecksums(t *testing.T) {
	for declared, want := range map[string]uint32{"": 1, "sha512:00": 1, "sha384:00": 3} {
		if got := formatOf(&recordpb.Transfer{Spec: &recordpb.Spec{DeclaredChecksum: declared}}); got != want {
			t.Errorf("%q: format %d, want %d", declared, got, want)
		}
	}
}

// Readers of format 3 would run a transfer without its rate schedule.
func TestFormatOfRateSchedule(t *testing.T) {
	if got := formatOf(&recordpb.Transfer{Spec: &recordpb.Spec{LimitRateSchedule: "08:00,1M"}}); got != 4 {
		t.Errorf("format %d", got)
	}
}

// Readers of format 3 would fail a transfer with a scheme that they do not know.
func TestFormatOfSchemes(t *testing.T) {
	for _, c := range []struct {
		spec request.Spec
		want uint32
	}{
		{request.Spec{Source: "https://h/f", Destination: "file:///f"}, 1},
		{request.Spec{Source: "webdav://h/f", Destination: "file:///f"}, 4},
		{request.Spec{Direction: request.Upload, Source: "file:///f", Destination: "webdavs://h/f"}, 4},
	} {
		_, env, err := NewTransfer("a").Encode(&transfer.State{Spec: c.spec}, &recordpb.Owner{Node: "n1"}, 1, testSealer{})
		if err != nil || env.GetFormat() != c.want {
			t.Errorf("%s to %s: format %d, %v", c.spec.Source, c.spec.Destination, env.GetFormat(), err)
		}
	}
}
