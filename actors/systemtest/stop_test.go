package systemtest

import (
	"testing"
	"time"

	"godwit/storage/storagetest"
	"godwit/transfer"
)

// If a stop cut off the request that publishes a file, the next node would deliver a collected file again.
func TestStopWaitsBrieflyForAPublication(t *testing.T) {
	t.Parallel()
	for delay, recorded := range map[time.Duration]bool{3 * time.Second: true, time.Minute: false} {
		inBubble(t, 3, func(b *bubble) {
			publishing := make(chan struct{}, 1)
			b.hook = func(c storagetest.Call) storagetest.Fault {
				if c.Op != storagetest.OpComplete {
					return storagetest.Fault{}
				}
				publishing <- struct{}{}
				return storagetest.Fault{Delay: delay}
			}
			sys := b.node()
			b.create(sys, b.spec("a"), true)
			<-publishing
			began := time.Now()
			if err := sys.Stop(b.Context()); err != nil || time.Since(began) > 10*time.Second {
				b.Fatalf("the stop has ended after %v with %v", time.Since(began), err)
			}
			sys = b.node()
			settle(time.Second)
			if phase := b.get(sys, "a").State.Phase; (phase == transfer.PhaseCompleted) != recorded {
				b.Errorf("after a publication of %v, the transfer is %s", delay, phase)
			}
		})
	}
}
