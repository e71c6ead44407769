package ownership

import (
	"strconv"
	"time"

	recordpb "godwit/protos/godwit/record/v1"
	"godwit/storage"
)

// finish is when the work on a shard ends, and the number of the Orders.
type finish struct {
	at     time.Time
	number uint64
}

// simNode is a simulated node.
type simNode struct {
	*simulation
	number, lives int
	dead          bool
	// The times until which faults last.
	pausedTo, cutTo, blindTo, left, noWorkTo, barredTo time.Time
	blind                                              [historyNodes]bool

	self Owner
	// renewed is the last acknowledged renewal, zero before the first and while the lease is idle.
	// Lateness counts from due; late is when the lease was last late.
	renewed, due, late, polled time.Time
	idle, idleWritten, poked   bool
	portRefused                bool
	// impaired means that the lease is late, or that an idle lease could not be read.
	impaired     bool
	leaseVersion int
	// misjudged is the incarnation of this process that was revoked while alive, because its port
	// refused connections.
	misjudged Owner

	held      *heldShards
	finishing map[int]finish
	claimed   map[int]transferRecord
	seen      leases
	phase     int
	table     Table
	version   int
	read      time.Time
	copies    []Table
}

// restart starts a new incarnation.
func (p *simNode) restart() {
	p.lives++
	p.self = Owner{strconv.Itoa(p.number), strconv.Itoa(p.lives)}
	p.held = newHeldShards(p.self, historyShards)
	p.finishing = map[int]finish{}
	p.claimed = map[int]transferRecord{}
	p.renewed = time.Time{}
	p.due = p.now
	p.idle = false
	p.idleWritten = false
	p.phase = 0
	p.seen = leases{}
	p.copies = nil
}

func (p *simNode) holdsLease() bool {
	return p.now.Sub(p.renewed) < leaseTimeout || (p.idle && p.broken == idleWork)
}

// mayWork reports whether the guard allows a write.
func (p *simNode) mayWork(shard int) bool {
	return !p.dead && !p.now.Before(p.pausedTo) && p.held.isActive(shard) && p.holdsLease()
}

func (p *simNode) mayWrite() bool { return !p.now.Before(p.refusesWritesTo) }

// replyLost reports whether the response to a successful write is lost.
func (p *simNode) replyLost() bool { return p.rand.IntN(40) == 0 }

// step makes one request to the store and handles the response.
func (p *simNode) step() {
	if p.dead {
		p.dead = false
		p.portRefused = false
		p.misjudged = Nobody
		p.restart()
	}
	if !p.idle && p.now.Sub(p.due) >= leaseTimeout {
		p.late = p.now
		p.impaired = true
	}
	for shard, f := range p.finishing {
		if !p.now.Before(f.at) {
			delete(p.finishing, shard)
			p.held.finished(shard, f.number)
		}
	}
	if p.now.Before(p.cutTo) && p.idle && p.now.Sub(p.polled) >= idlePoll {
		p.impaired = true
		p.poked = true
	}
	if p.now.Before(p.cutTo) || p.keepLease() {
		return
	}
	switch p.phase {
	case 0:
		p.readTable()
	case 1:
		if p.broken != earlyLease || p.rand.IntN(10) == 0 {
			p.readLeases()
		}
	case 2:
		p.writeLeases()
	case 3:
		p.writeTable()
		p.work()
	}
	p.phase = (p.phase + 1) % 4
}

// keepLease renews the lease or reads an idle one, and reports whether it has written.
func (p *simNode) keepLease() bool {
	if p.idleWritten && p.now.Sub(p.polled) >= idlePoll && p.broken != deafWhileIdle {
		p.polled = p.now
		p.poked = p.leases[p.number].version != p.leaseVersion
	}
	switch rests := !p.poked && p.now.Before(p.noWorkTo) && !p.now.Before(p.blindTo); {
	case p.idle && !rests:
		p.idle = false
		p.idleWritten = false
		p.due = p.now
	case !p.idle && rests && !p.renewed.IsZero() && p.now.Sub(p.renewed) >= renewEvery:
		p.idle = true
		p.renewed = time.Time{}
		p.seen = leases{}
	}
	if p.idleWritten || p.now.Sub(p.renewed) < renewEvery || !p.mayWrite() {
		return false
	}
	p.renew()
	return true
}

func (p *simNode) renew() {
	stored := &p.leases[p.number]
	if stored.GetIncarnation() == p.self.Incarnation && stored.GetRevokedBy() != "" && p.broken != blindRenewal {
		p.portRefused = stored.GetPortRefused() && p.broken != forgottenRefusal
		p.restart()
		return
	}
	lease := &recordpb.Lease{
		Node: p.self.Node, Incarnation: p.self.Incarnation, Renewals: stored.GetRenewals() + 1, Idle: p.idle, PortRefused: p.portRefused,
	}
	SetTimeout(lease, leaseTimeout)
	if p.broken == shortExpiry {
		SetTimeout(lease, leaseTimeout/3)
	}
	*stored = storedLease{lease, stored.version + 1}
	switch {
	case p.replyLost():
	case p.idle:
		p.idleWritten = true
		p.leaseVersion = stored.version
		p.polled = p.now
	default:
		p.renewed = p.now
		p.due = p.now
		p.poked = false
		p.impaired = false
	}
}

func (p *simNode) leaving() bool { return p.now.Before(p.left) }

func (p *simNode) yields(int) bool { return p.leaving() }

func (p *simNode) readTable() {
	p.table = p.simulation.table
	p.version = p.simulation.version
	p.read = p.now
	p.applyTable()
	p.copies = append(p.copies, p.table)
	if p.broken == staleTable && len(p.copies) > 5 && p.rand.IntN(20) == 0 {
		p.table = p.copies[len(p.copies)-5]
		p.applyTable()
	}
}

func (p *simNode) applyTable() {
	orders := p.held.apply(p.table, &view{Yields: p.yields, Barred: p.bars})
	for _, n := range orders.Begin {
		delete(p.claimed, n)
	}
	for _, n := range orders.Finish {
		p.finishing[n] = finish{p.now.Add(finishTime), orders.Number}
	}
	for _, n := range orders.Stop {
		delete(p.finishing, n)
	}
}

// reaches reports whether gossip shows another node as alive.
func (p *simNode) reaches(i int) bool {
	return i == p.number || (!p.nodes[i].dead && (!p.blind[i] || !p.now.Before(p.blindTo)))
}

// lacksStore reports whether a node announces that it has lost the store.
func (p *simNode) lacksStore() bool { return p.impaired && p.broken != silentLoss }

// bars reports whether this node denies shards to another node, which itself wants them.
func (p *simNode) bars(o Owner) bool {
	return o.Node != p.self.Node && p.now.Before(p.node(o).barredTo)
}

// suspects reports whether the lease of an owner is examined. A pause or the loss of the store is noticed
// at once, which is the worst case for safety. With lastingFaults, the owner must announce the loss.
func (p *simNode) suspects(o Owner) bool {
	other := p.node(o)
	lost := other.lacksStore() || (p.scenario != lastingFaults && p.now.Before(other.cutTo))
	return o != p.self && (o != other.self || !p.reaches(other.number) || p.now.Before(other.pausedTo) || lost)
}

// readLeases reads all leases, unless the node is idle: a node that examines leases is awake.
func (p *simNode) readLeases() {
	for _, stored := range p.leases {
		if stored.Lease != nil && !p.idle {
			p.seen.observe(stored.GetNode(), observedLease{Lease: stored.Lease, Version: storage.Version(strconv.Itoa(stored.version))}, p.now, p.now)
		}
	}
}

func (p *simNode) evidence(o Owner) evidence {
	other := p.node(o)
	e := evidence{Known: p.read, Late: p.late}
	e.Refused = (other.dead && other.lives%2 == 0) || (p.scenario == rejectingFirewall && !p.reaches(other.number) && !other.dead)
	switch p.broken {
	case earlyLease:
		e.Known = time.Time{}
	case outageCounts:
		e.Late = time.Time{}
	}
	return e
}

// writeLeases wakes and revokes the leases of suspects nodes.
func (p *simNode) writeLeases() {
	for i, other := range p.nodes {
		seen := p.seen[other.self.Node]
		stored := &p.leases[i]
		if seen == nil || !p.mayWrite() {
			continue
		}
		o := Owner{other.self.Node, seen.Lease.GetIncarnation()}
		e := p.evidence(o)
		decision := p.seen.judge(o, e)
		current := seen.Version == storage.Version(strconv.Itoa(stored.version))
		switch {
		case i == p.number || !p.suspects(o):
		case decision == wake && current:
			*stored = storedLease{Woken(seen.Lease), stored.version + 1}
		case decision == revoke && p.broken != noRevocation && (current || p.broken == blindRevocation):
			p.checkRevocation(other, o, e.Refused && !seen.Lease.GetPortRefused())
			*stored = storedLease{Revoked(seen.Lease, o, p.self.Node, e.Refused), stored.version + 1}
		}
	}
}

// checkRevocation checks that a live node does not lose its lease because of an outage of all
// nodes, and loses it at most once because its port refused connections.
func (p *simNode) checkRevocation(victim *simNode, o Owner, onRefusal bool) {
	switch {
	case victim.dead || victim.self != o:
	case p.scenario == storeOutages:
		p.violate("the lease of %v is revoked, although it reaches the store whenever the others do", o)
	case onRefusal && victim.misjudged != Nobody:
		p.violate("the lease of %v is revoked after a second misleading refusal", o)
	case onRefusal:
		victim.misjudged = o
	}
}

// ended reports whether the shards of an owner may be taken.
func (p *simNode) ended(o Owner) bool {
	if !p.suspects(o) {
		return false
	}
	e := p.evidence(o)
	decision := p.seen.judge(o, e)
	return decision == Ended || (decision == revoke && p.broken == noRevocation)
}

func (p *simNode) writeTable() {
	plan, changed := p.held.plan(p.table, p.view())
	if !changed || !p.holdsLease() || !p.mayWrite() || p.version != p.simulation.version {
		return
	}
	p.checkMoves(plan)
	p.simulation.table = plan
	p.simulation.version = p.version + 1
	if !p.replyLost() {
		p.table = plan
		p.version = p.simulation.version
		p.applyTable()
	}
}

// checkMoves checks that outages of the store for all nodes move no shard.
func (p *simNode) checkMoves(plan Table) {
	for n, row := range p.table {
		if p.scenario == onlyOutages && p.settled && plan[n] != row {
			p.violate("%v changes shard %d from %v to %v", p.self, n, row, plan[n])
		}
	}
}

// work reads the record of each shard, or publishes the transfer that it has read.
func (p *simNode) work() {
	for shard := range historyShards {
		claim, claimed := p.claimed[shard]
		stored := &p.records[shard]
		switch {
		case !p.mayWork(shard) || !p.mayWrite():
		case !claimed || (claim.version != stored.version && p.broken != blindPublish):
			p.claimed[shard] = *stored
		case claim.next < p.published[shard]:
			p.violate("%v publishes transfer %d of shard %d again", p.self, claim.next, shard)
		default:
			*stored = transferRecord{stored.version + 1, claim.next + 1}
			p.claimed[shard] = *stored
			p.published[shard] = stored.next
		}
	}
}

func (p *simNode) view() *view {
	proposed := make([]string, historyShards)
	best := make([]int, historyShards)
	members := map[string]Owner{}
	for i, other := range p.nodes {
		if !p.reaches(i) || other.leaving() || p.bars(other.self) || other.lacksStore() {
			continue
		}
		members[other.self.Node] = other.self
		for n := range proposed {
			if score := (i*7+n*5)%11 + 1; score > best[n] {
				proposed[n] = other.self.Node
				best[n] = score
			}
		}
	}
	return &view{
		Proposed: proposed, Yields: p.yields, Ended: p.ended,
		Successors: successors(p.table, func(o Owner) bool { return members[o.Node] == o && !p.ended(o) }),
		Releases: func(o Owner) bool {
			other := p.node(o)
			return p.bars(o) || (p.reaches(other.number) && (!other.lacksStore() || p.broken == requestWithoutStore))
		},
		Barred: p.bars,
	}
}
