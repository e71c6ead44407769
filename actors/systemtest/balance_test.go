package systemtest

import (
	"fmt"
	"maps"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"godwit/actors"
	"godwit/actors/actorstest"
	"godwit/actors/internal/sharding/ownership"
	"godwit/actors/record"
	"godwit/cluster/placement"
	"godwit/internal/faulttest"
	"godwit/internal/speedtest"
	"godwit/storage/backend"
	"godwit/storage/storagetest"
	"godwit/transfer"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

// balanced is a cluster of three nodes that report their loads, with a store that is 50 ms away.
type balanced struct {
	*Cluster
	loadsMu     sync.Mutex
	loads       map[string]placement.Load
	ownerWrites atomic.Int64
	ids         int
	// cutOff makes the store unreachable for n3; constrained gives n3 a resource shortage.
	cutOff, constrained atomic.Bool
}

// gossip is the gossip of one node.
type gossip struct {
	cluster *balanced
	node    string
}

func (g gossip) SetLoad(l placement.Load) {
	g.cluster.loadsMu.Lock()
	defer g.cluster.loadsMu.Unlock()
	g.cluster.loads[g.node] = l
}

func (g gossip) Loads() map[string]placement.Load {
	g.cluster.loadsMu.Lock()
	defer g.cluster.loadsMu.Unlock()
	return maps.Clone(g.cluster.loads)
}

// inBalanced runs a test whose downloads take a minute, or 4 s with "quick" in their ids. Those with
// "once" cannot resume. The argument old names a node that does not report its load.
func inBalanced(t *testing.T, slots int, old string, test func(c *balanced)) {
	t.Helper()
	inBalancedWith(t, fileLimits(), slots, old, test)
}

// inBalancedWith is like inBalanced, for a destination with the given limits.
func inBalancedWith(t *testing.T, limits backend.Limits, slots int, old string, test func(c *balanced)) {
	t.Helper()
	InCluster(t, 8, 0, func(tc *Cluster) {
		tc.Objects = actorstest.NewObjects(limits)
		c := &balanced{Cluster: tc, loads: map[string]placement.Load{}}
		c.Source.Script = func(_ int, req backend.Request) actorstest.Answer {
			if strings.Contains(req.URL, "quick") {
				return actorstest.Answer{Rate: 2 * PartSize}
			}
			return actorstest.Answer{Rate: 8 * PartSize / 60, NoRanges: strings.Contains(req.URL, "once")}
		}
		c.Hook = func(call storagetest.Call) storagetest.Fault {
			if call.Name == ownership.Key && call.Op == storagetest.OpSwap {
				c.ownerWrites.Add(1)
			}
			return storagetest.Fault{Delay: 50 * time.Millisecond}
		}
		for _, name := range []string{"n1", "n2", "n3"} {
			c.Config = func(cfg *actors.Config) {
				if name == "n3" {
					cfg.Constrained = c.constrained.Load
					cfg.Records = storagetest.NewFaults(t, faulttest.Optional(t, func(storagetest.Call) storagetest.Fault {
						if c.cutOff.Load() {
							return storagetest.Refused()
						}
						return storagetest.Fault{}
					})).Records(cfg.Records)
				}
				cfg.Slots = slots
				if name != old {
					cfg.Gossip = gossip{c, name}
				}
			}
			c.Start(name)
		}
		Settle(5 * time.Second)
		c.ownerWrites.Store(0)
		test(c)
	})
}

// createOn creates downloads whose shards the hash places on a node.
func (c *balanced) createOn(node, prefix string, n int, priority request.Priority) (ids []string) {
	c.Helper()
	return c.createFrom("origin.example", node, prefix, n, priority)
}

// createFrom is like createOn, for downloads from the given host.
func (c *balanced) createFrom(host, node, prefix string, n int, priority request.Priority) (ids []string) {
	c.Helper()
	home := placement.Table([]placement.Member{{Name: "n1"}, {Name: "n2"}, {Name: "n3"}}, record.Shards)
	for len(ids) < n {
		c.ids++
		if id := fmt.Sprint(prefix, c.ids); home[record.ShardOf(id)] == node {
			c.Create(c.Any(0), c.Spec(id, OneConnection, func(s *request.Spec) {
				s.Source = place.EndAt("https://" + host + "/" + id)
				s.Priority = priority
			}), true)
			ids = append(ids, id)
		}
	}
	return ids
}

func (c *balanced) wantRunning(ids []string, want map[string]int) {
	c.Helper()
	got := map[string]int{}
	for _, view := range c.GetAll(ids) {
		if view.State.Phase == transfer.PhaseRunning {
			got[view.Node]++
		}
	}
	if !maps.Equal(got, want) {
		c.Fatalf("running: %v, want %v", got, want)
	}
}

var twoOnEach = map[string]int{"n1": 2, "n2": 2, "n3": 2}

func TestWaitingTransfersMoveAndShardsReturn(t *testing.T) {
	speedtest.Slow(t)
	t.Parallel()
	inBalanced(t, 2, "", func(c *balanced) {
		ids := c.createOn("n1", "once", 6, request.PriorityDefault)
		Settle(3 * time.Second)
		c.wantRunning(ids, twoOnEach)
		writes := c.ownerWrites.Load()
		Settle(50 * time.Second)
		if n := c.ownerWrites.Load() - writes; n > 0 {
			c.Errorf("the owners were written %d times while the shards had work", n)
		}
		for _, id := range ids {
			c.Completed(c.Any(0), id)
		}
		if n := len(c.Source.Requests()); n != len(ids) {
			c.Errorf("%d requests for %d downloads", n, len(ids))
		}
		Settle(40 * time.Second)
		writes = c.ownerWrites.Load()
		Settle(time.Minute)
		if n := c.ownerWrites.Load() - writes; n > 0 {
			c.Errorf("the idle cluster wrote the owners %d times", n)
		}
		for _, id := range ids {
			c.Command(c.Any(0), id, transfer.Purge{})
			c.Create(c.Any(0), c.Spec(id, func(s *request.Spec) { s.Destination.Place = place.Of(s.Destination.URL() + "-again") }), false)
		}
		if owners := c.Owners(ids); owners["n1"] != len(ids) {
			c.Errorf("the shards are on %v, want all on n1 again", owners)
		}
	})
}

func TestRunningTransfersMoveOnlyIfTheyResume(t *testing.T) {
	speedtest.Slow(t)
	t.Parallel()
	inBalanced(t, 32, "", func(c *balanced) {
		once := c.createOn("n1", "once", 2, request.PriorityDefault)
		ids := append(c.createOn("n1", "t", 4, request.PriorityDefault), once...)
		Settle(5 * time.Second)
		// The helpers race for the downloads, and one may get three. Each download has the same rate wherever it runs,
		// so that node is no straggler, and passes none on.
		onN2 := min(max(c.Owners(ids)["n2"], 1), 3)
		c.wantRunning(ids, map[string]int{"n1": 2, "n2": onN2, "n3": 4 - onN2})
		c.wantRunning(once, map[string]int{"n1": 2})
		for _, id := range ids {
			if s := c.Completed(c.Any(0), id).State; s.Restarts > 0 {
				c.Errorf("%s started again", id)
			}
		}
		if got, want := c.Source.Served(), int64(len(ids))*8*PartSize; got != want {
			c.Errorf("%d bytes were fetched, want %d", got, want)
		}
	})
}

// The idle nodes have been fast, so one of them tries the download. It finds the source slow, and keeps it.
func TestSlowSourceMovesOnce(t *testing.T) {
	speedtest.Slow(t)
	t.Parallel()
	for prefix, want := range map[string]int64{"t": 1, "once": 0} {
		inBalanced(t, 32, "", func(c *balanced) {
			for _, node := range []string{"n1", "n2", "n3"} {
				c.createOn(node, "quick", 1, request.PriorityDefault)
			}
			Settle(10 * time.Second)
			c.Completed(c.Any(0), c.createOn("n1", prefix, 1, request.PriorityDefault)[0])
			if got := c.ownerWrites.Load(); got != want {
				c.Errorf("%s: %d moves, want %d", prefix, got, want)
			}
		})
	}
}

// A part of the slow download takes 7.5 s, so a move loses it, wherever in the part the download is.
func TestDownloadToABucketMovesOnlyForTheSameServer(t *testing.T) {
	speedtest.Slow(t)
	t.Parallel()
	for host, want := range map[string]int64{"origin.example": 1, "other.example": 0} {
		inBalancedWith(t, S3Limits(), 32, "", func(c *balanced) {
			c.createFrom(host, "n2", "quick", 1, request.PriorityDefault)
			Settle(10 * time.Second)
			c.Completed(c.Any(0), c.createOn("n1", "t", 1, request.PriorityDefault)[0])
			if got := c.ownerWrites.Load(); got != want {
				c.Errorf("after a fast download from %s: %d moves, want %d", host, got, want)
			}
		})
	}
}

func TestHighPriorityTakesTheSlotOfLowOnAnotherNode(t *testing.T) {
	speedtest.Slow(t)
	t.Parallel()
	inBalanced(t, 1, "", func(c *balanced) {
		once := c.createOn("n3", "once", 1, request.PriorityLow)
		low := c.createOn("n2", "low", 1, request.PriorityLow)
		high := c.createOn("n1", "high", 2, request.PriorityHigh)
		Settle(5 * time.Second)
		c.wantRunning(high, map[string]int{"n1": 1, "n2": 1})
		c.wantRunning(once, map[string]int{"n3": 1})
		if s := c.Completed(c.Any(0), low[0]).State; s.Restarts > 0 {
			c.Error("the preempted download started again")
		}
	})
}

func TestNothingMovesBesideANodeThatReportsNoLoad(t *testing.T) {
	t.Parallel()
	inBalanced(t, 2, "n3", func(c *balanced) {
		ids := c.createOn("n1", "t", 6, request.PriorityDefault)
		Settle(5 * time.Second)
		c.wantRunning(ids, map[string]int{"n1": 2})
	})
}

func TestNodeThatCannotWorkAttractsNothing(t *testing.T) {
	t.Parallel()
	for _, fault := range []string{"store", "shortage"} {
		inBalanced(t, 2, "", func(c *balanced) {
			c.cutOff.Store(fault == "store")
			c.constrained.Store(fault == "shortage")
			Settle(8 * time.Second)
			ids := c.createOn("n1", "once", 6, request.PriorityDefault)
			Settle(5 * time.Second)
			if owners, want := c.Owners(ids), map[string]int{"n1": 4, "n2": 2}; !maps.Equal(owners, want) {
				c.Errorf("%s: the owners are %v, want %v", fault, owners, want)
			}
		})
	}
}

func TestLostHintIsRepeated(t *testing.T) {
	t.Parallel()
	inBalanced(t, 2, "", func(c *balanced) {
		Settle(30 * time.Second) // idle nodes read the owners seldom
		var hints atomic.Int64
		c.Refused.Set(func(_, kind string) bool { return kind == "owners" && hints.Add(1) <= 2 })
		c.createOn("n1", "once", 6, request.PriorityDefault)
		Settle(3 * time.Second)
		if active, _ := c.Source.Active(); active != 6 {
			c.Errorf("%d downloads run, want 6", active)
		}
	})
}

func TestNewIDsFallOnNodesWithRoom(t *testing.T) {
	t.Parallel()
	inBalanced(t, 2, "", func(c *balanced) {
		ids := c.createOn("n1", "once", 2, request.PriorityDefault)
		Settle(time.Second)
		for range 4 {
			ids = append(ids, c.Any(0).NewID(c.Context()))
		}
		for _, id := range ids[2:] {
			c.Create(c.Any(0), c.Spec(id), true)
		}
		Settle(2 * time.Second)
		c.wantRunning(ids, twoOnEach)
		if n := c.ownerWrites.Load(); n > 0 {
			c.Errorf("the owners were written %d times", n)
		}
	})
}

func TestSilentHostDoesNotHoldSlots(t *testing.T) {
	t.Parallel()
	InBubble(t, 2, func(b *Bubble) {
		b.Source.Script = func(_ int, req backend.Request) actorstest.Answer {
			if strings.Contains(req.URL, "origin.example") {
				return actorstest.Answer{Delay: 10 * time.Minute}
			}
			return actorstest.Answer{Rate: PartSize / 4}
		}
		b.Config = func(c *actors.Config) { c.Slots = 1 }
		sys := b.Node()
		silent := b.CreateMany(sys, 2)
		for _, host := range []string{"first", "second"} {
			b.Create(sys, b.Spec(host, OneConnection, func(s *request.Spec) { s.Source.Place = place.Of("https://" + host + ".example/") }), true)
			Settle(time.Millisecond)
		}
		Settle(8 * time.Second)
		b.Want(sys, silent[1], transfer.PhaseQueued)
		b.Want(sys, "first", transfer.PhaseRunning)
		b.Want(sys, "second", transfer.PhaseQueued) // a host that responds keeps its slot
	})
}
