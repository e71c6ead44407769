package admission

import (
	"slices"
	"testing"
	"time"
)

// TestConnectionsAreReassignedAfterClose queues a job for a host whose connections another job holds. The
// queued job runs once the other job has closed some of them.
func TestConnectionsAreReassignedAfterClose(t *testing.T) {
	s := newScheduler(5, 6)
	s.add(newRequest("a"))
	s.admit(at(0))
	if told := s.connectionsChanged("a", at(0)); told.Connections != 6 {
		t.Fatalf("a may open %d alone, want 6", told.Connections)
	}
	s.add(newRequest("b"))
	if got := s.admit(at(1)); len(got) != 0 {
		t.Fatalf("admitted %v to a host without a free connection", idsOf(got))
	}
	first := s.connectionsChanged("a", at(1))
	if first == nil || first.Connections != 3 {
		t.Fatalf("a is told %+v, want 3", first)
	}
	s.remove("b")
	if again := s.connectionsChanged("a", at(2)); again.Connections != 6 {
		t.Fatalf("a is told %+v, want 6 again", again)
	}
	s.add(newRequest("b"))
	s.admit(at(3))
	second := s.connectionsChanged("a", at(3))
	if s.onConnectionsClosed(first, at(3)) {
		t.Error("an answer from before a had six again frees some")
	}
	if !s.onConnectionsClosed(second, at(4)) || s.onConnectionsClosed(second, at(4)) {
		t.Error("connections are given back exactly once")
	}
	if got := idsOf(s.admit(at(4))); !slices.Equal(got, []string{"b"}) {
		t.Fatalf("admitted %v", got)
	}
	if told := s.connectionsChanged("b", at(4)); told.Connections != 3 {
		t.Errorf("b may open %d, want 3", told.Connections)
	}
}

// TestDemandIncludesLeasedConnections checks that a demand includes all connections that may be open when its
// response arrives.
func TestDemandIncludesLeasedConnections(t *testing.T) {
	s := newScheduler(5, 2)
	now := time.Now()
	s.applyLease(lease{host: "h", connections: 5}, now)
	s.add(newRequest("a"))
	s.add(newRequest("b"))
	s.admit(now)
	for at, want := range map[time.Time]int{now: 5, now.Add(leaseTTL): 2} {
		if got := s.demand(s.host("h"), at); got.jobs != 2 || got.connections != want {
			t.Errorf("%+v, want %d connections", got, want)
		}
	}
}

// TestIdleJobsReleaseConnections checks that a job gets the connections of an idle job.
func TestIdleJobsReleaseConnections(t *testing.T) {
	s := newScheduler(5, 6)
	s.add(newRequest("a"))
	s.add(newRequest("b"))
	s.admit(at(0))
	s.connectionsChanged("a", at(0))
	s.connectionsChanged("b", at(0))
	s.setIdle("b", true)
	if told := s.connectionsChanged("a", at(1)); told == nil || told.Connections != 6 || s.connectionsChanged("b", at(1)) != nil {
		t.Fatalf("a may open %+v beside an idle job, want 6", told)
	}
	s.setIdle("b", false)
	if told := s.connectionsChanged("a", at(2)); told == nil || told.Connections != 3 {
		t.Fatalf("a is told %+v, want 3 again", told)
	}
	s.setIdle("b", true)
	h := s.host("h")
	s.remove("b")
	s.remove("a")
	if h.hostCounts != (hostCounts{}) || len(s.hosts) != 0 {
		t.Errorf("the counts %+v and the hosts %v are left", h.hostCounts, s.hosts)
	}
}
