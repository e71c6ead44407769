package hostlimit

import (
	"cmp"
	"math"
	"testing"
	"time"
)

// history feeds events to a Learner.
type history struct {
	Learner
	now time.Time
}

// afterBurst returns the state after a server has served 100 requests at once.
func afterBurst() *history {
	h := &history{Learner: NewLearner("files.example"), now: time.Unix(1e9, 0)}
	for range 100 {
		h.add(0, Event{Outcome: Served, Subject: 1000})
	}
	return h
}

func (h *history) add(after time.Duration, e Event) {
	h.now = h.now.Add(after)
	e.Began = h.now
	e.Now = h.now
	h.Learner = Learn(h.Learner, e)
}

func TestRefusalsThatLowerLimits(t *testing.T) {
	unchanged := Limits{Connections: 108}
	lowered := Limits{Connections: 24, RequestRate: 75}
	for _, outcome := range []Outcome{TooManyRequests, Unavailable, Forbidden} {
		for _, c := range []struct {
			refusals, files uint64
			want            Limits
		}{{50, 1, unchanged}, {50, 2, unchanged}, {10, 10, unchanged}, {12, 12, lowered}, {50, 50, lowered}} {
			h := afterBurst()
			for i := range c.refusals {
				h.add(0, Event{Outcome: outcome, Subject: 1 + i%c.files, InUse: 32})
			}
			if got := h.Limits(); got != c.want {
				t.Errorf("outcome %d, %d times for %d files: got %v, want %v", outcome, c.refusals, c.files, got, c.want)
			}
		}
	}
}

func TestLoweredRateEnds(t *testing.T) {
	h := afterBurst()
	for i := range uint64(20) {
		h.add(0, Event{Outcome: TooManyRequests, Subject: 1 + i, InUse: 8})
	}
	h.add(Memory, Event{Outcome: Served, Subject: 1})
	if h.Throttled() {
		t.Errorf("got %v after a minute, want no limits", h.Limits())
	}
}

func TestLimitOnConnectionsIsTestedEverMoreRarely(t *testing.T) {
	h := afterBurst()
	for _, want := range []time.Duration{firstHold, 2 * firstHold, 4 * firstHold} {
		h.add(0, Event{Outcome: TooManyConnections, InUse: 3})
		var held time.Duration
		for ; h.Limits() == (Limits{Connections: 2}) && held < time.Hour; held += time.Second {
			h.add(time.Second, Event{Outcome: Served, Subject: 1})
		}
		if held != want {
			t.Errorf("the limit was held for %v, want %v", held, want)
		}
	}
}

func TestLimitSharedWithOtherNodesNeedsMoreEvidenceAgainstCuts(t *testing.T) {
	lowestRate := func(warned bool) float64 {
		h := afterBurst()
		lowest := math.Inf(1)
		for subject := uint64(1); subject < 1000; subject++ {
			e := Event{Outcome: Served, Subject: subject, InUse: 8}
			if subject%4 == 0 {
				e.Outcome = TooManyRequests
			}
			h.add(time.Duration(float64(time.Second)/cmp.Or(h.rate, 100)), e)
			if h.rate == 0 && !h.Lowered.IsZero() {
				return lowest
			}
			if h.rate > 0 {
				lowest = min(lowest, h.rate)
			}
			if warned && h.rate > 0 {
				h.add(0, Event{Outcome: Warned})
			}
		}
		t.Fatalf("the cuts were not undone; warned by other nodes: %t", warned)
		return 0
	}
	alone := lowestRate(false)
	if shared := lowestRate(true); shared >= alone {
		t.Errorf("the cuts were undone at %.1f/s beside other nodes, want a lower rate than %.1f/s", shared, alone)
	}
}
