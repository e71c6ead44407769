package admission

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"godwit/transfer/request"
)

// addOfCommand adds jobs of a command that has one slot, in the order of their names.
func addOfCommand(s *scheduler, host string, jobs int) {
	s.maxFiles = 1
	for i := range jobs {
		s.add(newRequest(fmt.Sprint(host, i), func(r *Request) {
			r.Host = host
		}))
	}
}

func wantStarted(t *testing.T, s *scheduler, second int, want ...string) {
	t.Helper()
	s.releaseWaitingSlots(at(second))
	got := idsOf(s.admit(at(second)))
	if _, err := s.recount(); err != nil || !slices.Equal(got, want) {
		t.Fatalf("at second %d, %q have started (%v), want %q", second, got, err, want)
	}
}

func TestCommandLimit(t *testing.T) {
	s := elasticScheduler(0, 0)
	addOfCommand(s, "h", 4)
	wantStarted(t, s, 0, "h0")
	s.setProgress(&Progress{ID: "h0"})
	wantStarted(t, s, 60)
	s.remove("h1")
	wantStarted(t, s, 61)
	s.remove("h0")
	wantStarted(t, s, 62, "h2")
}

func TestUnresponsiveHostReleasesCommandSlot(t *testing.T) {
	s := elasticScheduler(0, 0)
	addOfCommand(s, "silent", 3)
	wantStarted(t, s, 0, "silent0")
	wantStarted(t, s, 10)
	addOfCommand(s, "sound", 2)
	wantStarted(t, s, 11, "sound0")
}

func TestHighPriorityPreemptsWithinCommand(t *testing.T) {
	s := elasticScheduler(0, 0)
	add := func(id string, priority request.Priority) {
		s.add(newRequest(id, func(r *Request) {
			r.Priority = priority
		}))
	}
	s.maxFiles = 1
	add("low", request.PriorityLow)
	wantStarted(t, s, 0, "low")
	s.setProgress(&Progress{ID: "low", Priority: request.PriorityLow, Resumable: true, Left: time.Hour})
	add("urgent", request.PriorityHigh)
	wantStarted(t, s, 2)
	if victims := s.preempt(at(4)); len(victims) != 1 || victims[0].ID != "low" {
		t.Fatalf("%d jobs are preempted, want the one that runs", len(victims))
	}
	s.remove("low")
	add("low", request.PriorityLow)
	wantStarted(t, s, 4, "urgent")
}
