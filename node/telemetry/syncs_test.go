package telemetry

import (
	"testing"
	"time"
)

func TestOverdueSyncs(t *testing.T) {
	m := NewMeter("test")
	past := time.Now().Add(-time.Hour)
	future := time.Now().Add(time.Hour)
	for _, name := range []string{"late", "succeeded", "removed"} {
		m.SyncDeadline(name, past)
	}
	m.SyncDeadline("succeeded", future)
	m.SyncDeadline("removed", time.Time{})
	if n := m.syncs.overdue(); n != 1 {
		t.Errorf("%v syncs are overdue, want 1", n)
	}
}
