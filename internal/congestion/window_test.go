package congestion

import (
	"testing"
	"time"
)

func TestGrowthStopsAtTheFirstSignOfAQueue(t *testing.T) {
	for name, tc := range map[string]struct {
		latest Sample
		grows  bool
	}{
		"queue":      {Sample{Bytes: 6000, Queued: 6000}, false},
		"heavy loss": {Sample{Bytes: 6000, Losses: 3}, false},
		"no sign":    {Sample{Bytes: 6000}, true},
		"one loss":   {Sample{Bytes: 6000, Losses: 1}, true},
	} {
		now := time.Now()
		w := NewWindow(now)
		w.Update(now.Add(time.Second), Sample{Bytes: 120_000}, Load{}) // such as a listing on the idle link
		w.Update(now.Add(1050*time.Millisecond), tc.latest, Load{})
		before := w.Size()
		w.Complete(before)
		if grew := w.Size() >= before+completionGrowth; grew != tc.grows {
			t.Errorf("%s: the window went from %d to %d", name, before, w.Size())
		}
	}
}
