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

// TestThousand submits a thousand transfers together. All complete, and the number of running
// transfers never exceeds the slots.
func TestThousand(t *testing.T) {
	speedtest.Full(t)
	t.Parallel()
	InBubble(t, 1, func(b *Bubble) {
		b.Source.Script = slowly
		b.Config = func(c *actors.Config) { c.Slots = 8 }
		sys := b.Node()
		ids := b.CreateMany(sys, speedtest.Size(1000, 100))
		for _, id := range ids {
			b.Completed(sys, id)
		}
		if _, most := b.Source.Active(); most > 8 {
			b.Errorf("%d ran at a time, want at most 8", most)
		}
	})
}

// TestSlotsAfterRestart kills a node with many transfers. The next node also stays within the
// number of slots.
func TestSlotsAfterRestart(t *testing.T) {
	speedtest.Slow(t)
	t.Parallel()
	InBubble(t, 2, func(b *Bubble) {
		running := 0
		b.Source.Script = func(int, backend.Request) actorstest.Answer {
			return actorstest.Answer{Delay: 50 * time.Millisecond, Rate: 4 * PartSize}
		}
		b.Config = func(c *actors.Config) { c.Slots = 3 }
		sys := b.Node()
		ids := b.CreateMany(sys, 40)
		Settle(time.Second)
		sys.Abandon()
		Settle(time.Second)
		sys = b.Node()
		for range 300 {
			Settle(30 * time.Millisecond)
			now := 0
			for _, id := range ids {
				if b.Get(sys, id).State.Phase.Status() == "RUNNING" {
					now++
				}
			}
			running = max(running, now)
		}
		if running > 3 {
			b.Errorf("%d run at a time, want at most 3", running)
		}
		for _, id := range ids {
			b.Completed(sys, id)
		}
	})
}

// TestUpdateOfAWaiting changes a transfer at every moment around the grant of its slot.
func TestUpdateOfAWaiting(t *testing.T) {
	t.Parallel()
	InBubble(t, 1, func(b *Bubble) {
		b.Source.Script = slowly
		b.Config = func(c *actors.Config) { c.Slots = 1 }
		sys := b.Node()
		ids := b.CreateMany(sys, 20)
		high := request.PriorityHigh
		for _, id := range ids {
			if b.Get(sys, id).State.Phase == transfer.PhaseQueued {
				b.Command(sys, id, transfer.Update{Priority: &high})
			}
		}
		for _, id := range ids {
			b.Completed(sys, id)
		}
		if _, most := b.Source.Active(); most > 1 {
			b.Errorf("%d ran at a time, want 1", most)
		}
	})
}

// Small files that wait for the disk release their slots, up to a limit. They keep their slots if
// the number of slots was reduced, and while they are being sent to S3. Files of several parts always keep them.
func TestSmallFilesWaitForTheDiskTogether(t *testing.T) {
	speedtest.Slow(t)
	t.Parallel()
	onePart := fileLimits()
	onePart.MaxPut = 0
	manyParts := onePart
	manyParts.Preferred = PartSize / 4
	for name, c := range map[string]struct {
		slots, want int
		limits      backend.Limits
	}{
		"files":         {32, 128, fileLimits()},
		"one part":      {32, 128, onePart},
		"many parts":    {32, 32, manyParts},
		"reduced slots": {4, 4, fileLimits()},
		"s3":            {32, 32, S3Limits()},
	} {
		t.Run(name, func(t *testing.T) {
			InBubble(t, 1, func(b *Bubble) {
				const earlier = 100 // they must give back what they had
				var puts atomic.Int64
				disk := make(chan struct{})
				b.Objects = actorstest.NewObjects(c.limits)
				b.Hook = func(call storagetest.Call) storagetest.Fault {
					if (call.Op == storagetest.OpPut || call.Op == storagetest.OpComplete) && puts.Add(1) > earlier {
						return storagetest.Fault{Until: disk}
					}
					return storagetest.Fault{}
				}
				b.Config = func(cfg *actors.Config) { cfg.Slots = c.slots }
				sys := b.Node()
				for i := range earlier {
					b.Create(sys, b.Spec(fmt.Sprint("earlier", i)), true)
				}
				Settle(time.Second)
				ids := b.CreateMany(sys, 200)
				Settle(time.Second)
				if n := int(puts.Load()) - earlier; n != c.want {
					b.Errorf("%d files wait for the disk, want %d", n, c.want)
				}
				close(disk)
				for _, id := range ids {
					b.Completed(sys, id)
				}
			})
		})
	}
}

// A watch that skips queued transfers delivers all other transfers immediately, and the end of
// every transfer.
func TestWatchSkipsQueued(t *testing.T) {
	t.Parallel()
	InBubble(t, 1, func(b *Bubble) {
		b.Source.Script = func(int, backend.Request) actorstest.Answer { return actorstest.Answer{Delay: 2 * time.Second} }
		b.Config = func(c *actors.Config) { c.Slots = 1 }
		sys := b.Node()
		for _, id := range []string{"ended", "running", "queued"} {
			b.Create(sys, b.Spec(id), true)
			Settle(time.Millisecond)
		}
		b.Create(sys, b.Spec("attached", func(s *request.Spec) { s.WhileAttached = true }), true)
		Settle(3 * time.Second)
		w := sys.Watch([]string{"attached", "ended", "queued", "running"})
		began := time.Now()
		defer w.Close()
		w.SkipQueued()
		var first, ended []string
		for view, err := w.Next(b.Context()); err == nil; view, err = w.Next(b.Context()) {
			if time.Since(began) == 0 {
				first = append(first, view.State.Spec.ID)
			}
			if view.State.Phase == transfer.PhaseCompleted {
				ended = append(ended, view.State.Spec.ID)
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
	InCluster(t, 1, 0, func(c *Cluster) {
		var puts atomic.Int64
		disk := make(chan struct{})
		c.WithReceiver()
		c.Hook = func(call storagetest.Call) storagetest.Fault {
			if call.Op == storagetest.OpPut && puts.Add(1) == 1 {
				return storagetest.Fault{Until: disk}
			}
			return storagetest.Fault{}
		}
		c.Start("n1")
		c.Completion("g")
		c.Create(c.Any(0), c.Spec("a"), true)
		Settle(time.Second)
		if _, err := c.Any(0).Command(c.Context(), "a", transfer.Update{CompletionGroup: new("g")}, ""); err != nil {
			c.Fatal(err)
		}
		Settle(time.Second)
		close(disk)
		Settle(time.Second)
		c.Want(c.Any(0), "a", transfer.PhaseCompleted)
		if n := puts.Load(); n != 1 {
			c.Errorf("published %d times", n)
		}
	})
}

// If the request stayed, and the shard then moved, a slot and the connections of the host would be granted to nobody, for ever.
func TestCanceledTransferWithdrawsItsRequest(t *testing.T) {
	t.Parallel()
	InBubble(t, 1, func(b *Bubble) {
		b.Source.Script = func(int, backend.Request) actorstest.Answer { return actorstest.Answer{Delay: 20 * time.Second} }
		b.Config = func(c *actors.Config) { c.Slots = 1 }
		sys := b.Node()
		running := b.CreateMany(sys, 1)[0]
		Settle(100 * time.Millisecond)
		waiting := b.createAt(sys, "other.test", 1, 0)[0]
		isWanted := func() bool {
			Settle(200 * time.Millisecond)
			hosts, err := sys.HostsHere(b.Context())
			return err != nil || strings.Contains(fmt.Sprint(hosts), "other.test")
		}
		b.Want(sys, waiting, transfer.PhaseQueued)
		if !isWanted() {
			b.Fatal("no job waits for the second host")
		}
		b.Command(sys, waiting, transfer.Cancel{})
		if isWanted() {
			b.Error("the canceled transfer still waits for a slot")
		}
		b.Command(sys, running, transfer.Cancel{})
	})
}
