package systemtest

import (
	"context"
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
	"godwit/actors/internal/sharding/ownership"
	"godwit/actors/record"
	"godwit/internal/speedtest"
	"godwit/storage/backend"
	"godwit/storage/storagetest"
	"godwit/transfer"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

// testCluster is a cluster in a bubble: nodes with a common store, whose messages can be cut off
// and whose topology is set by the test.
type testCluster struct {
	*bubble
	mu      sync.Mutex
	systems map[string]*actors.System
	members map[string]*actors.Member
	// cut drops messages between two nodes.
	cut hook[func(from, to string) bool]
	// refused breaks the connection before a message is sent.
	refused hook[func(to, kind string) bool]
	// arrives is called for every message before the message is served. silent reports whether the
	// response to a message is dropped.
	arrives hook[func(to, kind string)]
	silent  hook[func(kind string) bool]
	// calls counts the messages of each kind.
	calls   map[string]int
	version uint64
}

// hook is a function that a test can replace while nodes call it.
type hook[F any] struct{ f atomic.Pointer[F] }

func (h *hook[F]) set(f F) { h.f.Store(&f) }

func (h *hook[F]) get() (f F) {
	if p := h.f.Load(); p != nil {
		f = *p
	}
	return f
}

func inCluster(t *testing.T, parts, nodes int, test func(c *testCluster)) {
	t.Helper()
	inBubble(t, parts, func(b *bubble) {
		c := &testCluster{bubble: b, systems: map[string]*actors.System{}, members: map[string]*actors.Member{}, calls: map[string]int{}}
		for i := range nodes {
			c.start(fmt.Sprintf("n%d", i+1))
		}
		test(c)
	})
}

// peers sends the messages of one node.
type peers struct {
	cluster *testCluster
	name    string
}

func (n peers) Call(ctx context.Context, to actors.Member, kind string, body []byte) ([]byte, error) {
	c := n.cluster
	c.mu.Lock()
	target := c.systems[to.Name]
	member := c.members[to.Name]
	c.calls[kind]++
	cut := c.cut.get()
	refuse := c.refused.get()
	arrives := c.arrives.get()
	lost := cut != nil && cut(n.name, to.Name)
	refused := refuse != nil && refuse(to.Name, kind)
	c.mu.Unlock()
	switch {
	case lost:
		<-ctx.Done()
		return nil, context.Cause(ctx)
	case refused, target == nil || member.Incarnation != to.Incarnation:
		return nil, fmt.Errorf("node %s: %w", to.Name, actors.ErrNotCarriedOut)
	}
	if arrives != nil {
		arrives(to.Name, kind)
	}
	answer, err := target.Serve(ctx, n.name, kind, body)
	c.mu.Lock()
	defer c.mu.Unlock()
	if silent := c.silent.get(); silent != nil && silent(kind) {
		return nil, errors.New("the answer was lost")
	}
	return answer, err
}

// start starts a node, and announces it to the others.
func (c *testCluster) start(name string) *actors.System {
	c.Helper()
	sys := c.launch(name)
	c.mu.Lock()
	c.systems[name] = sys
	c.mu.Unlock()
	c.announceTopology()
	if err := sys.AwaitLoaded(c.Context()); err != nil {
		c.Fatal(err)
	}
	return sys
}

func (c *testCluster) launch(name string) *actors.System {
	c.Helper()
	old := c.config
	c.config = func(cfg *actors.Config) {
		if old != nil {
			old(cfg)
		}
		cfg.Node = name
		cfg.Peers = peers{c, name}
		cfg.Incarnation = name + "/" + cfg.Incarnation
		cfg.OnSelfChanged = func(self ownership.Self) { c.became(name, self) }
		cfg.HandoverGrace = 2 * time.Second
	}
	defer func() { c.config = old }()
	return c.node()
}

// became updates the topology, as gossip would, when a node changes its identity or role.
func (c *testCluster) became(name string, self ownership.Self) {
	c.mu.Lock()
	m := &actors.Member{Name: name, Incarnation: self.Incarnation, Epoch: self.Epoch, State: actors.MemberAlive, RemoteAddr: name}
	if self.Role.Draining {
		m.State = actors.MemberDraining
	}
	m.Cordoned = self.Role.Cordoned
	c.members[name] = m
	c.mu.Unlock()
	c.announceTopology()
}

// announceTopology sends the current topology to all nodes.
func (c *testCluster) announceTopology() { c.announceTopologyExceptTo("") }

// announceTopologyExceptTo sends the current topology to all nodes but one.
func (c *testCluster) announceTopologyExceptTo(blind string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.version++
	t := actors.Topology{Version: c.version}
	for _, m := range c.members {
		t.Members = append(t.Members, *m)
	}
	slices.SortFunc(t.Members, func(a, b actors.Member) int {
		if a.Name < b.Name {
			return -1
		}
		return 1
	})
	for name, sys := range c.systems {
		if name != blind {
			sys.SetTopology(t)
		}
	}
}

// kill stops a node as kill -9 does. If proof is set, the other nodes find its port closed, which
// proves that the process has ended. Otherwise the node is only unreachable.
func (c *testCluster) kill(name string, proof bool) {
	c.Helper()
	c.crashUnnoticed(name, proof)
	c.announceTopology()
}

// crashUnnoticed is like kill, but does not announce the new topology to the other nodes.
func (c *testCluster) crashUnnoticed(name string, proof bool) {
	c.Helper()
	c.mu.Lock()
	sys := c.systems[name]
	delete(c.systems, name)
	c.members[name].State = actors.MemberDead
	c.members[name].Gone = proof
	c.mu.Unlock()
	sys.Abandon()
}

// any returns a running node, not always the same.
func (c *testCluster) any(i int) *actors.System {
	c.mu.Lock()
	defer c.mu.Unlock()
	var names []string
	for name := range c.systems {
		names = append(names, name)
	}
	slices.Sort(names)
	return c.systems[names[i%len(names)]]
}

// getAll requests transfers in parallel, because each response may be slow if the transfer's node
// is gone.
func (c *testCluster) getAll(ids []string) []*record.Snapshot {
	c.Helper()
	out := make([]*record.Snapshot, len(ids))
	var calls sync.WaitGroup
	for i, id := range ids {
		calls.Go(func() {
			var err error
			if out[i], err = c.any(i).Get(c.Context(), id); err != nil {
				c.Errorf("get %s: %v", id, err)
			}
		})
	}
	calls.Wait()
	return out
}

// slow limits each connection to one part per second.
func (c *testCluster) slow() {
	c.source.Script = func(int, backend.Request) actorstest.Answer { return actorstest.Answer{Rate: partSize} }
}

func (c *testCluster) createMany(n int, change ...func(*request.Spec)) []string {
	c.Helper()
	var ids []string
	for i := range n {
		id := fmt.Sprintf("t%03d", i)
		c.create(c.any(i), c.spec(id, change...), true)
		ids = append(ids, id)
	}
	return ids
}

func oneConnection(s *request.Spec) { s.Connections = 1 }

// owners counts transfers by the node that has them.
func (c *testCluster) owners(ids []string) map[string]int {
	c.Helper()
	out := map[string]int{}
	for i, id := range ids {
		out[c.get(c.any(i), id).Node]++
	}
	return out
}

func TestClusterRunsWhatAnyNodeAccepts(t *testing.T) {
	speedtest.Slow(t)
	t.Parallel()
	inCluster(t, 3, 3, func(c *testCluster) {
		ids := c.createMany(60)
		for i, id := range ids {
			c.completed(c.any(i+1), id)
		}
		if owners := c.owners(ids); len(owners) != 3 {
			c.Errorf("owned by %v, want all three", owners)
		}
		for i := range 3 {
			page, err := c.any(i).List(c.Context(), actors.Query{Limit: 25})
			if err != nil || len(page.Transfers) != 25 || page.Next == nil {
				c.Fatalf("%d listed, %v", len(page.Transfers), err)
			}
			seen := len(page.Transfers)
			for page.Next != nil {
				if page, err = c.any(i+1).List(c.Context(), actors.Query{Limit: 25, After: *page.Next}); err != nil {
					c.Fatal(err)
				}
				seen += len(page.Transfers)
			}
			if seen != 60 {
				c.Errorf("%d listed in all pages, want 60", seen)
			}
		}
		if got := c.meter.count("received"); got != 60*3*partSize {
			c.Errorf("received %d bytes for %d", got, 60*3*partSize)
		}
	})
}

func TestClusterKilledOwner(t *testing.T) {
	t.Parallel()
	inCluster(t, 8, 3, func(c *testCluster) {
		c.slow()
		ids := c.createMany(12, oneConnection)
		settle(4500 * time.Millisecond)
		mine := c.owners(ids)["n2"]
		before := time.Now()
		c.kill("n2", true)
		settle(time.Second)
		for i, id := range ids {
			if snap := c.want(c.any(i), id, transfer.PhaseRunning); snap.Node == "n2" {
				c.Errorf("%s is still shown on n2 after %v", id, time.Since(before))
			}
		}
		for i, id := range ids {
			c.completed(c.any(i), id)
		}
		got := c.meter.count("received")
		most := (12*8 + 2*mine) * partSize
		if got > most {
			c.Errorf("received %d bytes, at most %d are explained by %d transfers of a killed node", got, most, mine)
		}
		if left := c.objects.Uploads(); len(left) > 0 {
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
			inCluster(t, 8, 0, func(c *testCluster) {
				if fenced {
					c.objects = actorstest.NewObjects(s3Limits())
				}
				for i := range 3 {
					c.start(fmt.Sprintf("n%d", i+1))
				}
				c.slow()
				ids := c.createMany(12, oneConnection)
				settle(2500 * time.Millisecond)
				var lost []string
				for i, id := range ids {
					if c.get(c.any(i), id).Node == "n3" {
						lost = append(lost, id)
					}
				}
				c.kill("n3", false)
				killed := time.Now()
				for _, after := range []time.Duration{4 * time.Second, 10 * time.Second} {
					settle(time.Until(killed.Add(after)))
					shown := c.listed(c.any(0), ids, actors.Query{Limit: 100})
					for i, snap := range c.getAll(lost) {
						for _, node := range []string{snap.Node, shown[lost[i]].Node} {
							if taken := node != "n3"; taken != (after > 5*time.Second) {
								c.Errorf("%s is shown on %q after %v", lost[i], node, after)
							}
						}
					}
				}
				for i, id := range ids {
					if snap := c.completed(c.any(i), id); snap.Node == "n3" {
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
	inCluster(t, 8, 3, func(c *testCluster) {
		c.slow()
		ids := c.createMany(12, oneConnection)
		settle(3500 * time.Millisecond)
		mine := c.owners(ids)["n1"]
		var calls sync.WaitGroup
		for i, id := range ids {
			calls.Go(func() {
				for range 50 {
					if _, err := c.any(i+1).Get(c.Context(), id); err != nil {
						c.Errorf("get during a drain: %v", err)
					}
					pass(20 * time.Millisecond)
				}
			})
		}
		began := time.Now()
		n, err := c.any(1).Drain(c.Context(), "n1")
		if err != nil || n.Shards != 0 || n.State != actors.MemberDraining {
			c.Fatalf("drained: %+v, %v", n, err)
		}
		if took := time.Since(began); took > 3*time.Second {
			c.Errorf("the drain took %v", took)
		}
		calls.Wait()
		if owners := c.owners(ids); owners["n1"] != 0 {
			c.Errorf("owned by %v after a drain", owners)
		}
		for i, id := range ids {
			c.completed(c.any(i), id)
		}
		if got, want := c.meter.count("received"), 12*8*partSize; got != want || mine == 0 {
			c.Errorf("received %d bytes for %d of 12 files, %d of them moved", got, want, mine)
		}
		if n, err := c.any(2).Cordon(c.Context(), "n1", false); err != nil || n.State != actors.MemberAlive {
			c.Fatalf("Cordon(n1, false) = %+v, %v; want an alive member, nil", n, err)
		}
		settle(2 * time.Second)
		nodes, err := c.any(0).Nodes(c.Context())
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
	inCluster(t, 8, 2, func(c *testCluster) {
		c.slow()
		ids := c.createMany(30, oneConnection)
		settle(3500 * time.Millisecond)
		var calls sync.WaitGroup
		for i, id := range ids {
			calls.Go(func() {
				for range 50 {
					if _, err := c.any(i).Get(c.Context(), id); err != nil {
						c.Errorf("get while a node joins: %v", err)
					}
					pass(20 * time.Millisecond)
				}
			})
		}
		calls.Go(func() {
			for range 20 {
				if page, err := c.any(0).List(c.Context(), actors.Query{Limit: 100}); err != nil || len(page.Transfers) != 30 {
					c.Errorf("list while a node joins: %d transfers, %v", len(page.Transfers), err)
				}
				pass(50 * time.Millisecond)
			}
		})
		c.start("n3")
		settle(time.Second)
		calls.Wait()
		moved := c.owners(ids)["n3"]
		if moved == 0 || moved > 20 {
			c.Errorf("%d of 30 transfers moved", moved)
		}
		nodes, err := c.any(0).Nodes(c.Context())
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
			c.completed(c.any(i), id)
		}
		if got, want := c.meter.count("received"), 30*8*partSize; got != want {
			c.Errorf("received %d bytes for %d, %d transfers moved", got, want, moved)
		}
	})
}

// TestClusterJoinWithQueue moves transfers that wait for a slot: the node that
// gave them away keeps no slot for them.
func TestClusterJoinWithQueue(t *testing.T) {
	speedtest.Slow(t)
	t.Parallel()
	inCluster(t, 4, 0, func(c *testCluster) {
		c.config = func(cfg *actors.Config) { cfg.Slots = 2 }
		c.start("n1")
		c.slow()
		ids := c.createMany(40, oneConnection)
		settle(2500 * time.Millisecond)
		c.start("n2")
		c.start("n3")
		for i, id := range ids {
			c.completed(c.any(i), id)
		}
	})
}

// TestClusterRestart stops all nodes together and restarts all but one. The missing node's
// transfers resume once its lease has expired.
func TestClusterRestart(t *testing.T) {
	t.Parallel()
	inCluster(t, 8, 3, func(c *testCluster) {
		c.slow()
		ids := c.createMany(12, oneConnection)
		settle(3500 * time.Millisecond)
		for _, name := range []string{"n1", "n2", "n3"} {
			c.kill(name, false)
		}
		c.mu.Lock()
		c.members = map[string]*actors.Member{}
		c.mu.Unlock()
		c.start("n2")
		c.start("n1")
		settle(25 * time.Second)
		for i, id := range ids {
			c.completed(c.any(i), id)
		}
	})
}

// TestClusterWatchFollows watches a transfer from a node that never runs it, while the transfer
// moves twice.
func TestClusterWatchFollows(t *testing.T) {
	t.Parallel()
	inCluster(t, 20, 3, func(c *testCluster) {
		c.slow()
		c.create(c.any(0), c.spec("w", oneConnection), true)
		settle(2 * time.Second)
		first := c.get(c.any(0), "w").Node
		var at *actors.System
		for _, name := range []string{"n1", "n2", "n3"} {
			if name != first {
				at = c.systems[name]
			}
		}
		watch := at.Watch([]string{"w"})
		defer watch.Close()
		nodes := []string{}
		killed := false
		last := &record.Snapshot{}
		for {
			snap, err := watch.Next(c.Context())
			if err != nil {
				break
			}
			if snap.Epoch < last.Epoch || (snap.Epoch == last.Epoch && snap.OnWire < last.OnWire) {
				c.Errorf("epoch %d with %d bytes comes after epoch %d with %d", snap.Epoch, snap.OnWire, last.Epoch, last.OnWire)
			}
			last = snap
			if !slices.Contains(nodes, snap.Node) {
				nodes = append(nodes, snap.Node)
			}
			if !killed && snap.State.Done() > 3*partSize {
				killed = true
				c.kill(first, true)
			}
			if snap.State.Phase.Terminal() && snap.State.Phase != transfer.PhaseCompleted {
				c.Fatalf("ended %s: %v", snap.State.Phase, snap.State.Err)
			}
		}
		if len(nodes) != 2 {
			c.Errorf("seen on %v", nodes)
		}
		c.checkResult("w")
	})
}

// TestClusterCommandsAnywhere sends conditional and unconditional commands to a node that does not
// own the transfer.
func TestClusterCommandsAnywhere(t *testing.T) {
	t.Parallel()
	inCluster(t, 8, 3, func(c *testCluster) {
		c.slow()
		ids := c.createMany(6, oneConnection)
		settle(2 * time.Second)
		for i, id := range ids {
			snap := c.command(c.any(i), id, transfer.Pause{})
			if snap.State.Phase != transfer.PhasePaused {
				c.Fatalf("%s is %s", id, snap.State.Phase)
			}
			_, err := c.any(i+1).Command(c.Context(), id, transfer.Resume{}, `"0-0"`)
			c.code(err, errcode.Stale)
			source := "https://mirror.example/x?token=secret"
			headers := []place.Header{{Name: "X-Key", Value: "v"}}
			c.command(c.any(i+1), id, transfer.Update{Source: &source, Headers: &headers})
			if got, err := c.any(i+2).Command(c.Context(), id, transfer.Resume{}, c.get(c.any(i), id).ETag); err != nil {
				c.Fatalf("Resume with the current ETag = %v, %v; want no error", got, err)
			}
			_, reasons, err := c.any(i+2).Explain(c.Context(), id)
			if err != nil || len(reasons) == 0 {
				c.Errorf("explained as %v, %v", reasons, err)
			}
		}
		_, err := c.any(0).Get(c.Context(), "nobody")
		c.code(err, errcode.NotFound)
		_, _, err = c.any(1).Create(c.Context(), c.spec("t000", func(s *request.Spec) { s.Retries = 7 }), true)
		if !errors.Is(err, &errcode.Error{Code: errcode.IDConflict}) && !errors.Is(err, &errcode.Error{Code: errcode.DestExists}) {
			c.Errorf("another transfer under one id: %v", err)
		}
	})
}

// TestClusterWithoutAnybody drains all nodes: their transfers are still shown, with the reason why
// they do not run, and continue when a node accepts transfers again.
func TestClusterWithoutAnybody(t *testing.T) {
	t.Parallel()
	inCluster(t, 8, 2, func(c *testCluster) {
		c.slow()
		c.create(c.any(0), c.spec("a", oneConnection), true)
		settle(2 * time.Second)
		for _, name := range []string{"n1", "n2"} {
			if _, err := c.any(0).Drain(c.Context(), name); err != nil {
				c.Fatal(err)
			}
		}
		settle(2 * time.Second)
		c.want(c.any(0), "a", transfer.PhaseQueued)
		_, reasons, err := c.any(1).Explain(c.Context(), "a")
		if err != nil || !slices.ContainsFunc(reasons, func(r string) bool { return strings.Contains(r, "draining") }) {
			c.Errorf("explained as %v, %v", reasons, err)
		}
		c.cordon("n2", false)
		c.completed(c.any(0), "a")
	})
}

func (c *testCluster) cordon(name string, cordoned bool) {
	c.Helper()
	if n, err := c.any(0).Cordon(c.Context(), name, cordoned); err != nil || n.Cordoned != cordoned {
		c.Fatalf("Cordon(%s, %t) = %+v, %v; want Cordoned %t, nil", name, cordoned, n, err, cordoned)
	}
}

// TestClusterRoleOutlivesCrash kills a node as soon as it has confirmed a new role. A node that
// cannot store the role must not confirm it.
func TestClusterRoleOutlivesCrash(t *testing.T) {
	t.Parallel()
	inCluster(t, 8, 1, func(c *testCluster) {
		var away atomic.Bool
		c.config = func(cfg *actors.Config) {
			cfg.Records = (&storagetest.Faults{Hook: func(storagetest.Call) storagetest.Fault {
				if away.Load() {
					return storagetest.Refused()
				}
				return storagetest.Fault{Delay: 100 * time.Millisecond}
			}}).Records(cfg.Records)
		}
		c.start("n2")
		for _, cordoned := range []bool{true, false} {
			c.cordon("n2", cordoned)
			c.kill("n2", true)
			c.start("n2")
			if nodes, err := c.any(0).Nodes(c.Context()); err != nil || nodes[1].Cordoned != cordoned {
				c.Errorf("cordoned %v, and after a crash: %+v, %v", cordoned, nodes, err)
			}
		}
		away.Store(true)
		for i, want := range []errcode.Code{errcode.NodeUnreachable, errcode.StoreUnavailable} {
			_, err := c.any(i).Cordon(c.Context(), "n2", true)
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
	inCluster(t, 8, 2, func(c *testCluster) {
		c.slow()
		c.create(c.any(0), c.spec("a", oneConnection), true)
		settle(2 * time.Second)
		c.cordon("n1", true)
		settle(3 * time.Second)
		if s := c.get(c.any(0), "a"); s.Node != "n2" || s.State.Phase != transfer.PhaseRunning {
			c.Errorf("%s on %s", s.State.Phase, s.Node)
		}
		c.cordon("n2", true)
		c.create(c.any(0), c.spec("b"), true)
		settle(time.Second)
		c.waits(c.any(0), "b", transfer.PauseSystemPolicy, "the node n2 is cordoned")
		c.completed(c.any(0), "a")
		if n := c.meter.count("received"); n != 8*partSize {
			c.Errorf("%d bytes received", n)
		}
		c.command(c.any(0), "b", transfer.Resume{})
		settle(time.Second)
		c.waits(c.any(1), "b", transfer.PauseSystemPolicy, "the node n2 is cordoned")
		c.cordon("n1", false)
		settle(2 * time.Second)
		if s := c.get(c.any(0), "b"); s.Node != "n1" {
			c.Errorf("b is %s on %s", s.State.Phase, s.Node)
		}
		c.completed(c.any(0), "b")

		c.cordon("n1", true)
		c.create(c.any(0), c.spec("c"), true)
		settle(time.Second)
		c.waits(c.any(0), "c", transfer.PauseSystemPolicy, "the node n1 is cordoned")
		c.kill("n2", true)
		c.cordon("n1", false)
		c.completed(c.any(0), "c")
	})
}

// TestClusterHostLimit checks that three nodes together stay within the connection limit of one
// host.
func TestClusterHostLimit(t *testing.T) {
	speedtest.Slow(t)
	t.Parallel()
	inCluster(t, 8, 0, func(c *testCluster) {
		c.config = func(cfg *actors.Config) {
			cfg.HostRules = actorstest.HostConnections(6)
			cfg.Slots = 32
		}
		for i := range 3 {
			c.start(fmt.Sprintf("n%d", i+1))
		}
		c.slow()
		ids := c.createMany(40)
		for i, id := range ids {
			c.completed(c.any(i), id)
		}
		if _, most := c.source.Active(); most > 6 {
			c.Errorf("%d connections at a time to a host that takes 6", most)
		}
	})
}

// TestClusterHostLimitOfTheDead kills a node that held all connections to a host. Its transfers
// need not wait for its leases to expire.
func TestClusterHostLimitOfTheDead(t *testing.T) {
	t.Parallel()
	inCluster(t, 8, 0, func(c *testCluster) {
		c.config = func(cfg *actors.Config) {
			cfg.HostRules = actorstest.HostConnections(4)
			cfg.Slots = 32
		}
		for i := range 3 {
			c.start(fmt.Sprintf("n%d", i+1))
		}
		c.slow()
		ids := c.createMany(12, oneConnection)
		settle(3 * time.Second)
		running := map[string]int{}
		for i, id := range ids {
			if snap := c.get(c.any(i), id); snap.State.Phase == transfer.PhaseRunning {
				running[snap.Node]++
			}
		}
		busiest := slices.MaxFunc(slices.Collect(maps.Keys(running)), func(a, b string) int { return running[a] - running[b] })
		c.kill(busiest, true)
		settle(time.Second)
		now := 0
		for i, id := range ids {
			if c.get(c.any(i), id).State.Phase == transfer.PhaseRunning {
				now++
			}
		}
		if now < 3 {
			c.Errorf("%d run a second after the death of %s, which ran %d of 4", now, busiest, running[busiest])
		}
		for i, id := range ids {
			c.completed(c.any(i), id)
		}
	})
}

// TestClusterRetryAfter checks that all nodes stop sending requests when a host sends Retry-After
// to one node.
func TestClusterRetryAfter(t *testing.T) {
	t.Parallel()
	inCluster(t, 4, 3, func(c *testCluster) {
		var refused atomic.Int32
		c.source.Script = func(int, backend.Request) actorstest.Answer {
			if refused.Add(1) == 1 {
				return actorstest.Answer{Err: &errcode.Error{Code: errcode.StatusRetry, Status: 429, RetryAfter: 30 * time.Second}}
			}
			return actorstest.Answer{}
		}
		settle(5 * time.Second)
		c.create(c.any(0), c.spec("first", oneConnection), true)
		settle(2 * time.Second)
		ids := c.createMany(12, oneConnection)
		settle(25 * time.Second)
		if n := len(c.source.Requests()); n != 1 {
			c.Errorf("%d requests to a host that wants to be left alone", n)
		}
		for i, id := range append(ids, "first") {
			c.completed(c.any(i), id)
		}
	})
}
