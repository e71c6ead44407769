package systemtest

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"godwit/actors"
	"godwit/actors/actorstest"
	"godwit/actors/record"
	"godwit/cluster/placement"
	"godwit/internal/speedtest"
	"godwit/storage/backend"
	"godwit/transfer"
	"godwit/transfer/errcode"
	"godwit/transfer/namespace"
	"godwit/transfer/request"
)

// settings is a directory of namespaces that a test changes while nodes run.
type settings struct {
	current atomic.Pointer[namespace.Fixed]
}

func (s *settings) set(all ...namespace.Settings) { s.current.Store((*namespace.Fixed)(&all)) }
func (s *settings) All() []namespace.Settings     { return s.current.Load().All() }

func (s *settings) Lookup(name string) (namespace.Settings, bool) {
	return s.current.Load().Lookup(name)
}

// sharedCluster is a cluster with the namespaces "a" and "b", whose downloads are from one host.
type sharedCluster struct {
	*Cluster
	settings
	ids []string
	// numbered is the number of candidate ids generated so far.
	numbered int
}

// inShared runs a test whose downloads take about the given time.
func inShared(t *testing.T, nodes, connections int, duration time.Duration, test func(c *sharedCluster)) {
	t.Helper()
	const parts = 4
	InCluster(t, parts, 0, func(tc *Cluster) {
		c := &sharedCluster{Cluster: tc}
		c.set(namespace.Settings{Name: "a"}, namespace.Settings{Name: "b"})
		c.Source.Script = func(int, backend.Request) actorstest.Answer {
			return actorstest.Answer{Rate: int64(parts * PartSize / duration.Seconds())}
		}
		c.Config = func(cfg *actors.Config) {
			cfg.Namespaces = &c.settings
			cfg.HostRules = actorstest.HostConnections(connections)
		}
		for i := range nodes {
			c.Start(fmt.Sprint("n", i+1))
		}
		Settle(5 * time.Second)
		test(c)
	})
}

// next returns the spec of a new download in a namespace. If node is set, the download's shard is
// on that node of the three.
func (c *sharedCluster) next(ns, node string) request.Spec {
	home := placement.Table([]placement.Member{{Name: "n1"}, {Name: "n2"}, {Name: "n3"}}, record.Shards)
	for {
		c.numbered++
		name := fmt.Sprint(ns, c.numbered)
		if id := namespace.Qualify(ns, name); node == "" || home[record.ShardOf(id)] == node {
			spec := c.Spec(name, OneConnection)
			spec.ID = id
			return spec
		}
	}
}

func (c *sharedCluster) submit(ns, node string, n int) (ids []string) {
	c.Helper()
	for range n {
		ids = append(ids, c.Create(c.Any(0), c.next(ns, node), true).State.Spec.ID)
	}
	c.ids = append(c.ids, ids...)
	return ids
}

// running returns the number of running downloads by namespace.
func (c *sharedCluster) running() map[string]int {
	counts := map[string]int{}
	for _, view := range c.GetAll(c.ids) {
		if view.State.Phase == transfer.PhaseRunning {
			counts[namespace.Of(view.State.Spec.ID)]++
		}
	}
	return counts
}

func (c *sharedCluster) wantRunning(want map[string]int) {
	c.Helper()
	if got := c.running(); !maps.Equal(got, want) {
		c.Fatalf("the running downloads are %v, want %v", got, want)
	}
}

func TestAShareComesBackFromLongDownloads(t *testing.T) {
	speedtest.Full(t)
	t.Parallel()
	for name, test := range map[string]struct {
		nodes int
		// The downloads of the two namespaces are on these nodes.
		a, b string
	}{"one node": {1, "", ""}, "same node": {3, "n1", "n1"}, "other node": {3, "n1", "n2"}} {
		t.Run(name, func(t *testing.T) {
			inShared(t, test.nodes, 4, 2*time.Minute, func(c *sharedCluster) {
				c.submit("a", test.a, 6)
				Settle(10 * time.Second)
				c.submit("b", test.b, 1)
				Settle(29 * time.Second)
				c.wantRunning(map[string]int{"a": 4})
				Settle(6 * time.Second)
				c.wantRunning(map[string]int{"a": 3, "b": 1})
				if got := c.Meter.Count("transfers b RUNNING DOWNLOAD"); got != 1 {
					c.Errorf("the meter has %d running downloads of b, want 1", got)
				}
				for _, id := range c.ids {
					c.Want(c.Any(0), c.Await(c.Any(0), id).State.Spec.ID, transfer.PhaseCompleted)
					c.CheckResult(namespace.Plain(id))
				}
				if _, most := c.Source.Active(); most > 4 {
					c.Errorf("%d connections were open, want at most 4", most)
				}
				if got, want := c.Meter.Count("received"), len(c.ids)*4*PartSize; got != want {
					c.Errorf("%d bytes were received, want %d", got, want)
				}
			})
		})
	}
}

func TestWeightsHoldInACluster(t *testing.T) {
	speedtest.Full(t)
	t.Parallel()
	inShared(t, 3, 12, 3*time.Second, func(c *sharedCluster) {
		c.set(namespace.Settings{Name: "a", Weight: 2}, namespace.Settings{Name: "b"})
		c.submit("b", "", 120)
		c.submit("a", "", 220)
		Settle(time.Minute)
		done := map[string]float64{}
		for _, view := range c.GetAll(c.ids) {
			if view.State.Phase == transfer.PhaseCompleted {
				done[namespace.Of(view.State.Spec.ID)]++
			}
		}
		done["b"] -= 12 // those that had started before
		if ratio := done["a"] / done["b"]; ratio < 1.8 || ratio > 2.2 {
			c.Errorf("completed %v, want a ratio of 2", done)
		}
	})
}

func TestMaxRunningHoldsInACluster(t *testing.T) {
	speedtest.Slow(t)
	t.Parallel()
	inShared(t, 3, 32, 20*time.Second, func(c *sharedCluster) {
		c.set(namespace.Settings{Name: "a", MaxRunning: 2})
		ids := slices.Concat(c.submit("a", "n1", 4), c.submit("a", "n2", 4), c.submit("a", "n3", 4))
		Settle(7 * time.Second)
		c.wantRunning(map[string]int{"a": 2})
		_, reasons, err := c.Any(0).Explain(c.Context(), ids[11])
		if err != nil || !strings.Contains(reasons[0], "(--max-running 2)") {
			c.Errorf("the reasons are %q, %v", reasons, err)
		}
		c.set(namespace.Settings{Name: "a", MaxRunning: 5})
		Settle(6 * time.Second)
		c.wantRunning(map[string]int{"a": 5})
		for _, id := range ids {
			c.Want(c.Any(0), c.Await(c.Any(0), id).State.Spec.ID, transfer.PhaseCompleted)
		}
		if _, most := c.Source.Active(); most != 5 {
			c.Errorf("%d downloads ran at a time, want 5", most)
		}
	})
}

// accepted creates downloads at the same time at one node, and returns how many the quota has accepted.
func (c *sharedCluster) accepted(sys *actors.System, ns string, n int) int {
	var created atomic.Int64
	var all sync.WaitGroup
	for range n {
		spec := c.next(ns, "")
		all.Go(func() {
			switch _, _, err := sys.Create(c.Context(), spec, false); {
			case err == nil:
				created.Add(1)
			case backend.AsError(err).Code != errcode.Quota:
				c.Error(err)
			}
		})
	}
	all.Wait()
	return int(created.Load())
}

func TestMaxQueuedHoldsInACluster(t *testing.T) {
	t.Parallel()
	inShared(t, 3, 32, time.Minute, func(c *sharedCluster) {
		c.set(namespace.Settings{Name: "a", MaxRunning: 1, MaxQueued: 10}, namespace.Settings{Name: "b"})
		want := func(node int, ns string, n, want int) {
			c.Helper()
			if got := c.accepted(c.Any(node), ns, n); got != want {
				c.Fatalf("%d of %d downloads were accepted, want %d", got, n, want)
			}
		}
		want(0, "b", 20, 20)
		ids := c.submit("a", "", 3)
		Settle(2 * time.Second)
		want(0, "a", 30, 8) // one runs, and two wait
		want(1, "a", 2, 0)
		if got := c.Meter.Count("quota a"); got != 24 {
			c.Errorf("%d refusals were counted, want 24", got)
		}

		// Repeating the request for an existing transfer creates nothing, so the quota does not
		// reject it.
		again := c.Spec(namespace.Plain(ids[2]), OneConnection)
		again.ID = ids[2]
		if _, created, err := c.Any(0).Create(c.Context(), again, true); created || err != nil {
			c.Fatalf("created %v, %v", created, err)
		}
		waiting := slices.IndexFunc(c.GetAll(ids), func(s *record.View) bool { return s.State.Phase == transfer.PhaseQueued })
		c.Command(c.Any(0), ids[waiting], transfer.Cancel{})
		synctest.Wait()
		want(1, "a", 3, 1)
		c.set(namespace.Settings{Name: "a", MaxRunning: 1, MaxQueued: 15})
		want(2, "a", 9, 5)
	})
}

func TestTotalRateHoldsInACluster(t *testing.T) {
	speedtest.Slow(t)
	t.Parallel()
	inShared(t, 3, 32, time.Millisecond, func(c *sharedCluster) {
		began := time.Now()
		var ids []string
		for _, key := range []string{"one", "other"} {
			for _, node := range []string{"n1", "n1", "n2", "n3"} {
				spec := c.next("a", node)
				spec.TotalRate = "64K"
				spec.TotalRateKey = key
				ids = append(ids, c.Create(c.Any(0), spec, true).State.Spec.ID)
			}
		}
		Settle(3 * time.Second)
		if _, reasons, err := c.Any(0).Explain(c.Context(), ids[0]); err != nil || !strings.Contains(fmt.Sprint(reasons), "(--total-rate 64K)") {
			c.Errorf("the reasons are %q, %v", reasons, err)
		}
		for _, id := range ids {
			c.Want(c.Any(0), c.Await(c.Any(0), id).State.Spec.ID, transfer.PhaseCompleted)
		}
		// Each key has 1 MiB.
		if took := time.Since(began); took < 15*time.Second || took > 18*time.Second {
			c.Errorf("the downloads took %v, want 16s", took)
		}
	})
}

func TestScheduleOfTotalRatePausesTransfers(t *testing.T) {
	t.Parallel()
	InBubble(t, 2, func(b *Bubble) {
		b.Config = RareRenewals
		sys := b.Node()
		now := time.Now().Local()
		schedule := now.Format("15:04") + ",0 " + now.Add(time.Hour).Format("15:04") + ",off"
		b.Create(sys, b.Spec("a", func(s *request.Spec) { s.TotalRate = schedule }), true)
		Settle(59 * time.Minute)
		if why := b.Want(sys, "a", transfer.PhasePaused).State.WaitReason; !strings.Contains(why, "paused by the --total-rate schedule until") {
			b.Errorf("it waits because %q", why)
		}
		b.Completed(sys, "a")
	})
}
