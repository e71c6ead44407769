package check

import (
	"testing"
	"time"

	"godwit/chaos/history"
)

func TestBytesThatABrokenRouteDropsAreNotWaste(t *testing.T) {
	// The node "a" gets 100 bytes from 2 s to 10 s, and has no route from 4 s on. A later response repeats all bytes.
	type scene struct {
		run                      history.Run
		fault                    history.Fault
		repaired                 time.Duration
		owner                    string
		repeatsFrom, repeatsUpTo int64
	}
	for _, tc := range []struct {
		name   string
		change func(*scene)
		want   int64
	}{
		{"the route stays broken", func(*scene) {}, 25},
		{"the next owner resumes", func(s *scene) { s.repeatsFrom = 25 }, 0},
		{"the route is repaired midway", func(s *scene) { s.repaired = 6 * time.Second }, 75},
		{"the connection outlasts the fault", func(s *scene) { s.repeatsUpTo = 20 }, 20},
		{"another node has the transfer", func(s *scene) { s.owner = "b" }, 100},
		{"the fault is of another kind", func(s *scene) { s.fault.Kind = history.FaultSlow }, 100},
		{"the network is real", func(s *scene) { s.run.Simulated = false }, 100},
	} {
		s := scene{
			run:         history.Run{Simulated: true},
			fault:       history.Fault{Kind: history.FaultNoRoute, Nodes: []string{"a"}},
			repaired:    time.Minute,
			owner:       "a",
			repeatsUpTo: 100,
		}
		tc.change(&s)
		h := history.New([]history.Event{
			{Run: &s.run},
			create("t", 100),
			write(1, s.owner, 1, "RUNNING"),
			{At: 2 * time.Second, End: 10 * time.Second, Serve: &history.Serve{ID: "t", Bytes: 100}},
			{At: 4 * time.Second, End: s.repaired, Fault: &s.fault},
			write(11, "c", 2, "RUNNING"),
			at(12, history.Event{Serve: &history.Serve{ID: "t", Offset: s.repeatsFrom, Bytes: s.repeatsUpTo - s.repeatsFrom}}),
		})
		if got := newView(h).fetchedTransfers()["t"].extra(); got != tc.want {
			t.Errorf("if %s, %d bytes count as fetched twice, want %d", tc.name, got, tc.want)
		}
	}
}
