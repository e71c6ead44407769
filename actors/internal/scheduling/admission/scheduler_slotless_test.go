package admission

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"godwit/internal/hostgate"
	"godwit/storage/backend"
)

// runRound starts jobs, has them report a size after a delay, and returns their IDs.
func runRound(s *scheduler, size int64, took time.Duration) []string {
	s.admit(time.Now())
	time.Sleep(took)
	ids := slices.Sorted(maps.Keys(s.running))
	for _, id := range ids {
		s.setProgress(&Progress{ID: id, Size: size})
	}
	s.checker.Step(s.recount)
	return ids
}

// elasticScheduler returns a scheduler with the default settings and queued jobs for the given number of hosts.
func elasticScheduler(hosts, jobs int) *scheduler {
	s := newScheduler(32, 32)
	s.elastic = true
	s.nodeConnections = 1024
	for i := range jobs {
		s.add(newRequest(fmt.Sprint(i), func(r *Request) { r.Host = fmt.Sprint("h", i%hosts) }))
	}
	return s
}

func TestSmallFilesFromHighLatencyHostsRunWithoutSlots(t *testing.T) {
	const trip = 100 * time.Millisecond
	for name, tc := range map[string]struct {
		hosts int
		size  int64
		took  time.Duration
		setup func(*scheduler)
		want  int
	}{
		"small files":    {100, 4096, trip, nil, 32 + maxSlotless},
		"unknown sizes":  {100, -1, trip, nil, 32 + maxSlotless},
		"large files":    {100, 1 << 20, trip, nil, 32},
		"near":           {100, 4096, time.Millisecond, nil, 32},
		"slow link":      {100, 4096, time.Minute, nil, 32},
		"one server":     {1, 4096, trip, nil, 32},
		"like a bucket":  {1, 4096, trip, func(s *scheduler) { s.hostConnections = 256 }, 256},
		"fixed slots":    {100, 4096, trip, func(s *scheduler) { s.elastic = false }, 32},
		"few open files": {100, 4096, trip, func(s *scheduler) { s.nodeConnections = 128 }, 128},
	} {
		synctest.Test(t, func(t *testing.T) {
			s := elasticScheduler(tc.hosts, 2000)
			if tc.setup != nil {
				tc.setup(s)
			}
			for range 5 {
				for _, id := range runRound(s, tc.size, tc.took) {
					s.remove(id)
				}
			}
			large := runRound(s, 1<<30, tc.took)
			if len(large) != tc.want {
				t.Errorf("%s: %d jobs run, want %d", name, len(large), tc.want)
			}
			for _, id := range large {
				s.setProgress(&Progress{ID: id, Size: 1 << 30, Resumable: true, Left: time.Hour})
			}
			for _, g := range s.excessLargeJobs(time.Now()) {
				s.remove(g.ID)
			}
			if got := len(runRound(s, 1<<30, tc.took)); got != s.slots {
				t.Errorf("%s: after large files %d jobs run, want %d", name, got, s.slots)
			}
			for _, h := range s.hosts {
				if len(h.ceilings) > 0 {
					t.Errorf("%s: after large files the host %s has the ceilings %v, want none", name, h.name, h.ceilings)
				}
			}
		})
	}
}

func TestSlowHostDoesNotStarveOtherHosts(t *testing.T) {
	for _, elastic := range []bool{true, false} {
		synctest.Test(t, func(t *testing.T) {
			s := elasticScheduler(1, 300)
			s.elastic = elastic
			for _, id := range runRound(s, 1<<30, time.Second) {
				s.setProgress(&Progress{ID: id, Size: 1 << 30, Resumable: !elastic, Left: time.Hour})
			}
			addMany(s, 10, "", "fast", "", at(1))
			for range 10 {
				s.admit(time.Now())
				time.Sleep(hostStarvedAfter)
				for _, g := range s.preemptForHost(time.Now()) {
					s.remove(g.ID)
				}
			}
			if s.host("fast").running != 1 || s.host("h0").running < 31 {
				t.Errorf("elastic %v: %d jobs of the fast host run and %d others, want 1 and at least 31", elastic, s.host("fast").running, s.host("h0").running)
			}
		})
	}
}

func TestUnresponsiveHostsDoNotBlockHealthyHost(t *testing.T) {
	s := elasticScheduler(200, 4000)
	for second := range 120 {
		s.releaseWaitingSlots(at(second))
		s.admit(at(second))
	}
	addMany(s, 10, "", "sound", "", at(1))
	wantAdmitted(t, s, at(120), map[string]int{"/sound": maxPending})
}

func TestUnusedBatchConnectionsAreRedistributed(t *testing.T) {
	s := newScheduler(8, 32)
	for id, most := range map[string]int{"slow": 2, "short": 12, "download": 0} {
		s.add(newRequest(id, func(r *Request) { r.MaxConnections = most }))
	}
	s.admit(at(0))
	for id, want := range map[string]int{"slow": 2, "short": 12, "download": 18} {
		if got := s.connectionsChanged(id, at(0)).Connections; got != want {
			t.Errorf("%s may open %d connections, want %d", id, got, want)
		}
	}
}

func TestConnectionsCountAgainstTheMemoryBudget(t *testing.T) {
	const buffers = 16
	synctest.Test(t, func(t *testing.T) {
		limiters := hostgate.New()
		pool := backend.NewBufferPool(buffers * connectionMemory)
		ChargeConnections(limiters, pool)
		expectBuffers := func(size, want int) {
			t.Helper()
			ctx, cancel := context.WithTimeout(t.Context(), time.Second)
			defer cancel()
			got := 0
			for buffer, err := pool.Get(ctx, size); err == nil; buffer, err = pool.Get(ctx, size) {
				defer pool.Put(buffer)
				got++
			}
			if got != want {
				t.Errorf("got %d buffers of %d bytes beside %d connections, want %d", got, size, limiters.InUse(), want)
			}
		}
		var last *hostgate.Pass
		for range 3 {
			last, _ = hostgate.Enter(limiters.Context(t.Context(), hostgate.Call{Host: "s3://lake"}), hostgate.Request{})
		}
		expectBuffers(connectionMemory, buffers-3)
		expectBuffers(buffers*connectionMemory, 1)
		last.Leave()
		expectBuffers(connectionMemory, buffers-2)
	})
}
