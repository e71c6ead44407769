package translate

import (
	"testing"
	"time"

	"godwit/syncs"
	"godwit/syncs/plan"
)

func TestOverdueIsPresentOnlyIfTrue(t *testing.T) {
	now := time.Now()
	for age, want := range map[time.Duration]bool{time.Hour: false, 3 * time.Hour: true} {
		m := ToSync(&syncs.State{Spec: plan.Spec{Every: time.Hour}, Created: now.Add(-age), NextRun: now}, nil)
		if m.GetOverdue() != want || (m.Overdue != nil) != want {
			t.Errorf("after %v the sync is %v", age, m)
		}
	}
}
