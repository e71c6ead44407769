package transferactor_test

import (
	"testing"
	"time"

	"godwit/actors/systemtest"
	"godwit/storage/storagetest"
	"godwit/transfer"
)

// If a stop cut off the request that publishes a file, the next node would deliver a collected file again.
func TestStopWaitsBrieflyForAPublication(t *testing.T) {
	t.Parallel()
	for delay, recorded := range map[time.Duration]bool{3 * time.Second: true, time.Minute: false} {
		systemtest.InBubble(t, 3, func(b *systemtest.Bubble) {
			publishing := make(chan struct{}, 1)
			b.Hook = func(c storagetest.Call) storagetest.Fault {
				if c.Op != storagetest.OpComplete {
					return storagetest.Fault{}
				}
				publishing <- struct{}{}
				return storagetest.Fault{Delay: delay}
			}
			sys := b.Node()
			b.Create(sys, b.Spec("a"), true)
			<-publishing
			began := time.Now()
			if err := sys.Stop(b.Context()); err != nil || time.Since(began) > 10*time.Second {
				b.Fatalf("the stop has ended after %v with %v", time.Since(began), err)
			}
			sys = b.Node()
			systemtest.Settle(time.Second)
			if phase := b.Get(sys, "a").State.Phase; (phase == transfer.PhaseCompleted) != recorded {
				b.Errorf("after a publication of %v, the transfer is %s", delay, phase)
			}
		})
	}
}
