package cluster

import (
	"fmt"
	"log/slog"
	"math/rand/v2"
	"slices"
	"sync"

	"github.com/hashicorp/memberlist"
)

// gossip implements memberlist's delegate interfaces. The callbacks only copy their arguments into the
// instance table, because they run under memberlist's locks and memberlist reuses the arguments.
type gossip struct {
	instances *instanceTable
	ours      Meta
	log       *slog.Logger
	often     *limiter
	loads     loadTable

	mu   sync.Mutex
	meta []byte
	// rejectedJoins holds the errors of recently rejected joins, because memberlist passes on only the error text.
	rejectedJoins []*ForeignError
}

// maxForeign is the maximum number of rejected joins to remember.
const maxForeign = 16

func (g *gossip) setMeta(meta []byte) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.meta = meta
}

// NodeMeta implements memberlist.Delegate.
func (g *gossip) NodeMeta(int) []byte {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.meta
}

// NotifyMsg implements memberlist.Delegate. It handles leave messages and load reports.
func (g *gossip) NotifyMsg(body []byte) {
	if id := decodeLeaving(body); id != "" {
		g.instances.left(id)
		return
	}
	g.loads.receive(body)
}

// GetBroadcasts implements memberlist.Delegate. This package has no broadcasts.
func (g *gossip) GetBroadcasts(int, int) [][]byte { return nil }

// LocalState implements memberlist.Delegate. It relays leave messages to nodes that missed them,
// such as a node that was just joining.
func (g *gossip) LocalState(bool) []byte { return encodeLeft(g.instances.departed()) }

// MergeRemoteState implements memberlist.Delegate.
func (g *gossip) MergeRemoteState(body []byte, _ bool) {
	for _, id := range decodeLeft(body) {
		g.instances.left(id)
	}
}

// NotifyJoin implements memberlist.EventDelegate.
func (g *gossip) NotifyJoin(n *memberlist.Node) { g.NotifyUpdate(n) }

// NotifyUpdate implements memberlist.EventDelegate.
func (g *gossip) NotifyUpdate(n *memberlist.Node) {
	if meta, joining, err := decodeMeta(n.Meta); err == nil {
		g.instances.alive(n.Name, n.Addr, n.Port, meta, joining)
	}
}

// NotifyLeave implements memberlist.EventDelegate. memberlist does not report whether the node crashed
// or left gracefully, so a node sends a separate leave message before it leaves.
func (g *gossip) NotifyLeave(n *memberlist.Node) {
	g.instances.dead(n.Name)
	g.loads.forget(n.Name)
}

// NotifyAlive implements memberlist.AliveDelegate. It prevents nodes from other clusters from
// joining through gossip.
func (g *gossip) NotifyAlive(n *memberlist.Node) error {
	if foreign := g.check(n); foreign != nil {
		return foreign
	}
	return nil
}

// NotifyMerge implements memberlist.MergeDelegate. Both sides reject a join if any of the peer's
// live nodes belongs to another cluster.
func (g *gossip) NotifyMerge(peers []*memberlist.Node) error {
	for _, n := range peers {
		if n.State == memberlist.StateLeft {
			g.instances.left(n.Name)
		}
		if n.State != memberlist.StateAlive {
			continue
		}
		if foreign := g.check(n); foreign != nil {
			g.mu.Lock()
			defer g.mu.Unlock()
			g.rejectedJoins = append(g.rejectedJoins, foreign)
			g.rejectedJoins = g.rejectedJoins[max(0, len(g.rejectedJoins)-maxForeign):]
			return foreign
		}
	}
	return nil
}

// check returns an error if n does not belong to this cluster. It also logs the error, subject to
// rate limiting.
func (g *gossip) check(n *memberlist.Node) *ForeignError {
	node := nameOf(n.Name)
	addr := n.Address()
	theirs, _, err := decodeMeta(n.Meta)
	foreign := g.ours.differs(theirs, node, addr)
	if err != nil {
		foreign = &ForeignError{Node: node, Addr: addr, Field: FieldMeta}
	}
	if foreign != nil && g.often.allow("foreign "+addr) {
		g.log.Warn("rejected node that does not belong to this cluster",
			slog.String("node", node), slog.String("addr", addr),
			slog.String("reason", fmt.Sprint(foreign)))
	}
	return foreign
}

// joinErrors returns the errors of recently rejected joins.
func (g *gossip) joinErrors() []*ForeignError {
	g.mu.Lock()
	defer g.mu.Unlock()
	return slices.Clone(g.rejectedJoins)
}

// spreadTo is the number of nodes that are notified immediately after a change.
const spreadTo = 3

// spread speeds up the propagation of a change by pinging a few nodes immediately. Pending broadcasts are piggybacked on the
// pings. The recipients do the same, and regular gossip reaches the remaining nodes.
func (c *Cluster) spread() {
	others := c.instances.others(c.id)
	rand.Shuffle(len(others), func(i, j int) { others[i], others[j] = others[j], others[i] })
	givenUp := c.instances.justGivenUp()
	if len(givenUp) > 0 && len(others) > 0 {
		// A node that appears dead may have left gracefully. Sync state with another node to find out.
		c.wg.Go(func() { _ = c.join(others[0].addr()) })
	}
	for _, other := range others[:min(len(others), spreadTo)] {
		c.wg.Go(func() { c.ping(other) })
	}
	// These nodes may have been declared dead by mistake, so ping each one twice. A live node learns from the first
	// ping that it was declared dead, and refutes that in its reply to the second, before the topology is updated.
	for _, other := range givenUp {
		c.wg.Go(func() {
			if c.ping(other) {
				c.ping(other)
			}
		})
	}
}
