package network

import (
	"testing"
	"testing/synctest"
	"time"
)

type closerFunc func()

func (f closerFunc) Close() error {
	f()
	return nil
}

func TestConnectionWithARequestIsNotClosed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var all turns
		join := func() *dialState {
			p := all.join(t.Context(), "server")
			t.Cleanup(p.leave)
			return p
		}
		idle := []*dialState{join(), join()}
		closed := make(chan int, len(idle))
		for i, p := range idle {
			// Both connections get a request while the first is being closed.
			p.connected(closerFunc(func() {
				if p.requested() || !idle[1-i].requested() {
					t.Error("only the other connection must accept its request")
				}
				p.leave()
				closed <- i
			}))
		}
		join() // waits for its turn
		time.Sleep(2 * turnTimeout)
		if len(closed) != 1 {
			t.Errorf("%d connections were closed, want 1", len(closed))
		}
	})
}
