package filemove

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"godwit/internal/hostgate"
	"godwit/storage/backend"
	"godwit/transfer/content"
)

// gatedServer counts the removals that pass its gate.
type gatedServer struct {
	backend.Backend
	gates   *hostgate.Gates
	removed int
}

func (s *gatedServer) request(ctx context.Context) error {
	pass, err := hostgate.Enter(s.gates.Context(ctx, hostgate.Call{Host: "files.example"}), hostgate.Request{})
	pass.Leave()
	return err
}

func (s *gatedServer) Remove(ctx context.Context, _ backend.Location) error {
	err := s.request(ctx)
	if err == nil {
		s.removed++
	}
	return err
}

// busyServer returns a server for which many requests wait, and which takes one per interval.
func busyServer(t *testing.T, interval time.Duration) *gatedServer {
	s := &gatedServer{gates: hostgate.New()}
	s.gates.SetShare("files.example", hostgate.Share{Connections: 1, RequestRate: 1 / interval.Seconds()})
	for range 100 {
		go func() { _ = s.request(t.Context()) }()
	}
	synctest.Wait()
	return s
}

func TestRemovalSoonFollowsItsCheckAtABusyGate(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		began := time.Now()
		must(t, remove(t.Context(), File{Backend: busyServer(t, time.Second)}, &content.Version{}))
		if took := time.Since(began).Round(time.Second); took != time.Second {
			t.Errorf("the removal has waited for %v, want 1s", took)
		}
	})
}

func TestMarkerIsRemovedAtABusyGate(t *testing.T) {
	for name, test := range map[string]struct {
		interval, canceledAfter time.Duration
		removed                 int
	}{
		"slow":              {interval: time.Minute, canceledAfter: time.Hour, removed: 1},
		"canceled":          {interval: time.Second, removed: 1},
		"slow and canceled": {interval: time.Minute, canceledAfter: time.Second},
	} {
		synctest.Test(t, func(t *testing.T) {
			server := busyServer(t, test.interval)
			ctx, cancel := context.WithTimeout(t.Context(), test.canceledAfter)
			defer cancel()
			removeMarker(ctx, File{Backend: server})
			if server.removed != test.removed {
				t.Errorf("%s: %d markers were removed, want %d", name, server.removed, test.removed)
			}
		})
	}
}
