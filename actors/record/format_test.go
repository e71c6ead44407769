package record

import (
	"testing"

	recordpb "godwit/protos/godwit/record/v1"
)

// Readers of formats 1 and 2 cannot compute a SHA-384.
func TestFormatOfDeclaredChecksums(t *testing.T) {
	for declared, want := range map[string]uint32{"": 1, "sha512:00": 1, "sha384:00": 3} {
		if got := formatOf(&recordpb.Transfer{Spec: &recordpb.Spec{DeclaredChecksum: declared}}); got != want {
			t.Errorf("%q: format %d, want %d", declared, got, want)
		}
	}
}
