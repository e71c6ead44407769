package syncs

import (
	"testing"
	"time"

	"godwit/syncs/plan"
)

func TestOverdueAfterTwoScheduledRuns(t *testing.T) {
	created := time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)
	now := created.Add(150 * time.Minute)
	for name, c := range map[string]struct {
		change func(*State)
		want   bool
	}{
		"no success":     {func(*State) {}, true},
		"early success":  {func(s *State) { s.LastSuccess = created.Add(time.Minute) }, true},
		"one missed run": {func(s *State) { s.LastSuccess = created.Add(time.Hour) }, false},
		"paused":         {func(s *State) { s.Paused = true }, false},
		"no schedule":    {func(s *State) { *s = State{Created: created} }, false},
	} {
		s := State{Spec: plan.Spec{Every: time.Hour}, Created: created, NextRun: created.Add(3 * time.Hour)}
		c.change(&s)
		if got := s.Overdue(now); got != c.want {
			t.Errorf("%s: Overdue is %v", name, got)
		}
	}
}
