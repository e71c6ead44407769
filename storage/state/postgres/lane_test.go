package postgres

import (
	"context"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/jackc/pgx/v5/pgconn"
)

// countingServer refuses connections above a limit.
type countingServer struct {
	allowed, used, logins atomic.Int64
	hidesSessions         bool
}

func serverFor(connections int64) *countingServer {
	s := &countingServer{}
	s.allowed.Store(connections)
	return s
}

func (s *countingServer) lane(t *testing.T) *lane[int] {
	l, err := newLane(connector[int]{
		connect: func(context.Context, bool) (int, error) {
			time.Sleep(5 * time.Millisecond)
			s.logins.Add(1)
			if s.used.Add(1) > s.allowed.Load() {
				s.used.Add(-1)
				return 0, &pgconn.PgError{Code: codeTooManyConnections}
			}
			return 0, nil
		},
		disconnect: func(int) { s.used.Add(-1) },
		crowded: func(context.Context, int) (bool, error) {
			return !s.hidesSessions && limit{allowed: int(s.allowed.Load()), used: int(s.used.Load())}.crowded(), nil
		},
	}, defaultConnections)
	check(t, err)
	t.Cleanup(l.close)
	return l
}

func (s *countingServer) expectAfter(t *testing.T, d time.Duration, want int64) {
	t.Helper()
	synctest.Sleep(d)
	if got := s.used.Load(); got != want {
		t.Errorf("%d connections, want %d", got, want)
	}
}

func use(t *testing.T, l *lane[int], d time.Duration) {
	conn, err := l.acquire(t.Context())
	if err != nil {
		t.Error(err)
		return
	}
	time.Sleep(d)
	conn.Release()
}

// keepBusy sends more requests than a lane can run at a time. All must succeed.
func keepBusy(t *testing.T, l *lane[int]) (stop func()) {
	var stopped atomic.Bool
	var callers sync.WaitGroup
	for range 2 * defaultConnections {
		callers.Go(func() {
			for !stopped.Load() && !t.Failed() {
				use(t, l, 100*time.Millisecond)
			}
		})
	}
	return func() {
		stopped.Store(true)
		callers.Wait()
	}
}

func TestLaneFollowsItsLoad(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		server := serverFor(97)
		l := server.lane(t)
		stop := keepBusy(t, l)
		server.expectAfter(t, 100*time.Millisecond, defaultConnections)
		server.expectAfter(t, 3*shrinkInterval, defaultConnections)
		stop()
		server.expectAfter(t, 2*shrinkInterval, 1)
		for range 3 {
			go use(t, l, time.Millisecond)
		}
		server.expectAfter(t, time.Second, 1)
		if got := server.logins.Load(); got != defaultConnections {
			t.Errorf("%d logins, want %d", got, defaultConnections)
		}
	})
}

func TestBusyLanesMakeRoom(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		server := serverFor(8)
		for range 6 {
			defer keepBusy(t, server.lane(t))()
			server.expectAfter(t, 2*shrinkInterval+time.Second/3, 6)
		}
	})
}

func TestFullServerFailsOnlyLanesWithoutAConnection(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		server := serverFor(5)
		server.hidesSessions = true
		l := server.lane(t)
		stop := keepBusy(t, l)
		server.expectAfter(t, time.Second, 5)
		stop()

		server.allowed.Store(2)
		l.conns.Reset()
		defer keepBusy(t, l)()
		server.expectAfter(t, time.Second, 2)
		if _, err := server.lane(t).acquire(t.Context()); !isFull(err) {
			t.Errorf("got %v, want a refusal", err)
		}
	})
}
