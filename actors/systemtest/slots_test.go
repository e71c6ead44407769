package systemtest

import (
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"godwit/actors"
	"godwit/actors/actorstest"
	"godwit/internal/speedtest"
	"godwit/storage/backend"
	"godwit/storage/storagetest"
	"godwit/transfer"
	"godwit/transfer/request"
)

// slowly delays every response, so that transfers overlap.
func slowly(int, backend.Request) actorstest.Answer {
	return actorstest.Answer{Delay: 50 * time.Millisecond}
}

func (b *bubble) createMany(sys *actors.System, n int) []string {
	b.Helper()
	ids := make([]string, n)
	for i := range ids {
		ids[i] = fmt.Sprintf("t%04d", i)
		b.create(sys, b.spec(ids[i], func(s *request.Spec) { s.Connections = 1 }), true)
	}
	return ids
}

// TestThousand submits a thousand transfers together. All complete, and the number of running
// transfers never exceeds the slots.
func TestThousand(t *testing.T) {
	speedtest.Full(t)
	t.Parallel()
	inBubble(t, 1, func(b *bubble) {
		b.source.Script = slowly
		b.config = func(c *actors.Config) { c.Slots = 8 }
		sys := b.node()
		ids := b.createMany(sys, speedtest.Size(1000, 100))
		for _, id := range ids {
			b.completed(sys, id)
		}
		if _, most := b.source.Active(); most > 8 {
			b.Errorf("%d ran at a time, want at most 8", most)
		}
	})
}

// TestSlotsAfterRestart kills a node with many transfers. The next node also stays within the
// number of slots.
func TestSlotsAfterRestart(t *testing.T) {
	speedtest.Slow(t)
	t.Parallel()
	inBubble(t, 2, func(b *bubble) {
		running := 0
		b.source.Script = func(int, backend.Request) actorstest.Answer {
			return actorstest.Answer{Delay: 50 * time.Millisecond, Rate: 4 * partSize}
		}
		b.config = func(c *actors.Config) { c.Slots = 3 }
		sys := b.node()
		ids := b.createMany(sys, 40)
		settle(time.Second)
		sys.Abandon()
		settle(time.Second)
		sys = b.node()
		for range 300 {
			settle(30 * time.Millisecond)
			now := 0
			for _, id := range ids {
				if b.get(sys, id).State.Phase.Status() == "RUNNING" {
					now++
				}
			}
			running = max(running, now)
		}
		if running > 3 {
			b.Errorf("%d run at a time, want at most 3", running)
		}
		for _, id := range ids {
			b.completed(sys, id)
		}
	})
}

// TestUpdateOfAWaiting changes a transfer at every moment around the grant of its slot.
func TestUpdateOfAWaiting(t *testing.T) {
	t.Parallel()
	inBubble(t, 1, func(b *bubble) {
		b.source.Script = slowly
		b.config = func(c *actors.Config) { c.Slots = 1 }
		sys := b.node()
		ids := b.createMany(sys, 20)
		high := request.PriorityHigh
		for _, id := range ids {
			if b.get(sys, id).State.Phase == transfer.PhaseQueued {
				b.command(sys, id, transfer.Update{Priority: &high})
			}
		}
		for _, id := range ids {
			b.completed(sys, id)
		}
		if _, most := b.source.Active(); most > 1 {
			b.Errorf("%d ran at a time, want 1", most)
		}
	})
}

// Small files that wait for the disk release their slots, up to a limit. They keep their slots if
// the number of slots was reduced, and while they are being sent to S3.
func TestSmallFilesWaitForTheDiskTogether(t *testing.T) {
	speedtest.Slow(t)
	t.Parallel()
	for name, c := range map[string]struct {
		slots, want int
		limits      backend.Limits
	}{
		"files":         {32, 128, fileLimits()},
		"reduced slots": {4, 4, fileLimits()},
		"s3":            {32, 32, s3Limits()},
	} {
		t.Run(name, func(t *testing.T) {
			inBubble(t, 1, func(b *bubble) {
				const earlier = 100 // they must give back what they had
				var puts atomic.Int64
				disk := make(chan struct{})
				b.objects = actorstest.NewObjects(c.limits)
				b.hook = func(call storagetest.Call) storagetest.Fault {
					if call.Op == storagetest.OpPut && puts.Add(1) > earlier {
						return storagetest.Fault{Until: disk}
					}
					return storagetest.Fault{}
				}
				b.config = func(cfg *actors.Config) { cfg.Slots = c.slots }
				sys := b.node()
				for i := range earlier {
					b.create(sys, b.spec(fmt.Sprint("earlier", i)), true)
				}
				settle(time.Second)
				ids := b.createMany(sys, 200)
				settle(time.Second)
				if n := int(puts.Load()) - earlier; n != c.want {
					b.Errorf("%d files wait for the disk, want %d", n, c.want)
				}
				close(disk)
				for _, id := range ids {
					b.completed(sys, id)
				}
			})
		})
	}
}

// A watch that skips queued transfers delivers all other transfers immediately, and the end of
// every transfer.
func TestWatchSkipsQueued(t *testing.T) {
	t.Parallel()
	inBubble(t, 1, func(b *bubble) {
		b.source.Script = func(int, backend.Request) actorstest.Answer { return actorstest.Answer{Delay: 2 * time.Second} }
		b.config = func(c *actors.Config) { c.Slots = 1 }
		sys := b.node()
		for _, id := range []string{"ended", "running", "queued"} {
			b.create(sys, b.spec(id), true)
			settle(time.Millisecond)
		}
		b.create(sys, b.spec("attached", func(s *request.Spec) { s.WhileAttached = true }), true)
		settle(3 * time.Second)
		w := sys.Watch([]string{"attached", "ended", "queued", "running"})
		began := time.Now()
		defer w.Close()
		w.SkipQueued()
		var first, ended []string
		for snap, err := w.Next(b.Context()); err == nil; snap, err = w.Next(b.Context()) {
			if time.Since(began) == 0 {
				first = append(first, snap.State.Spec.ID)
			}
			if snap.State.Phase == transfer.PhaseCompleted {
				ended = append(ended, snap.State.Spec.ID)
			}
		}
		if !slices.Equal(first, []string{"attached", "ended", "running"}) || !slices.Equal(ended, []string{"ended", "running", "queued", "attached"}) {
			b.Errorf("at once: %v; ended: %v", first, ended)
		}
	})
}

// A small file that is waiting to be flushed to disk has released its slot. If the transfer then
// joins a completion group, its shard requests a slot again. The file must not be published a
// second time.
func TestSmallFileIsGrantedASlotWhileItIsSynced(t *testing.T) {
	t.Parallel()
	inCluster(t, 1, 0, func(c *testCluster) {
		var puts atomic.Int64
		disk := make(chan struct{})
		c.withReceiver()
		c.hook = func(call storagetest.Call) storagetest.Fault {
			if call.Op == storagetest.OpPut && puts.Add(1) == 1 {
				return storagetest.Fault{Until: disk}
			}
			return storagetest.Fault{}
		}
		c.start("n1")
		c.completion("g")
		c.create(c.any(0), c.spec("a"), true)
		settle(time.Second)
		if _, err := c.any(0).Command(c.Context(), "a", transfer.Update{CompletionGroup: new("g")}, ""); err != nil {
			c.Fatal(err)
		}
		settle(time.Second)
		close(disk)
		settle(time.Second)
		c.want(c.any(0), "a", transfer.PhaseCompleted)
		if n := puts.Load(); n != 1 {
			c.Errorf("published %d times", n)
		}
	})
}

// If the request stayed, and the shard then moved, a slot and the connections of the host would be granted to nobody, for ever.
func TestCanceledTransferWithdrawsItsRequest(t *testing.T) {
	t.Parallel()
	inBubble(t, 1, func(b *bubble) {
		b.source.Script = func(int, backend.Request) actorstest.Answer { return actorstest.Answer{Delay: 20 * time.Second} }
		b.config = func(c *actors.Config) { c.Slots = 1 }
		sys := b.node()
		running := b.createMany(sys, 1)[0]
		settle(100 * time.Millisecond)
		waiting := b.createAt(sys, "other.test", 1, 0)[0]
		isWanted := func() bool {
			settle(200 * time.Millisecond)
			hosts, err := sys.HostsHere(b.Context())
			return err != nil || strings.Contains(fmt.Sprint(hosts), "other.test")
		}
		b.want(sys, waiting, transfer.PhaseQueued)
		if !isWanted() {
			b.Fatal("no job waits for the second host")
		}
		b.command(sys, waiting, transfer.Cancel{})
		if isWanted() {
			b.Error("the canceled transfer still waits for a slot")
		}
		b.command(sys, running, transfer.Cancel{})
	})
}
