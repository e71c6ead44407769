package index

import (
	"testing"

	"godwit/transfer"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

func TestClaims(t *testing.T) {
	x := NewIndex(nil)
	writes := func(want string) {
		t.Helper()
		if got := x.Writer("file:///f"); got != want {
			t.Errorf("%q writes, want %q", got, want)
		}
	}
	writes("")
	old := EntryOf(&transfer.State{Spec: request.Spec{ID: "old", Direction: request.Download, Destination: place.EndAt("file:///f")}})
	x.Put(&old)
	writes("old")
	// The old transfer's shard is moving to another node, so its entry is no longer meaningful.
	x.Claim("file:///f", "new")
	writes("new")
	x.Claim("file:///f", "late")
	writes("new")
	x.Release("file:///f", "late")
	writes("new")
	x.Release("file:///f", "new")
	writes("old")
}
