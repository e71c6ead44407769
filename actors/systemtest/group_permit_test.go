package systemtest

import (
	"fmt"
	"sync/atomic"
	"testing"
	"time"

	"godwit/internal/speedtest"
	"godwit/transfer"
	"godwit/transfer/group"
)

// TestGroupPassesConnections runs the members of a serialized group on different nodes. When the
// turn passes to the next member, the connections to their common host must pass to that member's
// node too.
func TestGroupPassesConnections(t *testing.T) {
	t.Parallel()
	InCluster(t, 2, 3, func(c *Cluster) {
		c.Slow()
		c.Group(group.Spec{Name: "q", Behavior: group.Serialized})
		ids := c.queueUp(9, OfGroup("q"))
		nodes := c.Owners(ids)
		Settle(19 * time.Second)
		for i, id := range ids {
			if got := c.Get(c.Any(i), id); got.State.Phase != transfer.PhaseCompleted {
				t.Errorf("%s is %s after 19 s, of which 18 are for the bytes; nodes: %v", id, got.State.Phase, nodes)
			}
		}
	})
}

// TestGroupCountsSoon kills a node while a serialized group runs. Another node, possibly the one
// that grants turns, learns of the death late. Once it does, no member may have to wait for the
// group's periodic recount of its members.
func TestGroupCountsSoon(t *testing.T) {
	speedtest.Slow(t)
	t.Parallel()
	for i := range 9 {
		killed := fmt.Sprintf("n%d", i/3+1)
		blind := fmt.Sprintf("n%d", i%3+1)
		if killed == blind {
			continue
		}
		t.Run(killed+" "+blind, func(t *testing.T) {
			InCluster(t, 30, 3, func(c *Cluster) {
				c.Slow()
				c.Group(group.Spec{Name: "q", Behavior: group.Serialized})
				ids := c.queueUp(4, OfGroup("q"))
				Settle(2 * time.Second)
				c.crashUnnoticed(killed, true)
				c.announceTopologyExceptTo(blind)
				Settle(time.Second)
				c.announceTopology()
				Settle(time.Second)
				if got := c.Running(ids); len(got) != 1 {
					t.Errorf("%v run", got)
				}
			})
		})
	}
}

// TestGroupPermitLost kills a node after its transfer was given its turn in a group, but before the
// node could acknowledge that. The transfer must run on its next node without waiting for the group
// to recount its members.
func TestGroupPermitLost(t *testing.T) {
	speedtest.Full(t)
	t.Parallel()
	for strike := range 7 {
		t.Run(fmt.Sprint(strike), func(t *testing.T) {
			InCluster(t, 8, 4, func(c *Cluster) {
				c.Slow()
				c.Group(group.Spec{Name: "q", Behavior: group.Serialized})
				ids := c.queueUp(12, OfGroup("q"))
				permits := 0
				struck := make(chan string, 1)
				c.Mu.Lock()
				c.arrives.Set(func(to, kind string) {
					c.Mu.Lock()
					defer c.Mu.Unlock()
					if kind != "turn" {
						return
					}
					permits++
					if permits == strike+1 {
						c.Cut.Set(func(from, _ string) bool { return from == to })
						struck <- to
					}
				})
				c.Mu.Unlock()
				to := <-struck
				Settle(100 * time.Millisecond)
				c.Mu.Lock()
				c.Cut.Set(nil)
				c.Mu.Unlock()
				c.Kill(to, true)
				if strike%2 == 1 {
					c.Start(to)
				}
				Settle(3 * time.Second)
				if got := c.Running(ids); len(got) != 1 {
					t.Errorf("%v run", got)
				}
			})
		})
	}
}

// TestGroupPauseMessages pauses a group in which every member has a turn. The group must ask each
// member about once to return its turn, and not ask again whenever another member responds. No
// member may start in place of the members that stop.
func TestGroupPauseMessages(t *testing.T) {
	speedtest.Slow(t)
	t.Parallel()
	InCluster(t, 30, 3, func(c *Cluster) {
		const members = 150
		c.Slow()
		c.Group(group.Spec{Name: "q"})
		ids := c.queueUp(members, OfGroup("q"))
		Settle(time.Second)
		var asked atomic.Int64
		c.arrives.Set(func(_, kind string) {
			if kind == "turn" {
				asked.Add(1)
				time.Sleep(10 * time.Millisecond) // the network
			}
		})
		c.Change("q", group.Change{Paused: new(true)})
		Settle(time.Second)
		n := asked.Load()
		running := c.Running(ids)
		if n > 3*members || len(running) > 0 {
			t.Errorf("%d requests to %d members, and %v run", n, members, running)
		}
		for _, id := range ids[members-30:] {
			if c.Get(c.Any(0), id).State.Attempts > 0 {
				t.Fatalf("%s was started", id)
			}
		}
	})
}

// TestGroupIgnoresLateReports delays the members' reports, so that a recount finds that a member has finished before the group
// learns that it has started. The late report must not interrupt the next member.
func TestGroupIgnoresLateReports(t *testing.T) {
	t.Parallel()
	InCluster(t, 2, 3, func(c *Cluster) {
		c.Slow()
		c.Group(group.Spec{Name: "q", Behavior: group.Serialized})
		ids := c.queueUp(12, OfGroup("q"))
		c.arrives.Set(func(_, kind string) {
			if kind == "entity" {
				Pass(3 * time.Second)
			}
		})
		Settle(time.Minute)
		for _, view := range c.GetAll(ids) {
			if s := view.State; s.Phase != transfer.PhaseCompleted || s.Updated.Sub(s.Started) > 2100*time.Millisecond {
				t.Errorf("%s is %s after running for %v, want COMPLETED after 2s", s.Spec.ID, s.Phase, s.Updated.Sub(s.Started))
			}
		}
	})
}
