package systemtest

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"godwit/actors"
	"godwit/actors/actorstest"
	"godwit/actors/internal/sharding/ownership"
	"godwit/actors/record"
	"godwit/internal/faulttest"
	"godwit/storage/backend"
	"godwit/transfer/group"
	"godwit/transfer/request"
)

// Cluster is a simulated cluster whose nodes share a state store. The test controls the topology and can drop messages
// between nodes.
type Cluster struct {
	*Bubble
	Mu      sync.Mutex
	Systems map[string]*actors.System
	members map[string]*actors.Member
	// Cut drops messages between two nodes.
	Cut hook[func(from, to string) bool]
	// Refused breaks the connection before a message is sent.
	Refused hook[func(to, kind string) bool]
	// arrives is called before each message is handled. Silent reports whether to drop the response to a message.
	arrives hook[func(to, kind string)]
	Silent  hook[func(kind string) bool]
	// Calls counts the messages of each kind.
	Calls   map[string]int
	version uint64
	hits    *faulttest.Counter
}

// hook is a function that a test can replace while nodes call it.
type hook[F any] struct {
	f    atomic.Pointer[F]
	hits *faulttest.Counter
}

func (h *hook[F]) Set(f F) {
	h.hits.Expect(f)
	h.f.Store(&f)
}

func (h *hook[F]) get() (f F) {
	if p := h.f.Load(); p != nil {
		f = *p
	}
	return f
}

// InCluster runs a test in virtual time, with nodes named n1, n2 and so on.
func InCluster(t *testing.T, parts, nodes int, test func(c *Cluster)) {
	t.Helper()
	InBubble(t, parts, func(b *Bubble) {
		c := &Cluster{Bubble: b, Systems: map[string]*actors.System{}, members: map[string]*actors.Member{}, Calls: map[string]int{}}
		c.hits = faulttest.For(b.T)
		c.Cut.hits = c.hits
		c.Refused.hits = c.hits
		c.Silent.hits = c.hits
		for i := range nodes {
			c.Start(fmt.Sprintf("n%d", i+1))
		}
		test(c)
	})
}

// peers sends the messages of one node.
type peers struct {
	cluster *Cluster
	name    string
}

func (n peers) Call(ctx context.Context, to actors.Member, kind string, body []byte) ([]byte, error) {
	c := n.cluster
	c.Mu.Lock()
	target := c.Systems[to.Name]
	member := c.members[to.Name]
	c.Calls[kind]++
	cut := c.Cut.get()
	refuse := c.Refused.get()
	arrives := c.arrives.get()
	lost := cut != nil && cut(n.name, to.Name)
	refused := refuse != nil && refuse(to.Name, kind)
	c.Mu.Unlock()
	c.hits.Count(cut, lost)
	c.hits.Count(refuse, refused)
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
	c.Mu.Lock()
	defer c.Mu.Unlock()
	if silent := c.Silent.get(); silent != nil && silent(kind) {
		c.hits.Count(silent, true)
		return nil, errors.New("the answer was lost")
	}
	return answer, err
}

// Start starts a node, and announces it to the others.
func (c *Cluster) Start(name string) *actors.System {
	c.Helper()
	sys := c.launch(name)
	c.Mu.Lock()
	c.Systems[name] = sys
	c.Mu.Unlock()
	c.announceTopology()
	if err := sys.AwaitLoaded(c.Context()); err != nil {
		c.Fatal(err)
	}
	return sys
}

func (c *Cluster) launch(name string) *actors.System {
	c.Helper()
	old := c.Config
	c.Config = func(cfg *actors.Config) {
		if old != nil {
			old(cfg)
		}
		cfg.Node = name
		cfg.Peers = peers{c, name}
		cfg.Incarnation = name + "/" + cfg.Incarnation
		cfg.OnSelfChanged = func(self ownership.Self) { c.became(name, self) }
		cfg.HandoverGrace = 2 * time.Second
	}
	defer func() { c.Config = old }()
	return c.Node()
}

// became updates the topology after a node's identity or role changes, simulating gossip.
func (c *Cluster) became(name string, self ownership.Self) {
	c.Mu.Lock()
	m := &actors.Member{Name: name, Incarnation: self.Incarnation, Epoch: self.Epoch, State: actors.MemberAlive, RemoteAddr: name}
	if self.Role.Draining {
		m.State = actors.MemberDraining
	}
	m.Cordoned = self.Role.Cordoned
	c.members[name] = m
	c.Mu.Unlock()
	c.announceTopology()
}

// announceTopology sends the current topology to all nodes.
func (c *Cluster) announceTopology() { c.announceTopologyExceptTo("") }

// announceTopologyExceptTo sends the current topology to all nodes but one.
func (c *Cluster) announceTopologyExceptTo(blind string) {
	c.Mu.Lock()
	defer c.Mu.Unlock()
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
	for name, sys := range c.Systems {
		if name != blind {
			sys.SetTopology(t)
		}
	}
}

// Kill stops a node abruptly, like kill -9. If proof is set, the other nodes see its port as closed and conclude that
// the process has exited. Otherwise the node is merely unreachable.
func (c *Cluster) Kill(name string, proof bool) {
	c.Helper()
	c.crashUnnoticed(name, proof)
	c.announceTopology()
}

// crashUnnoticed is like kill, but does not announce the new topology to the other nodes.
func (c *Cluster) crashUnnoticed(name string, proof bool) {
	c.Helper()
	c.Mu.Lock()
	sys := c.Systems[name]
	delete(c.Systems, name)
	c.members[name].State = actors.MemberDead
	c.members[name].Gone = proof
	c.Mu.Unlock()
	sys.Abandon()
}

// Any returns one of the running nodes, selected by i modulo the number of nodes.
func (c *Cluster) Any(i int) *actors.System {
	c.Mu.Lock()
	defer c.Mu.Unlock()
	var names []string
	for name := range c.Systems {
		names = append(names, name)
	}
	slices.Sort(names)
	return c.Systems[names[i%len(names)]]
}

// GetAll requests transfers in parallel, because each response may be slow if the transfer's node
// is gone.
func (c *Cluster) GetAll(ids []string) []*record.View {
	c.Helper()
	out := make([]*record.View, len(ids))
	var calls sync.WaitGroup
	for i, id := range ids {
		calls.Go(func() {
			var err error
			if out[i], err = c.Any(i).Get(c.Context(), id); err != nil {
				c.Errorf("get %s: %v", id, err)
			}
		})
	}
	calls.Wait()
	return out
}

// Slow limits each connection to one part per second.
func (c *Cluster) Slow() {
	c.Source.Script = func(int, backend.Request) actorstest.Answer { return actorstest.Answer{Rate: PartSize} }
}

// CreateMany starts n transfers through all nodes in turn, and returns their IDs.
func (c *Cluster) CreateMany(n int, change ...func(*request.Spec)) []string {
	c.Helper()
	var ids []string
	for i := range n {
		id := fmt.Sprintf("t%03d", i)
		c.Create(c.Any(i), c.Spec(id, change...), true)
		ids = append(ids, id)
	}
	return ids
}

// OneConnection limits a transfer to one connection.
func OneConnection(s *request.Spec) { s.Connections = 1 }

// Owners returns how many of the given transfers each node owns.
func (c *Cluster) Owners(ids []string) map[string]int {
	c.Helper()
	out := map[string]int{}
	for i, id := range ids {
		out[c.Get(c.Any(i), id).Node]++
	}
	return out
}

// OfGroup returns an option that adds a transfer to the named transfer group and limits it to one connection.
func OfGroup(name string) func(*request.Spec) {
	return func(s *request.Spec) {
		s.Group = name
		s.Connections = 1
	}
}

// Group creates a transfer group, which is parallel by default.
func (c *Cluster) Group(spec group.Spec) {
	c.Helper()
	if spec.Behavior == "" {
		spec.Behavior = group.Parallel
	}
	if spec.Behavior == group.Serialized {
		spec.Limit = 1
	}
	if _, created, err := c.Any(2).CreateGroup(c.Context(), spec); err != nil || !created {
		c.Fatalf("group %s: %v, created %v", spec.Name, err, created)
	}
}

// Change applies change to the named transfer group.
func (c *Cluster) Change(name string, change group.Change) {
	c.Helper()
	if _, err := c.Any(0).ChangeGroup(c.Context(), name, change, ""); err != nil {
		c.Fatalf("change group %s: %v", name, err)
	}
}

// Running returns the ids of the running transfers.
func (c *Cluster) Running(ids []string) []string {
	c.Helper()
	var out []string
	for _, id := range ids {
		if c.Get(c.Any(0), id).State.Phase.Status() == "RUNNING" {
			out = append(out, id)
		}
	}
	return out
}
