package systemtest

import (
	"context"
	"testing"
	"time"

	"godwit/actors"
	"godwit/actors/actorstest"
	"godwit/internal/speedtest"
	"godwit/storage/backend"
	"godwit/transfer"
	"godwit/transfer/request"
)

func whileAttached(s *request.Spec) { s.WhileAttached = true }

// follow starts a client that follows a transfer until leave is called.
func (b *Bubble) follow(sys *actors.System, id string) (leave context.CancelFunc) {
	ctx, cancel := context.WithCancel(b.Context())
	go func() {
		watch := sys.Watch([]string{id})
		defer watch.Close()
		for {
			if _, err := watch.Next(ctx); err != nil {
				return
			}
		}
	}()
	return cancel
}

// waitsForClient fails the test unless a transfer is paused because no client is watching.
func (b *Bubble) waitsForClient(sys *actors.System, id string) {
	b.Helper()
	b.waits(sys, id, transfer.PauseSystemPolicy, "no client is watching")
}

// TestWhileAttached checks that a transfer runs while a client is attached, and for 30 s after the
// last client leaves.
func TestWhileAttached(t *testing.T) {
	t.Parallel()
	InBubble(t, 160, func(b *Bubble) {
		b.Config = RareRenewals
		b.Source.Script = func(int, backend.Request) actorstest.Answer { return actorstest.Answer{Rate: PartSize} }
		sys := b.Node()
		b.Create(sys, b.Spec("a", whileAttached, OneConnection), true)
		b.Create(sys, b.Spec("late", whileAttached, func(s *request.Spec) { s.Start = time.Now().Add(10 * time.Minute) }), true)
		Settle(30 * time.Second)
		b.Want(sys, "a", transfer.PhaseRunning) // its creator may come back
		Settle(10 * time.Second)
		b.waitsForClient(sys, "a")
		if n := TransferActors(sys); n > 0 {
			b.Errorf("%d actors while nobody follows anything", n)
		}

		leave := b.follow(sys, "a")
		Settle(time.Minute)
		b.Want(sys, "a", transfer.PhaseRunning)
		leave()
		Settle(30 * time.Second)
		b.Want(sys, "a", transfer.PhaseRunning)
		Settle(10 * time.Second)
		b.waitsForClient(sys, "a")

		b.Command(sys, "a", transfer.Resume{})
		Settle(time.Second)
		b.waitsForClient(sys, "a")
		no := false
		b.Command(sys, "a", transfer.Update{WhileAttached: &no})
		b.Completed(sys, "a")

		Settle(10 * time.Minute)
		b.waitsForClient(sys, "late")
		leave = b.follow(sys, "late")
		defer leave()
		Settle(time.Minute)
		b.Want(sys, "late", transfer.PhaseCompleted)
	})
}

// TestClusterWhileAttached follows a transfer from a node that does not own it, and kills the
// owner.
func TestClusterWhileAttached(t *testing.T) {
	speedtest.Slow(t)
	t.Parallel()
	InCluster(t, 200, 3, func(c *Cluster) {
		c.Slow()
		c.Create(c.Any(0), c.Spec("a", whileAttached, OneConnection), true)
		Settle(time.Minute)
		c.waitsForClient(c.Any(0), "a")
		owner := c.Get(c.Any(0), "a").Node
		at := ""
		for name := range c.Systems {
			if name != owner {
				at = name
			}
		}
		leave := c.follow(c.Systems[at], "a")
		Settle(time.Minute)
		c.Want(c.Any(0), "a", transfer.PhaseRunning)
		c.Kill(owner, true)
		Settle(time.Minute)
		c.Want(c.Any(0), "a", transfer.PhaseRunning)
		leave()
		Settle(time.Minute)
		c.waitsForClient(c.Any(0), "a")
	})
}
