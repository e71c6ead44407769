package admission

import (
	"fmt"
	"maps"
	"slices"
	"testing"
	"time"

	"godwit/actors/record"
	"godwit/transfer/namespace"
	"godwit/transfer/request"
)

// addMany queues jobs whose ids begin with their group and host.
func addMany(s *scheduler, n int, group, host string, priority request.Priority, created time.Time) {
	for i := range n {
		s.add(Request{
			ID: fmt.Sprint(group, "/", host, "/", priority, i), ReplyTo: shardPID(1),
			Group: group, Host: host, Priority: priority, Rank: request.Rank(priority, created),
		})
	}
}

func wantAdmitted(t *testing.T, s *scheduler, now time.Time, want map[string]int) []Request {
	t.Helper()
	admitted := s.admit(now)
	s.checker.Step(s.recount)
	got := map[string]int{}
	for _, r := range admitted {
		got[r.Group+"/"+r.Host]++
	}
	if !maps.Equal(got, want) {
		t.Fatalf("admitted %v, want %v", got, want)
	}
	return admitted
}

func TestSlotsAreSharedByGroupThenHost(t *testing.T) {
	s := newScheduler(12, 12)
	addMany(s, 50, "a", "x", request.PriorityDefault, at(0))
	addMany(s, 50, "b", "x", request.PriorityDefault, at(1))
	addMany(s, 50, "b", "y", request.PriorityDefault, at(2))
	wantAdmitted(t, s, at(3), map[string]int{"a/x": 6, "b/x": 3, "b/y": 3})
}

func TestConnectionsAreSharedByGroup(t *testing.T) {
	s := newScheduler(32, 8)
	s.clustered = true
	addMany(s, 50, "a", "x", request.PriorityDefault, at(0))
	addMany(s, 50, "b", "x", request.PriorityDefault, at(1))
	wantAdmitted(t, s, at(3), nil)
	s.applyLease(lease{host: "x", connections: 8}, at(3))
	wantAdmitted(t, s, at(3), map[string]int{"a/x": 4, "b/x": 4})
}

// A job that uses all connections to its host does not block the host's next job while a backlog
// for a different host takes every free slot.
func TestConnectionIsReservedForQueuedJob(t *testing.T) {
	s := newScheduler(2, 8)
	s.add(newRequest("large"))
	addMany(s, 50, "backlog", "x", request.PriorityDefault, at(0))
	wantAdmitted(t, s, at(0), map[string]int{"/h": 1, "backlog/x": 1})
	s.connectionsChanged("large", at(0))
	addMany(s, 1, "single", "h", request.PriorityDefault, at(1))
	s.admit(at(1))
	if change := s.connectionsChanged("large", at(1)); change != nil {
		s.onConnectionsClosed(change, at(1))
	}
	s.remove("backlog/x/DEFAULT0")
	wantAdmitted(t, s, at(2), map[string]int{"single/h": 1})
}

func TestGroupsShareSingleSlotRoundRobin(t *testing.T) {
	s := newScheduler(1, 1)
	addMany(s, 50, "a", "x", request.PriorityDefault, at(0))
	addMany(s, 50, "b", "x", request.PriorityDefault, at(1))
	for _, group := range []string{"a", "b", "a", "b"} {
		s.remove(wantAdmitted(t, s, at(3), map[string]int{group + "/x": 1})[0].ID)
	}
}

func TestHighPriorityDoesNotStarveOtherGroups(t *testing.T) {
	s := newScheduler(8, 8)
	addMany(s, 50, "old", "x", request.PriorityDefault, at(-1e8))
	addMany(s, 50, "low", "x", request.PriorityLow, at(-1e8))
	addMany(s, 50, "urgent", "x", request.PriorityHigh, at(0))
	if first := wantAdmitted(t, s, at(0), map[string]int{"urgent/x": 7, "old/x": 1})[0]; !first.high() {
		t.Errorf("%s was first", first.ID)
	}
}

func TestUnresponsiveHostsReleaseSlots(t *testing.T) {
	s := newScheduler(8, 32)
	addMany(s, 50, "", "silent", request.PriorityHigh, at(0))
	wantAdmitted(t, s, at(0), map[string]int{"/silent": 8})
	addMany(s, 50, "", "mute", request.PriorityDefault, at(0))
	s.releaseWaitingSlots(at(2))
	wantAdmitted(t, s, at(2), nil)
	s.releaseWaitingSlots(at(3))
	wantAdmitted(t, s, at(3), map[string]int{"/mute": maxPending})
	s.releaseWaitingSlots(at(6))
	addMany(s, 50, "", "good", request.PriorityLow, at(6))
	var good []Request
	for range 2 {
		for _, r := range wantAdmitted(t, s, at(6), map[string]int{"/good": maxPending}) {
			s.setProgress(&Progress{ID: r.ID})
			good = append(good, r)
		}
	}
	wantAdmitted(t, s, at(6), nil)

	// The job reacquires a slot when the response finally arrives.
	s.setProgress(&Progress{ID: "/silent/HIGH0"})
	s.remove(good[0].ID)
	wantAdmitted(t, s, at(7), nil)
	s.remove(good[1].ID)
	wantAdmitted(t, s, at(7), map[string]int{"/good": 1})
}

func TestOnlyResumableLowPriorityJobsArePreempted(t *testing.T) {
	for name, s := range map[string]*scheduler{"slots": newScheduler(3, 32), "connections": newScheduler(32, 3)} {
		addMany(s, 2, "", "x", request.PriorityLow, at(0))
		addMany(s, 1, "", "x", request.PriorityDefault, at(0))
		for _, r := range s.admit(at(0)) {
			s.setProgress(&Progress{ID: r.ID, Priority: r.Priority, Resumable: r.ID != "/x/LOW0", Left: time.Hour})
		}
		addMany(s, 3, "", "x", request.PriorityHigh, at(5))
		var preempted []string
		for now := 5; now < 10; now++ {
			s.admit(at(now))
			for _, g := range s.preempt(at(now)) {
				preempted = append(preempted, fmt.Sprint(g.ID, " at ", now))
				s.remove(g.ID)
			}
		}
		if want := []string{"/x/LOW1 at 6"}; !slices.Equal(preempted, want) || s.byNamespace[namespace.Default].runningHigh != 1 {
			t.Errorf("%s: preempted %v for %d jobs, want %v for one", name, preempted, s.byNamespace[namespace.Default].runningHigh, want)
		}
	}
}

func TestJobsDoNotStartInMigratingShard(t *testing.T) {
	s := newScheduler(2, 2)
	s.suspendShard(record.ShardOf("held"))
	s.add(newRequest("held"))
	s.add(newRequest("other"))
	if got := idsOf(s.admit(at(0))); !slices.Equal(got, []string{"other"}) {
		t.Errorf("admitted %v", got)
	}
	s.resumeShard(record.ShardOf("held"))
	if got := idsOf(s.admit(at(0))); !slices.Equal(got, []string{"held"}) {
		t.Errorf("admitted %v", got)
	}
}

// BenchmarkBacklog measures one grant while 100,000 jobs wait.
func BenchmarkBacklog(b *testing.B) {
	for _, shape := range [][2]int{{1, 1}, {100_000, 1}, {1, 100_000}, {300, 300}} {
		b.Run(fmt.Sprintf("groups=%d/hosts=%d", shape[0], shape[1]), func(b *testing.B) {
			s := newScheduler(32, 10)
			for i := range 100_000 {
				s.add(Request{ID: fmt.Sprint(i), Group: fmt.Sprint(i % shape[0]), Host: fmt.Sprint(i / shape[0] % shape[1]), Rank: at(i)})
			}
			running := s.admit(at(0))
			for b.Loop() {
				next := running[0]
				next.Rank = next.Rank.Add(100_000 * time.Second)
				s.remove(next.ID)
				s.add(next)
				running = append(running[1:], s.admit(at(0))...)
				s.takeUrgent(at(0))
			}
		})
	}
}
