package request

import (
	"testing"

	"godwit/transfer/place"
)

// TestIdentityIsStable checks the exact text, because published files are labeled with its hash.
func TestIdentityIsStable(t *testing.T) {
	spec := Spec{ID: "a", Source: place.EndAt("https://example.com/é"), Method: "POST", Body: []byte("\"x\"\n\xff")}
	spec.Source.Headers = []place.Header{{Name: "Accept", Value: "a b"}}
	const want = `["a" "https://example.com/é" "POST" "\"x\"\n\xff" "" "" "Accept" "a b"]`
	if got := spec.Identity(); got != want {
		t.Errorf("Identity = %s, want %s", got, want)
	}
}

func TestDerivedIDIsStable(t *testing.T) {
	const want = "tds2p4cwscgk3kt3jo5quhehjcq"
	if got := DeriveID("https://example.com/a", "file:///a"); got != want {
		t.Errorf("DeriveID = %s, want %s", got, want)
	}
	for id, derived := range map[string]bool{
		want: true, want + "-2": true, want + "a": false, want[:26]: false, want[1:]: false, want[:26] + "A": false, want[:9] + "1" + want[10:]: false,
	} {
		if got := IsDerivedID(id); got != derived {
			t.Errorf("IsDerivedID(%q) = %v, want %v", id, got, derived)
		}
	}
}
