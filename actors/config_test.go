package actors

import (
	"testing"
	"time"

	"godwit/actors/record"
	recordpb "godwit/protos/godwit/record/v1"
)

// TestOnlyBriefNodesDeleteWhatIsOverdue checks that only brief nodes delete overdue records
// immediately, because they exit before any later deadline.
func TestOnlyBriefNodesDeleteWhatIsOverdue(t *testing.T) {
	t.Parallel()
	const week = 7 * 24 * time.Hour
	now := time.Now()
	for brief, want := range map[bool]time.Duration{true: 0, false: record.OverdueGrace} {
		cfg := Config{Retention: week, Brief: brief}
		var expiry record.Expiry
		if left := expiry.At(now.Add(-week-time.Second), now, cfg.retention()).Sub(now); left != want {
			t.Errorf("brief %v: kept for %v more, want %v", brief, left, want)
		}
	}
}

func TestServiceWithTheNameOfACommandKeepsItsWork(t *testing.T) {
	var service Config
	env := &recordpb.Envelope{Owner: service.recordStore().Writer(&recordpb.Owner{Node: record.LocalNode})}
	for _, reader := range []string{record.LocalNode, "other"} {
		if record.LeftByCommand(env, reader, true) {
			t.Errorf("the node %s takes the record for that of a command", reader)
		}
	}
}
