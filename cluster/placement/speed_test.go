package placement_test

import (
	"testing"
	"time"

	"godwit/cluster/placement"
)

// measuredNode is a node beside one other.
type measuredNode struct {
	meter  placement.Speedometer
	other  placement.Load
	helps  string
	server uint64
	total  int64
	now    time.Time
}

// run lets the node work at a rate, or be idle if that is 0, and returns its last load.
func (n *measuredNode) run(seconds int, rate int64) (load placement.Load) {
	for range seconds {
		n.now = n.now.Add(time.Second)
		n.total += rate
		own := placement.Load{Running: int(min(rate, 1)), Remaining: rate, Helps: n.helps, Server: n.server}
		load = n.meter.Measure(own, n.total, map[string]placement.Load{"other": n.other}, n.now)
	}
	return load
}

func TestSlowNodeIsTestedAgainLessAndLessOften(t *testing.T) {
	n := measuredNode{other: placement.Load{Speed: 100, Remaining: 1 << 20, Spare: placement.Spare{Lossless: 1}}}
	for _, wait := range []int{10, 20, 40} {
		n.run(5, 10)
		if got := n.run(wait-1, 0).Speed; got != 10 {
			t.Errorf("speed %d after %d idle seconds, want 10", got, wait-1)
		}
		if got := n.run(1, 0).Speed; got != 0 {
			t.Errorf("speed %d after %d idle seconds, want 0", got, wait)
		}
	}
	n.run(5, 100)
	if got := n.run(3600, 0).Speed; got != 100 {
		t.Errorf("an idle fast node has the speed %d, want 100", got)
	}
}

func TestSpeedNamesItsServer(t *testing.T) {
	var n measuredNode
	for i, step := range []struct {
		seconds      int
		rate         int64
		server, want uint64
	}{
		{seconds: 5, rate: 100, server: 1, want: 1},
		{seconds: 2, rate: 100, server: 2, want: 0}, // the mean still includes the first server
		{seconds: 5, rate: 100, server: 2, want: 2},
		{seconds: 60, want: 2},
		{seconds: 1, rate: 100, server: 1, want: 2}, // too short for a new speed
	} {
		n.server = step.server
		if got := n.run(step.seconds, step.rate).Server; got != step.want {
			t.Errorf("step %d: server %d, want %d", i, got, step.want)
		}
	}
}

func TestSourceIsSlowIfTwoNodesFindIt(t *testing.T) {
	for rate, want := range map[int64]bool{900: false, 100: true, 10: false} {
		n := measuredNode{other: placement.Load{Speed: 100}}
		n.run(5, 1000)
		n.helps = "other"
		n.run(1, 0)
		n.helps = ""
		if got := n.run(5, rate); got.SlowSource != want || got.Speed != rate {
			t.Errorf("got %+v, want the speed %d and SlowSource %v", got, rate, want)
		}
		if n.run(1, 0).SlowSource {
			t.Errorf("at %d: the source is still blamed after the work has ended", rate)
		}
	}
}
