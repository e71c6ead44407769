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
func (b *bubble) follow(sys *actors.System, id string) (leave context.CancelFunc) {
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
func (b *bubble) waitsForClient(sys *actors.System, id string) {
	b.Helper()
	b.waits(sys, id, transfer.PauseSystemPolicy, "no client is watching")
}

// TestWhileAttached checks that a transfer runs while a client is attached, and for 30 s after the
// last client leaves.
func TestWhileAttached(t *testing.T) {
	t.Parallel()
	inBubble(t, 160, func(b *bubble) {
		b.config = rareRenewals
		b.source.Script = func(int, backend.Request) actorstest.Answer { return actorstest.Answer{Rate: partSize} }
		sys := b.node()
		b.create(sys, b.spec("a", whileAttached, oneConnection), true)
		b.create(sys, b.spec("late", whileAttached, func(s *request.Spec) { s.Start = time.Now().Add(10 * time.Minute) }), true)
		settle(30 * time.Second)
		b.want(sys, "a", transfer.PhaseRunning) // its creator may come back
		settle(10 * time.Second)
		b.waitsForClient(sys, "a")
		if n := transferActors(sys); n > 0 {
			b.Errorf("%d actors while nobody follows anything", n)
		}

		leave := b.follow(sys, "a")
		settle(time.Minute)
		b.want(sys, "a", transfer.PhaseRunning)
		leave()
		settle(30 * time.Second)
		b.want(sys, "a", transfer.PhaseRunning)
		settle(10 * time.Second)
		b.waitsForClient(sys, "a")

		b.command(sys, "a", transfer.Resume{})
		settle(time.Second)
		b.waitsForClient(sys, "a")
		no := false
		b.command(sys, "a", transfer.Update{WhileAttached: &no})
		b.completed(sys, "a")

		settle(10 * time.Minute)
		b.waitsForClient(sys, "late")
		leave = b.follow(sys, "late")
		defer leave()
		settle(time.Minute)
		b.want(sys, "late", transfer.PhaseCompleted)
	})
}

// TestClusterWhileAttached follows a transfer from a node that does not own it, and kills the
// owner.
func TestClusterWhileAttached(t *testing.T) {
	speedtest.Slow(t)
	t.Parallel()
	inCluster(t, 200, 3, func(c *testCluster) {
		c.slow()
		c.create(c.any(0), c.spec("a", whileAttached, oneConnection), true)
		settle(time.Minute)
		c.waitsForClient(c.any(0), "a")
		owner := c.get(c.any(0), "a").Node
		at := ""
		for name := range c.systems {
			if name != owner {
				at = name
			}
		}
		leave := c.follow(c.systems[at], "a")
		settle(time.Minute)
		c.want(c.any(0), "a", transfer.PhaseRunning)
		c.kill(owner, true)
		settle(time.Minute)
		c.want(c.any(0), "a", transfer.PhaseRunning)
		leave()
		settle(time.Minute)
		c.waitsForClient(c.any(0), "a")
	})
}
