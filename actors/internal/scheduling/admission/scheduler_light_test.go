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

// runRound starts jobs and lets them report a size after a time. It returns their ids.
func runRound(s *scheduler, size int64, took time.Duration) []string {
	s.admit(time.Now())
	time.Sleep(took)
	ids := slices.Sorted(maps.Keys(s.running))
	for _, id := range ids {
		s.setProgress(&Progress{ID: id, Size: size})
	}
	return ids
}

func TestSmallFilesOfADistantBucketShareSlots(t *testing.T) {
	const trip = 100 * time.Millisecond
	for name, tc := range map[string]struct {
		host  string
		slots int
		size  int64
		took  time.Duration
		want  int
	}{
		"small files": {"s3://lake", 32, 4096, trip, 256},
		"large files": {"s3://lake", 32, 1 << 20, trip, 32},
		"near":        {"s3://lake", 32, 4096, time.Millisecond, 32},
		"slow link":   {"s3://lake", 32, 4096, time.Minute, 32},
		"few slots":   {"s3://lake", 4, 4096, trip, 4},
		"web server":  {"example.org", 32, 4096, trip, 32},
	} {
		synctest.Test(t, func(t *testing.T) {
			s := newScheduler(tc.slots, 1000)
			for i := range 1000 {
				s.add(newRequest(fmt.Sprint(i), func(r *Request) { r.Host = tc.host }))
			}
			for range 4 {
				for _, id := range runRound(s, tc.size, tc.took) {
					s.remove(id)
				}
			}
			large := runRound(s, 1<<30, tc.took)
			if len(large) != tc.want {
				t.Errorf("%s: %d jobs run, want %d", name, len(large), tc.want)
			}
			for _, id := range large[1:] {
				s.remove(id)
			}
			if got := len(runRound(s, 1<<30, tc.took)); got != tc.slots || len(s.ceilings) > 0 {
				t.Errorf("%s: after large files %d jobs run with the ceilings %v, want %d without any", name, got, s.ceilings, tc.slots)
			}
		})
	}
}

func TestConnectionsThatABatchCannotUseGoToOthers(t *testing.T) {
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
		gates := hostgate.New()
		pool := backend.NewBufferPool(buffers * connectionMemory)
		ChargeConnections(gates, pool)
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
				t.Errorf("got %d buffers of %d bytes beside %d connections, want %d", got, size, gates.InUse(), want)
			}
		}
		var last *hostgate.Pass
		for range 3 {
			last, _ = hostgate.Enter(gates.Context(t.Context(), hostgate.Call{Host: "s3://lake"}), hostgate.Request{})
		}
		expectBuffers(connectionMemory, buffers-3)
		expectBuffers(buffers*connectionMemory, 1)
		last.Leave()
		expectBuffers(connectionMemory, buffers-2)
	})
}
