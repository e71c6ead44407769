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
	inCluster(t, 2, 3, func(c *testCluster) {
		c.slow()
		c.group(group.Spec{Name: "q", Behavior: group.Serialized})
		ids := c.queueUp(9, ofGroup("q"))
		nodes := c.owners(ids)
		settle(19 * time.Second)
		for i, id := range ids {
			if got := c.get(c.any(i), id); got.State.Phase != transfer.PhaseCompleted {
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
			inCluster(t, 30, 3, func(c *testCluster) {
				c.slow()
				c.group(group.Spec{Name: "q", Behavior: group.Serialized})
				ids := c.queueUp(4, ofGroup("q"))
				settle(2 * time.Second)
				c.crashUnnoticed(killed, true)
				c.announceTopologyExceptTo(blind)
				settle(time.Second)
				c.announceTopology()
				settle(time.Second)
				if got := c.running(ids); len(got) != 1 {
					t.Errorf("%v run", got)
				}
			})
		})
	}
}

// TestGroupTurnLost kills a node after its transfer was given its turn in a group, but before the
// node could acknowledge that. The transfer must run on its next node without waiting for the group
// to recount its members.
func TestGroupTurnLost(t *testing.T) {
	speedtest.Full(t)
	t.Parallel()
	for strike := range 7 {
		t.Run(fmt.Sprint(strike), func(t *testing.T) {
			inCluster(t, 8, 4, func(c *testCluster) {
				c.slow()
				c.group(group.Spec{Name: "q", Behavior: group.Serialized})
				ids := c.queueUp(12, ofGroup("q"))
				turns := 0
				struck := make(chan string, 1)
				c.mu.Lock()
				c.arrives.set(func(to, kind string) {
					c.mu.Lock()
					defer c.mu.Unlock()
					if kind != "turn" {
						return
					}
					turns++
					if turns == strike+1 {
						c.cut.set(func(from, _ string) bool { return from == to })
						struck <- to
					}
				})
				c.mu.Unlock()
				to := <-struck
				settle(100 * time.Millisecond)
				c.mu.Lock()
				c.cut.set(nil)
				c.mu.Unlock()
				c.kill(to, true)
				if strike%2 == 1 {
					c.start(to)
				}
				settle(3 * time.Second)
				if got := c.running(ids); len(got) != 1 {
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
	inCluster(t, 30, 3, func(c *testCluster) {
		const members = 150
		c.slow()
		c.group(group.Spec{Name: "q"})
		ids := c.queueUp(members, ofGroup("q"))
		settle(time.Second)
		var asked atomic.Int64
		c.arrives.set(func(_, kind string) {
			if kind == "turn" {
				asked.Add(1)
				time.Sleep(10 * time.Millisecond) // the network
			}
		})
		c.change("q", group.Change{Paused: new(true)})
		settle(time.Second)
		n := asked.Load()
		running := c.running(ids)
		if n > 3*members || len(running) > 0 {
			t.Errorf("%d requests to %d members, and %v run", n, members, running)
		}
		for _, id := range ids[members-30:] {
			if c.get(c.any(0), id).State.Attempts > 0 {
				t.Fatalf("%s was started", id)
			}
		}
	})
}
