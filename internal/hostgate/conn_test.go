package hostgate

import (
	"testing"
	"testing/synctest"
	"time"

	"godwit/transfer/hostlimit"
)

type socket struct{ closed bool }

func (s *socket) Close() error {
	s.closed = true
	return nil
}

func TestConnectionBeyondTheShareIsClosedOnceItIsIdle(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		gates := withShare(oneConnection)
		pass := enterAfter(gates.Context(t.Context(), read), t, 0)
		var s socket
		pass.NewConn().Opened(&s)
		gates.SetShare(host, Share{Stated: true})
		during := s.closed
		pass.Leave()
		if during || !s.closed {
			t.Errorf("closed during the request: %v, and after it: %v; want only the latter", during, s.closed)
		}
	})
}

func TestDialWaitsForItsOwnPoolAndReplacesAnother(t *testing.T) {
	for pool, replaces := range map[string]bool{"same": false, "other": true} {
		synctest.Test(t, func(t *testing.T) {
			ctx := WithLimits(New().Context(t.Context(), read), "work", hostlimit.Limits{Connections: 1})
			first := enterAfter(ctx, t, 0)
			abandoned, _ := first.AwaitConn(ctx, "same")
			first.Leave()
			var s socket
			time.AfterFunc(time.Second, func() { abandoned.Opened(&s) })
			second := enterAfter(ctx, t, 0)
			defer time.AfterFunc(never, second.Leave).Stop()
			if _, err := second.AwaitConn(ctx, pool); (err == nil) != replaces || s.closed != replaces {
				t.Errorf("a dial of the %s pool got %v, and closed the first connection: %v, want %v", pool, err, s.closed, replaces)
			}
		})
	}
}

func TestParkedRequestPassesItsPlaceOn(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx := withShare(oneConnection).Context(t.Context(), read)
		parked := enterAfter(ctx, t, 0)
		parked.Park()
		time.AfterFunc(time.Second, func() {
			next, _ := Enter(ctx, Request{Continues: parked})
			time.AfterFunc(time.Second, next.Leave)
		})
		enterAfter(ctx, t, 2*time.Second)
	})
}
