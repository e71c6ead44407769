package systemtest

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"godwit/actors"
	"godwit/actors/actorstest"
	"godwit/actors/record"
	"godwit/internal/speedtest"
	"godwit/storage/backend"
	"godwit/storage/storagetest"
	"godwit/transfer"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

func TestClusterRunsWhatAnyNodeAccepts(t *testing.T) {
	speedtest.Slow(t)
	t.Parallel()
	InCluster(t, 3, 3, func(c *Cluster) {
		ids := c.CreateMany(60)
		for i, id := range ids {
			c.Completed(c.Any(i+1), id)
		}
		if owners := c.Owners(ids); len(owners) != 3 {
			c.Errorf("owned by %v, want all three", owners)
		}
		for i := range 3 {
			page, err := c.Any(i).List(c.Context(), actors.Query{Limit: 25})
			if err != nil || len(page.Transfers) != 25 || page.Next == nil {
				c.Fatalf("%d listed, %v", len(page.Transfers), err)
			}
			seen := len(page.Transfers)
			for page.Next != nil {
				if page, err = c.Any(i+1).List(c.Context(), actors.Query{Limit: 25, After: *page.Next}); err != nil {
					c.Fatal(err)
				}
				seen += len(page.Transfers)
			}
			if seen != 60 {
				c.Errorf("%d listed in all pages, want 60", seen)
			}
		}
		if got := c.Meter.Count("received"); got != 60*3*PartSize {
			c.Errorf("received %d bytes for %d", got, 60*3*PartSize)
		}
	})
}

func TestClusterKilledOwner(t *testing.T) {
	t.Parallel()
	InCluster(t, 8, 3, func(c *Cluster) {
		c.Slow()
		ids := c.CreateMany(12, OneConnection)
		Settle(4500 * time.Millisecond)
		mine := c.Owners(ids)["n2"]
		before := time.Now()
		c.Kill("n2", true)
		Settle(time.Second)
		for i, id := range ids {
			if view := c.Want(c.Any(i), id, transfer.PhaseRunning); view.Node == "n2" {
				c.Errorf("%s is still shown on n2 after %v", id, time.Since(before))
			}
		}
		for i, id := range ids {
			c.Completed(c.Any(i), id)
		}
		got := c.Meter.Count("received")
		most := (12*8 + 2*mine) * PartSize
		if got > most {
			c.Errorf("received %d bytes, at most %d are explained by %d transfers of a killed node", got, most, mine)
		}
		if left := c.Objects.Uploads(); len(left) > 0 {
			c.Errorf("left behind: %v", left)
		}
	})
}

// TestClusterLostSight: a node disappears without proof that it has ended. Its transfers wait
// until its lease has expired.
func TestClusterLostSight(t *testing.T) {
	speedtest.Slow(t)
	t.Parallel()
	for name, fenced := range map[string]bool{"file": false, "fenced store": true} {
		t.Run(name, func(t *testing.T) {
			InCluster(t, 8, 0, func(c *Cluster) {
				if fenced {
					c.Objects = actorstest.NewObjects(S3Limits())
				}
				for i := range 3 {
					c.Start(fmt.Sprintf("n%d", i+1))
				}
				c.Slow()
				ids := c.CreateMany(12, OneConnection)
				Settle(2500 * time.Millisecond)
				var lost []string
				for i, id := range ids {
					if c.Get(c.Any(i), id).Node == "n3" {
						lost = append(lost, id)
					}
				}
				c.Kill("n3", false)
				killed := time.Now()
				for _, after := range []time.Duration{4 * time.Second, 10 * time.Second} {
					Settle(time.Until(killed.Add(after)))
					shown := c.listed(c.Any(0), ids, actors.Query{Limit: 100})
					for i, view := range c.GetAll(lost) {
						for _, node := range []string{view.Node, shown[lost[i]].Node} {
							if taken := node != "n3"; taken != (after > 5*time.Second) {
								c.Errorf("%s is shown on %q after %v", lost[i], node, after)
							}
						}
					}
				}
				for i, id := range ids {
					if view := c.Completed(c.Any(i), id); view.Node == "n3" {
						c.Errorf("%s completed on a dead node", id)
					}
				}
			})
		})
	}
}

// TestClusterDrain drains a node under load: no request fails, and only parts in flight are
// fetched twice.
func TestClusterDrain(t *testing.T) {
	speedtest.Slow(t)
	t.Parallel()
	InCluster(t, 8, 3, func(c *Cluster) {
		c.Slow()
		ids := c.CreateMany(12, OneConnection)
		Settle(3500 * time.Millisecond)
		mine := c.Owners(ids)["n1"]
		var calls sync.WaitGroup
		for i, id := range ids {
			calls.Go(func() {
				for range 50 {
					if _, err := c.Any(i+1).Get(c.Context(), id); err != nil {
						c.Errorf("get during a drain: %v", err)
					}
					Pass(20 * time.Millisecond)
				}
			})
		}
		began := time.Now()
		n, err := c.Any(1).Drain(c.Context(), "n1")
		if err != nil || n.Shards != 0 || n.State != actors.MemberDraining {
			c.Fatalf("drained: %+v, %v", n, err)
		}
		if took := time.Since(began); took > 3*time.Second {
			c.Errorf("the drain took %v", took)
		}
		calls.Wait()
		if owners := c.Owners(ids); owners["n1"] != 0 {
			c.Errorf("owned by %v after a drain", owners)
		}
		for i, id := range ids {
			c.Completed(c.Any(i), id)
		}
		if got, want := c.Meter.Count("received"), 12*8*PartSize; got != want || mine == 0 {
			c.Errorf("received %d bytes for %d of 12 files, %d of them moved", got, want, mine)
		}
		if n, err := c.Any(2).Cordon(c.Context(), "n1", false); err != nil || n.State != actors.MemberAlive {
			c.Fatalf("Cordon(n1, false) = %+v, %v; want an alive member, nil", n, err)
		}
		Settle(2 * time.Second)
		nodes, err := c.Any(0).Nodes(c.Context())
		if err != nil || nodes[0].Shards == 0 || nodes[0].State != actors.MemberAlive {
			c.Errorf("after uncordon: %+v, %v", nodes, err)
		}
	})
}

// TestClusterJoin adds a node under load. The node takes its share, nothing is fetched twice, and
// every call gets a response meanwhile.
func TestClusterJoin(t *testing.T) {
	speedtest.Slow(t)
	t.Parallel()
	InCluster(t, 8, 2, func(c *Cluster) {
		c.Slow()
		ids := c.CreateMany(30, OneConnection)
		Settle(3500 * time.Millisecond)
		var calls sync.WaitGroup
		for i, id := range ids {
			calls.Go(func() {
				for range 50 {
					if _, err := c.Any(i).Get(c.Context(), id); err != nil {
						c.Errorf("get while a node joins: %v", err)
					}
					Pass(20 * time.Millisecond)
				}
			})
		}
		calls.Go(func() {
			for range 20 {
				if page, err := c.Any(0).List(c.Context(), actors.Query{Limit: 100}); err != nil || len(page.Transfers) != 30 {
					c.Errorf("list while a node joins: %d transfers, %v", len(page.Transfers), err)
				}
				Pass(50 * time.Millisecond)
			}
		})
		c.Start("n3")
		Settle(time.Second)
		calls.Wait()
		moved := c.Owners(ids)["n3"]
		if moved == 0 || moved > 20 {
			c.Errorf("%d of 30 transfers moved", moved)
		}
		nodes, err := c.Any(0).Nodes(c.Context())
		total := 0
		for _, n := range nodes {
			total += n.Shards
			if n.Shards < 250 {
				c.Errorf("%s has %d shards", n.Name, n.Shards)
			}
		}
		if err != nil || total != record.Shards {
			c.Errorf("%d shards in all, %v", total, err)
		}
		for i, id := range ids {
			c.Completed(c.Any(i), id)
		}
		if got, want := c.Meter.Count("received"), 30*8*PartSize; got != want {
			c.Errorf("received %d bytes for %d, %d transfers moved", got, want, moved)
		}
	})
}

// TestClusterJoinWithQueue moves transfers that wait for a slot: the node that
// gave them away keeps no slot for them.
func TestClusterJoinWithQueue(t *testing.T) {
	speedtest.Slow(t)
	t.Parallel()
	InCluster(t, 4, 0, func(c *Cluster) {
		c.Config = func(cfg *actors.Config) { cfg.Slots = 2 }
		c.Start("n1")
		c.Slow()
		ids := c.CreateMany(40, OneConnection)
		Settle(2500 * time.Millisecond)
		c.Start("n2")
		c.Start("n3")
		for i, id := range ids {
			c.Completed(c.Any(i), id)
		}
	})
}

// TestClusterRestart stops all nodes together and restarts all but one. The missing node's
// transfers resume once its lease has expired.
func TestClusterRestart(t *testing.T) {
	t.Parallel()
	InCluster(t, 8, 3, func(c *Cluster) {
		c.Slow()
		ids := c.CreateMany(12, OneConnection)
		Settle(3500 * time.Millisecond)
		for _, name := range []string{"n1", "n2", "n3"} {
			c.Kill(name, false)
		}
		c.Mu.Lock()
		c.members = map[string]*actors.Member{}
		c.Mu.Unlock()
		c.Start("n2")
		c.Start("n1")
		Settle(25 * time.Second)
		for i, id := range ids {
			c.Completed(c.Any(i), id)
		}
	})
}

// TestClusterWatchFollows watches a transfer from a node that never runs it, while the transfer
// moves twice.
func TestClusterWatchFollows(t *testing.T) {
	t.Parallel()
	InCluster(t, 20, 3, func(c *Cluster) {
		c.Slow()
		c.Create(c.Any(0), c.Spec("w", OneConnection), true)
		Settle(2 * time.Second)
		first := c.Get(c.Any(0), "w").Node
		var at *actors.System
		for _, name := range []string{"n1", "n2", "n3"} {
			if name != first {
				at = c.Systems[name]
			}
		}
		watch := at.Watch([]string{"w"})
		defer watch.Close()
		nodes := []string{}
		killed := false
		last := &record.View{}
		for {
			view, err := watch.Next(c.Context())
			if err != nil {
				break
			}
			if view.Epoch < last.Epoch || (view.Epoch == last.Epoch && view.OnWire < last.OnWire) {
				c.Errorf("epoch %d with %d bytes comes after epoch %d with %d", view.Epoch, view.OnWire, last.Epoch, last.OnWire)
			}
			last = view
			if !slices.Contains(nodes, view.Node) {
				nodes = append(nodes, view.Node)
			}
			if !killed && view.State.Done() > 3*PartSize {
				killed = true
				c.Kill(first, true)
			}
			if view.State.Phase.Terminal() && view.State.Phase != transfer.PhaseCompleted {
				c.Fatalf("ended %s: %v", view.State.Phase, view.State.Err)
			}
		}
		if len(nodes) != 2 {
			c.Errorf("seen on %v", nodes)
		}
		c.CheckResult("w")
	})
}

// TestClusterCommandsAnywhere sends conditional and unconditional commands to a node that does not
// own the transfer.
func TestClusterCommandsAnywhere(t *testing.T) {
	t.Parallel()
	InCluster(t, 8, 3, func(c *Cluster) {
		c.Slow()
		ids := c.CreateMany(6, OneConnection)
		Settle(2 * time.Second)
		for i, id := range ids {
			view := c.Command(c.Any(i), id, transfer.Pause{})
			if view.State.Phase != transfer.PhasePaused {
				c.Fatalf("%s is %s", id, view.State.Phase)
			}
			_, err := c.Any(i+1).Command(c.Context(), id, transfer.Resume{}, `"0-0"`)
			c.Code(err, errcode.Stale)
			source := "https://mirror.example/x?token=secret"
			headers := []place.Header{{Name: "X-Key", Value: "v"}}
			c.Command(c.Any(i+1), id, transfer.Update{Source: &source, Headers: &headers})
			if got, err := c.Any(i+2).Command(c.Context(), id, transfer.Resume{}, c.Get(c.Any(i), id).ETag); err != nil {
				c.Fatalf("Resume with the current ETag = %v, %v; want no error", got, err)
			}
			_, reasons, err := c.Any(i+2).Explain(c.Context(), id)
			if err != nil || len(reasons) == 0 {
				c.Errorf("explained as %v, %v", reasons, err)
			}
		}
		_, err := c.Any(0).Get(c.Context(), "nobody")
		c.Code(err, errcode.NotFound)
		_, _, err = c.Any(1).Create(c.Context(), c.Spec("t000", func(s *request.Spec) { s.Retries = 7 }), true)
		if !errors.Is(err, &errcode.Error{Code: errcode.IDConflict}) && !errors.Is(err, &errcode.Error{Code: errcode.DestExists}) {
			c.Errorf("another transfer under one id: %v", err)
		}
	})
}

// TestClusterWithoutAnybody drains all nodes: their transfers are still shown, with the reason why
// they do not run, and continue when a node accepts transfers again.
func TestClusterWithoutAnybody(t *testing.T) {
	t.Parallel()
	InCluster(t, 8, 2, func(c *Cluster) {
		c.Slow()
		c.Create(c.Any(0), c.Spec("a", OneConnection), true)
		Settle(2 * time.Second)
		for _, name := range []string{"n1", "n2"} {
			if _, err := c.Any(0).Drain(c.Context(), name); err != nil {
				c.Fatal(err)
			}
		}
		Settle(2 * time.Second)
		c.Want(c.Any(0), "a", transfer.PhaseQueued)
		_, reasons, err := c.Any(1).Explain(c.Context(), "a")
		if err != nil || !slices.ContainsFunc(reasons, func(r string) bool { return strings.Contains(r, "draining") }) {
			c.Errorf("explained as %v, %v", reasons, err)
		}
		c.cordon("n2", false)
		c.Completed(c.Any(0), "a")
	})
}

func (c *Cluster) cordon(name string, cordoned bool) {
	c.Helper()
	if n, err := c.Any(0).Cordon(c.Context(), name, cordoned); err != nil || n.Cordoned != cordoned {
		c.Fatalf("Cordon(%s, %t) = %+v, %v; want Cordoned %t, nil", name, cordoned, n, err, cordoned)
	}
}

// TestClusterRoleOutlivesCrash kills a node as soon as it has confirmed a new role. A node that
// cannot store the role must not confirm it.
func TestClusterRoleOutlivesCrash(t *testing.T) {
	t.Parallel()
	InCluster(t, 8, 1, func(c *Cluster) {
		var away atomic.Bool
		c.Config = func(cfg *actors.Config) {
			cfg.Records = storagetest.NewFaults(t, func(storagetest.Call) storagetest.Fault {
				if away.Load() {
					return storagetest.Refused()
				}
				return storagetest.Fault{Delay: 100 * time.Millisecond}
			}).Records(cfg.Records)
		}
		c.Start("n2")
		for _, cordoned := range []bool{true, false} {
			c.cordon("n2", cordoned)
			c.Kill("n2", true)
			c.Start("n2")
			if nodes, err := c.Any(0).Nodes(c.Context()); err != nil || nodes[1].Cordoned != cordoned {
				c.Errorf("cordoned %v, and after a crash: %+v, %v", cordoned, nodes, err)
			}
		}
		away.Store(true)
		for i, want := range []errcode.Code{errcode.NodeUnreachable, errcode.StoreUnavailable} {
			_, err := c.Any(i).Cordon(c.Context(), "n2", true)
			if e, ok := errors.AsType[*errcode.Error](err); !ok || e.Code != want {
				c.Errorf("without a store: %v, want %s", err, want)
			}
		}
		away.Store(false)
	})
}

// TestClusterCordoned cordons the nodes one by one. The first gives away its transfers. The last
// finishes its running transfers and explains why it starts no others.
func TestClusterCordoned(t *testing.T) {
	t.Parallel()
	InCluster(t, 8, 2, func(c *Cluster) {
		c.Slow()
		c.Create(c.Any(0), c.Spec("a", OneConnection), true)
		Settle(2 * time.Second)
		c.cordon("n1", true)
		Settle(3 * time.Second)
		if s := c.Get(c.Any(0), "a"); s.Node != "n2" || s.State.Phase != transfer.PhaseRunning {
			c.Errorf("%s on %s", s.State.Phase, s.Node)
		}
		c.cordon("n2", true)
		c.Create(c.Any(0), c.Spec("b"), true)
		Settle(time.Second)
		c.waits(c.Any(0), "b", transfer.PauseSystemPolicy, "node n2 is cordoned")
		c.Completed(c.Any(0), "a")
		if n := c.Meter.Count("received"); n != 8*PartSize {
			c.Errorf("%d bytes received", n)
		}
		c.Command(c.Any(0), "b", transfer.Resume{})
		Settle(time.Second)
		c.waits(c.Any(1), "b", transfer.PauseSystemPolicy, "node n2 is cordoned")
		c.cordon("n1", false)
		Settle(2 * time.Second)
		if s := c.Get(c.Any(0), "b"); s.Node != "n1" {
			c.Errorf("b is %s on %s", s.State.Phase, s.Node)
		}
		c.Completed(c.Any(0), "b")

		c.cordon("n1", true)
		c.Create(c.Any(0), c.Spec("c"), true)
		Settle(time.Second)
		c.waits(c.Any(0), "c", transfer.PauseSystemPolicy, "node n1 is cordoned")
		c.Kill("n2", true)
		c.cordon("n1", false)
		c.Completed(c.Any(0), "c")
	})
}

// TestClusterHostLimit checks that three nodes together stay within the connection limit of one
// host.
func TestClusterHostLimit(t *testing.T) {
	speedtest.Slow(t)
	t.Parallel()
	InCluster(t, 8, 0, func(c *Cluster) {
		c.Config = func(cfg *actors.Config) {
			cfg.HostRules = actorstest.HostConnections(6)
			cfg.Slots = 32
		}
		for i := range 3 {
			c.Start(fmt.Sprintf("n%d", i+1))
		}
		c.Slow()
		ids := c.CreateMany(40)
		for i, id := range ids {
			c.Completed(c.Any(i), id)
		}
		if _, most := c.Source.Active(); most > 6 {
			c.Errorf("%d connections at a time to a host that takes 6", most)
		}
	})
}

// TestClusterHostLimitOfTheDead kills a node that held all connections to a host. Its transfers
// need not wait for its leases to expire.
func TestClusterHostLimitOfTheDead(t *testing.T) {
	t.Parallel()
	InCluster(t, 8, 0, func(c *Cluster) {
		c.Config = func(cfg *actors.Config) {
			cfg.HostRules = actorstest.HostConnections(4)
			cfg.Slots = 32
		}
		for i := range 3 {
			c.Start(fmt.Sprintf("n%d", i+1))
		}
		c.Slow()
		ids := c.CreateMany(12, OneConnection)
		Settle(3 * time.Second)
		running := map[string]int{}
		for i, id := range ids {
			if view := c.Get(c.Any(i), id); view.State.Phase == transfer.PhaseRunning {
				running[view.Node]++
			}
		}
		busiest := slices.MaxFunc(slices.Collect(maps.Keys(running)), func(a, b string) int { return running[a] - running[b] })
		c.Kill(busiest, true)
		Settle(time.Second)
		now := 0
		for i, id := range ids {
			if c.Get(c.Any(i), id).State.Phase == transfer.PhaseRunning {
				now++
			}
		}
		if now < 3 {
			c.Errorf("%d run a second after the death of %s, which ran %d of 4", now, busiest, running[busiest])
		}
		for i, id := range ids {
			c.Completed(c.Any(i), id)
		}
	})
}

// TestClusterRetryAfter checks that all nodes stop sending requests when a host sends Retry-After
// to one node.
func TestClusterRetryAfter(t *testing.T) {
	t.Parallel()
	InCluster(t, 4, 3, func(c *Cluster) {
		var refused atomic.Int32
		c.Source.Script = func(int, backend.Request) actorstest.Answer {
			if refused.Add(1) == 1 {
				return actorstest.Answer{Err: &errcode.Error{Code: errcode.StatusRetry, Status: 429, RetryAfter: 30 * time.Second}}
			}
			return actorstest.Answer{}
		}
		Settle(5 * time.Second)
		c.Create(c.Any(0), c.Spec("first", OneConnection), true)
		Settle(2 * time.Second)
		ids := c.CreateMany(12, OneConnection)
		Settle(25 * time.Second)
		if n := len(c.Source.Requests()); n != 1 {
			c.Errorf("%d requests to a host that wants to be left alone", n)
		}
		for i, id := range append(ids, "first") {
			c.Completed(c.Any(i), id)
		}
	})
}
