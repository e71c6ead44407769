package cluster

import (
	"math"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/memberlist"
	"google.golang.org/protobuf/proto"

	"godwit/cluster/placement"
	clusterv1 "godwit/protos/godwit/cluster/v1"
)

// A node's load changes several times per second, which is too often to include it in Meta: every
// node retransmits each Meta update many times. Instead, a node sends each load report directly to
// its peers in a single datagram. Probe responses also carry the current load, which compensates
// for lost datagrams.

// loadFanout is the number of peers that receive each load report. Larger clusters use round-robin.
const loadFanout = 7

// loadTable holds the most recent load reported by each node instance.
type loadTable struct {
	mu sync.Mutex
	// payload is this node's encoded load report, or nil if none was set yet.
	payload        []byte
	byID           map[string]reportedLoad
	cursor         int // round-robin position in the list of peers
	cursorAtChange int // value of cursor when the load last changed
}

type reportedLoad struct {
	placement.Load
	sequence uint64
}

// SetLoad sends this node's load to its peers. In a large cluster, it takes several calls to reach
// all of them.
func (c *Cluster) SetLoad(load placement.Load) {
	helped := c.gossip.loads.setOwn(c.id, load)
	isPartner := func(other instance, reported placement.Load) bool {
		return other.name == helped || other.name == load.Helps || reported.Helps == c.cfg.Name
	}
	c.sendLoad(c.gossip.loads.recipients(c.id, c.instances.others(c.id), isPartner))
}

// recipients returns the peers that should receive the next load report: the next few in round-robin order, plus those
// for which isPartner returns true. It returns nil once every peer has been sent the current load. others must be
// sorted by ID.
func (t *loadTable) recipients(self string, others []instance, isPartner func(instance, placement.Load) bool) (to []instance) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.cursor-t.cursorAtChange >= len(others) {
		return nil
	}
	successor := max(0, slices.IndexFunc(others, func(other instance) bool { return other.id > self }))
	for i := range others {
		other := others[(successor+t.cursor+i)%len(others)]
		if i < loadFanout || isPartner(other, t.byID[other.id].Load) {
			to = append(to, other)
		}
	}
	t.cursor += min(loadFanout, len(others))
	return to
}

// sendLoad sends this node's load report to the given peers.
func (c *Cluster) sendLoad(to []instance) {
	note := c.gossip.AckPayload()
	if note == nil || c.ctx.Err() != nil {
		return
	}
	for _, other := range to {
		_ = c.list.SendBestEffort(&memberlist.Node{Name: other.id, Addr: other.ip, Port: other.port}, note) // resent with the next probe
	}
}

// Loads returns the load of each live node, including this one, keyed by name. Nodes that have not
// reported a load are omitted.
func (c *Cluster) Loads() map[string]placement.Load {
	counted := current(c.instances.snapshot(c.cfg.DeadRetention))
	t := &c.gossip.loads
	t.mu.Lock()
	defer t.mu.Unlock()
	loads := map[string]placement.Load{}
	for _, l := range counted {
		if reported, ok := t.byID[l.id]; ok && l.gossip == gossipAlive {
			loads[l.name] = reported.Load
		}
	}
	return loads
}

// setOwn updates this node's load. It returns the previous value of Load.Helps, which names the node whose jobs this
// node had offered to take.
func (t *loadTable) setOwn(id string, load placement.Load) (helped string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	last, known := t.byID[id]
	if known && last.Load == load {
		return last.Helps
	}
	next := reportedLoad{load, last.sequence + 1}
	note, err := proto.Marshal(&clusterv1.Note{Kind: &clusterv1.Note_Load{Load: encodeLoad(id, next)}})
	if err != nil {
		return last.Helps // encoding fails only if the name is not valid UTF-8
	}
	t.payload = note
	t.put(id, next)
	t.cursorAtChange = t.cursor
	return last.Helps
}

// receive decodes and stores a load report, unless a newer one is already stored. It ignores other
// message types.
func (t *loadTable) receive(body []byte) {
	var note clusterv1.Note
	if proto.Unmarshal(body, &note) != nil || note.GetLoad() == nil {
		return
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	if wire := note.GetLoad(); wire.GetSequence() > t.byID[wire.GetSender()].sequence {
		t.put(wire.GetSender(), reportedLoad{decodeLoad(wire), wire.GetSequence()})
	}
}

func (t *loadTable) put(id string, load reportedLoad) {
	if t.byID == nil {
		t.byID = map[string]reportedLoad{}
	}
	t.byID[id] = load
}

// forget removes the load report of a stopped node instance.
func (t *loadTable) forget(id string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	delete(t.byID, id)
}

// AckPayload implements memberlist.PingDelegate.
func (g *gossip) AckPayload() []byte {
	g.loads.mu.Lock()
	defer g.loads.mu.Unlock()
	return g.loads.payload
}

// NotifyPingComplete implements memberlist.PingDelegate.
func (g *gossip) NotifyPingComplete(_ *memberlist.Node, _ time.Duration, payload []byte) {
	g.loads.receive(payload)
}

func encodeLoad(id string, l reportedLoad) *clusterv1.Load {
	wire := &clusterv1.Load{
		Sender:        id,
		Sequence:      l.sequence,
		Slots:         int64(l.Slots),
		Running:       int64(l.Running),
		Waiting:       int64(l.Waiting),
		WaitingHigh:   int64(l.WaitingHigh),
		Preemptible:   int64(l.Preemptible),
		Turnover:      int64(l.Turnover),
		TurnoverHigh:  int64(l.TurnoverHigh),
		Remaining:     l.Remaining,
		Rate:          l.Rate,
		Closed:        l.Closed,
		Moving:        l.Moving,
		Speed:         l.Speed,
		Server:        l.Server,
		SlowSource:    l.SlowSource,
		Helps:         l.Helps,
		SpareLossless: l.Spare.Lossless,
		SpareLossy:    l.Spare.Lossy,
	}
	for _, o := range l.Offers {
		wire.Offers = append(wire.Offers, &clusterv1.Load_Offer{Total: o.Total, Smallest: o.Smallest})
	}
	return wire
}

func decodeLoad(wire *clusterv1.Load) placement.Load {
	count := func(n int64) int { return int(min(max(n, 0), math.MaxInt32)) }
	l := placement.Load{
		Slots:        count(wire.GetSlots()),
		Running:      count(wire.GetRunning()),
		Waiting:      count(wire.GetWaiting()),
		WaitingHigh:  count(wire.GetWaitingHigh()),
		Preemptible:  count(wire.GetPreemptible()),
		Turnover:     count(wire.GetTurnover()),
		TurnoverHigh: count(wire.GetTurnoverHigh()),
		Remaining:    max(0, wire.GetRemaining()),
		Rate:         max(0, wire.GetRate()),
		Closed:       wire.GetClosed(),
		Moving:       wire.GetMoving(),
		Speed:        max(0, wire.GetSpeed()),
		Server:       wire.GetServer(),
		SlowSource:   wire.GetSlowSource(),
		Helps:        wire.GetHelps(),
		Spare:        placement.Spare{Lossless: wire.GetSpareLossless(), Lossy: wire.GetSpareLossy()},
	}
	for i, o := range wire.GetOffers()[:min(len(wire.GetOffers()), len(l.Offers))] {
		l.Offers[i] = placement.Offer{Total: o.GetTotal(), Smallest: o.GetSmallest()}
	}
	return l
}
