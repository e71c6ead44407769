package group

import (
	"strings"
	"testing"
	"time"
)

func TestWhyWaiting(t *testing.T) {
	noon := time.Date(2027, 1, 31, 12, 0, 0, 0, time.Local)
	for _, tc := range []struct {
		change  func(*State)
		running int
		want    string
	}{
		{func(s *State) { s.Paused = true }, 0, "is paused"},
		{func(s *State) { s.Spec.Timetable = "22:00,off 06:00,0" }, 0, noon.Add(10 * time.Hour).UTC().Format(time.RFC3339)},
		{func(s *State) { s.Spec.Behavior = Serialized }, 1, "limit: 1 at a time"},
		{func(s *State) { s.Spec.Limit = 3 }, 3, "limit: 3 at a time"},
		{func(s *State) {
			s.Spec.Limit = 3
			s.Spec.StrictOrder = true
		}, 2, "strict order"},
		{func(s *State) { s.Spec.Limit = 3 }, 2, "queued in transfer group q"},
	} {
		s := State{Spec: Spec{Name: "q", Behavior: Parallel}}
		tc.change(&s)
		if got := s.WhyWaiting(tc.running, noon); !strings.Contains(got, tc.want) {
			t.Errorf("%+v, %d running: %q, want %q", s.Spec, tc.running, got, tc.want)
		}
	}
}
