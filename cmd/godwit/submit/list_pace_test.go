package submit

import (
	"context"
	"testing"
	"testing/synctest"
)

func TestBacklog(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newBacklog()
		b.add(paceBacklog)
		b.add(2)
		if !b.awaitRoom(t.Context()) {
			t.Error("transfers that never end hold back the list")
		}
		due := make(chan bool, 1)
		go func() { due <- b.awaitRoom(t.Context()) }()
		for want := range 2 {
			b.add(-1)
			synctest.Wait()
			if len(due) != want {
				t.Errorf("%d chunks are due at a backlog of %d", len(due), b.count.Load())
			}
		}
		interrupted, cancel := context.WithCancel(t.Context())
		cancel()
		if b.awaitRoom(interrupted) {
			t.Error("an interrupted list continues")
		}
	})
}
