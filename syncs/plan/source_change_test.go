package plan_test

import (
	"testing"
	"time"

	"godwit/syncs/plan"
	"godwit/transfer/content"
)

// Snapshots of the same tree often contain different files with the same size and time.
func TestSourceChangeForcesComparison(t *testing.T) {
	v := content.Version{Size: 3, ModTime: time.Unix(1000, 0), Precision: time.Second, ETag: `"3e8-3"`}
	index := []plan.Entry{{Path: "own", Synced: &plan.Synced{Source: v, Destination: v}}, {Path: "skipped", Outcome: plan.Skipped}}
	own := plan.Trust{Destination: plan.AllVersions}.Apply(index)
	if len(own) != 1 {
		t.Fatalf("the index has %+v", own)
	}
	rules := plan.Rules{Delete: plan.DeleteOwn, Run: 2}
	if e, _ := rules.Decide("own", &v, &v, &own[0]); e.Action != plan.Verify {
		t.Errorf("a file with the same version gets %+v", e)
	}
	if e, _ := rules.Decide("own", nil, &v, &own[0]); e.Action != plan.Delete {
		t.Errorf("a file that the new source lacks gets %+v", e)
	}
}

func TestDeletingUnownedFilesRequiresApprovalWithEmptyIndex(t *testing.T) {
	for moved, want := range map[bool]plan.DeletionResult{true: plan.Held, false: plan.Proceed} {
		change := plan.SourceChange{DestinationMoved: moved}
		limit := plan.MaxDelete{SourceChange: change.Applied(&plan.Spec{Delete: plan.DeleteAll}, 0)}
		var counts plan.Counts
		counts.Deletable.Files = 1
		if got, _ := plan.Deletions(limit, counts, plan.Listed{Source: 1, Destination: 1}, true); got != want {
			t.Errorf("moved %v: verdict %v, want %v", moved, got, want)
		}
	}
}

func TestServerChangeTrustsOnlyHashes(t *testing.T) {
	for tag, want := range map[string]plan.Action{
		`"9e107d9d372bb6826bd81d3542a419d6"`:   plan.NoAction,
		`"9e107d9d372bb6826bd81d3542a419d6-3"`: plan.NoAction,
		`"00000000000000000000000000000000-1"`: plan.Verify,
		`"3e8-3"`:                              plan.Verify,
		"":                                     plan.Verify,
	} {
		for _, trust := range []plan.Trust{{Source: plan.HashedVersions, Destination: plan.AllVersions}, {Source: plan.AllVersions, Destination: plan.HashedVersions}} {
			v := content.Version{Size: 3, ModTime: time.Unix(1000, 0), Precision: time.Second, ETag: tag}
			own := trust.Apply([]plan.Entry{{Path: "a", Synced: &plan.Synced{Source: v, Destination: v, HasCRC64: true}}})
			e, _ := (&plan.Rules{Run: 2}).Decide("a", &v, &v, &own[0])
			knowsContent := want == plan.NoAction || trust.Destination == plan.AllVersions
			if e.Action != want || e.Synced.HasCRC64 != knowsContent {
				t.Errorf("with %+v, the tag %s gets %+v and %+v", trust, tag, e, e.Synced)
			}
		}
	}
}
