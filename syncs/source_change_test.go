package syncs_test

import (
	"testing"
	"time"

	"godwit/syncs"
	"godwit/transfer/content"
)

// Snapshots of one tree often have files with the same size and time, and different content.
func TestForgottenSourceProvesNothing(t *testing.T) {
	v := content.Version{Size: 3, ModTime: time.Unix(1000, 0), Precision: time.Second, ETag: `"3e8-3"`}
	index := []syncs.Entry{{Path: "own", Synced: &syncs.Synced{Source: v, Destination: v}}, {Path: "skipped", Outcome: syncs.Skipped}}
	own := syncs.Trust{Destination: syncs.AllVersions}.Apply(index)
	if len(own) != 1 {
		t.Fatalf("the index has %+v", own)
	}
	rules := syncs.Rules{Delete: syncs.DeleteOwn, Run: 2}
	if e, _ := rules.Decide("own", &v, &v, &own[0]); e.Action != syncs.Verify {
		t.Errorf("a file with the same version gets %+v", e)
	}
	if e, _ := rules.Decide("own", nil, &v, &own[0]); e.Action != syncs.Delete {
		t.Errorf("a file that the new source lacks gets %+v", e)
	}
}
