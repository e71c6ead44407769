package plan

import (
	"testing"
	"time"

	"godwit/transfer/content"
)

func TestChangedHashSkipsComparison(t *testing.T) {
	destination := content.Version{Size: 1, ModTime: time.Unix(1, 0), Precision: time.Second}
	last := &Entry{Outcome: New, Synced: &Synced{Source: content.Version{Size: 1, ETag: "a"}, Destination: destination}}
	for hashes, want := range map[bool]Action{true: Copy, false: Verify} {
		rules := Rules{Hashes: hashes}
		if e, _ := rules.Decide("weights", &content.Version{Size: 1, ETag: "b"}, &destination, last); e.Action != want {
			t.Errorf("with Hashes = %v: action %d, want %d", hashes, e.Action, want)
		}
	}
}
