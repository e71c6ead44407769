package submit

import (
	"testing"
	"testing/synctest"
)

func TestBacklog(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newBacklog()
		b.add(paceBacklog)
		b.add(2)
		b.awaitRoom(t.Context()) // transfers that never end do not hold back the list
		due := make(chan struct{}, 1)
		go func() {
			b.awaitRoom(t.Context())
			due <- struct{}{}
		}()
		for want := range 2 {
			b.add(-1)
			synctest.Wait()
			if len(due) != want {
				t.Errorf("%d chunks are due at a backlog of %d", len(due), b.count.Load())
			}
		}
	})
}
