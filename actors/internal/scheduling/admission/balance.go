package admission

import (
	"context"
	"maps"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"godwit/actors/internal/sharding/ownership"
	"godwit/actors/record"
	"godwit/cluster/placement"
)

// A node reports its load to the other nodes, and gives them shards as package placement decides.
// This file adds the delays that keep work from moving back and forth.

const (
	// tickInterval is how often a node with jobs examines its load; idleInterval is the interval
	// for a cluster member without jobs.
	tickInterval = 200 * time.Millisecond
	idleInterval = time.Second
	// turnoverTicks is about how long a move takes.
	turnoverTicks = 3
	// settleTime is how long after a move the loads of all nodes are assumed to reflect the move. A
	// shard that has not moved after moveTimeout resumes on this node.
	settleTime  = time.Second
	moveTimeout = 10 * time.Second
	// A borrowed shard, which the hash proposes for a different node, stays on this node for at
	// least minStay. By then the node has measured its speed with the new work.
	minStay = 5 * time.Second
	// For minStay after it has helped, a node keeps the jobs that end within finishOwn. They would only
	// occupy the next helper.
	finishOwn = 10 * time.Second
	// returnAfter is how long a borrowed shard may be idle before it is returned to the node that
	// the hash proposes.
	returnAfter = 30 * time.Second
	// A node gives up its shards when it has had a shortage for shortAfter while another node accepted
	// work. By then all nodes have reported a shortage that they share, such as a full network disk.
	// It takes shards again after recoverAfter without the shortage, which its work may have caused.
	shortAfter   = 6 * time.Second
	recoverAfter = 30 * time.Second
)

// Gossip exchanges loads with the other nodes. Implementations must be safe for concurrent use and
// must not block.
type Gossip interface {
	// SetLoad reports the load of this node.
	SetLoad(placement.Load)
	// Loads returns a new map with the last reported loads, by node.
	Loads() map[string]placement.Load
}

// Balancing is what a node needs to move work to others.
type Balancing struct {
	Gossip Gossip
	// Owners returns the last known owners of all shards, or nil.
	Owners func() ownership.Table
	// Capacity returns the node's limit in bytes per second, 0 for none, and reports whether the
	// node would pause new work.
	Capacity func() (rate int64, closed bool)
	// Transferred returns how many bytes the jobs of the node have transferred so far.
	Transferred func() int64
	// Constrained reports whether the node lacks disk space or memory. Short is told when the node
	// must give up its shards for that reason, and when that ends.
	Constrained func() bool
	Short       func(bool)
	// Give starts to move shards, and returns those that cannot move now.
	Give func(ctx context.Context, gifts []Gift) (refused []int)
}

// Gift is a shard that moves to another node.
type Gift struct {
	Shard int
	To    ownership.Owner
	// Running are its jobs that have a slot. All of them can resume.
	Running []string
	// Stuck are the records for which the shard is diverted, if it is. Diversions is then for the recipient.
	Stuck      []string
	Diversions Keep
}

type (
	// Place asks which node should get a new job. The response is Placed.
	Place struct{}
	// Placed is the response to Place. Node is "" if the loads are not known.
	Placed struct{ Node string }
	// giftsRefused has the result of Balancing.Give.
	giftsRefused struct{ shards []int }
)

// balancer is the state of balancing on one node.
type balancer struct {
	// freed has the slots that were freed in each of the last ticks.
	freed       [turnoverTicks]freedSlots
	speedometer placement.Speedometer
	// helps is the last value of Load.Helps. anyBusy means that some node has work, and may soon need help.
	helps   string
	anyBusy bool
	// helped is when the node that this one helps last gave shards away.
	helped time.Time
	// intent holds the nodes' loads from the last tick if those loads called for a move. Otherwise
	// it is nil.
	intent map[string]placement.Load
	// leaving are the shards that were given away and are still here, with their deadlines.
	leaving map[int]time.Time
	// unrequested is the last time at which no other node requested a shard of this one.
	unrequested time.Time
	// movingUntil is the time until which the load of this node has the Moving flag.
	movingUntil time.Time
	borrowed    map[int]*stay
	kept        map[int]*kept
	// refused has the time until which a shard is not offered again.
	refused map[int]time.Time
	// placed counts the answers to Place since placedSince.
	placed      map[string]int
	placedSince time.Time
	// short is the last value for Balancing.Short. shortChanging is the time since which the opposite
	// has been true, or zero.
	short         bool
	shortChanging time.Time
}

// stay is when a borrowed shard arrived, and when it last had work.
type stay struct{ arrived, used time.Time }

func newBalancer() *balancer {
	return &balancer{
		unrequested: time.Now(),
		leaving:     map[int]time.Time{},
		borrowed:    map[int]*stay{},
		kept:        map[int]*kept{},
		refused:     map[int]time.Time{},
		placed:      map[string]int{},
	}
}

// active reports whether the balancer needs the next tick soon.
func (b *balancer) active(now time.Time) bool {
	return b.anyBusy || b.helps != "" || len(b.leaving) > 0 || b.freed != [turnoverTicks]freedSlots{} || now.Before(b.movingUntil.Add(tickInterval))
}

// balance reports the load of this node, and gives shards away if that is worthwhile.
func (s *slots) balance(ctx actor.Context, now time.Time) {
	b := s.balancer
	table := s.cfg.Balancing.Owners()
	running := s.scheduler.runningByShard()
	calm := s.followOwners(table, running, now)
	load, work := s.scheduler.load(func(w placement.Work) bool { return calm && b.mayMove(w, now) })
	copy(b.freed[1:], b.freed[:])
	b.freed[0] = s.scheduler.freed
	s.scheduler.freed = freedSlots{}
	for _, f := range b.freed {
		load.Turnover += f.other
		load.TurnoverHigh += f.high
	}
	load.Rate, load.Closed = s.cfg.Balancing.Capacity()
	load.Moving = now.Before(b.movingUntil)

	loads := s.peerLoads()
	s.hurryLeases(ctx, loads)
	s.followShortage(loads, now)
	load = s.offerHelp(load, loads, now)
	moves := b.decide(s.cfg.Node, load, maps.Clone(loads), work)
	if len(moves) == 0 && !load.Moving {
		moves = placement.Relieve(s.cfg.Node, loads, work)
	}
	if len(moves) > 0 {
		load.Moving = true
		b.movingUntil = now.Add(settleTime)
	} else if calm {
		moves = s.returns(now)
	}
	s.cfg.Balancing.Gossip.SetLoad(load)
	gifts := make([]Gift, len(moves))
	for i, m := range moves {
		gifts[i] = Gift{Shard: m.Shard, To: s.ownerNamed(m.To), Running: running[m.Shard]}
	}
	s.give(ctx, gifts, now)
}

// offerHelp adds the node's speed to its load, and the node that it would help. It updates loads too.
func (s *slots) offerHelp(load placement.Load, loads map[string]placement.Load, now time.Time) placement.Load {
	b := s.balancer
	if loads[b.helps].Moving {
		b.helped = now
	}
	load.Helps = b.helps
	load = b.speedometer.Measure(load, s.cfg.Balancing.Transferred(), loads, now)
	if _, takesPart := loads[s.cfg.Node]; takesPart {
		loads[s.cfg.Node] = load
	}
	b.helps = placement.Straggler(s.cfg.Node, loads)
	load.Helps = b.helps
	b.anyBusy = false
	for _, l := range loads {
		b.anyBusy = b.anyBusy || l.Running > 0
	}
	return load
}

// followShortage reports when a shortage of only this node has begun or ended.
func (s *slots) followShortage(loads map[string]placement.Load, now time.Time) {
	b := s.balancer
	othersAccept := false
	for name, l := range loads {
		othersAccept = othersAccept || (name != s.cfg.Node && !l.Closed)
	}
	short := s.cfg.Balancing.Constrained() && (b.short || othersAccept)
	delay := recoverAfter
	if short {
		delay = shortAfter
	}
	switch {
	case short == b.short:
		b.shortChanging = time.Time{}
	case b.shortChanging.IsZero():
		b.shortChanging = now
	case now.Sub(b.shortChanging) >= delay:
		b.short = short
		b.shortChanging = time.Time{}
		s.cfg.Balancing.Short(short)
	}
}

// hurryLeases renews the connection leases immediately if some node has both waiting jobs and free
// slots. Moving connections from one node to another takes three renewals.
func (s *slots) hurryLeases(ctx actor.Context, loads map[string]placement.Load) {
	for _, l := range loads {
		if len(loads) > 1 && (l.Moving || (l.Waiting > 0 && l.Free() > 0)) {
			s.renew(ctx)
			return
		}
	}
}

// decide returns the moves to free slots. A move must be called for in two consecutive ticks, and
// planning does not begin while any node is moving shards. If a node starts moving between the two
// ticks, its load from the first tick is used, so that nodes that planned together also move
// together.
func (b *balancer) decide(self string, own placement.Load, loads map[string]placement.Load, work []placement.Work) []placement.Move {
	before := b.intent
	b.intent = nil
	if _, takesPart := loads[self]; !takesPart || own.Moving || len(work) == 0 {
		return nil
	}
	for name, l := range loads {
		if earlier, ok := before[name]; l.Moving && ok {
			loads[name] = earlier
		} else if l.Moving {
			return nil
		}
	}
	moves := placement.Balance(self, loads, work)
	if before == nil && len(moves) > 0 {
		b.intent = loads
		return nil
	}
	return moves
}

// peerLoads returns the loads of the nodes that may receive work. It returns nil while any of them
// has reported no load yet.
func (s *slots) peerLoads() map[string]placement.Load {
	reported := s.cfg.Balancing.Gossip.Loads()
	loads := map[string]placement.Load{}
	for _, m := range placement.Eligible(s.coordinator.topology.Members) {
		l, ok := reported[m.Name]
		switch {
		case !ok:
			return nil
		case m.State == placement.Alive && !m.Cordoned:
			loads[m.Name] = l
		}
	}
	return loads
}

// followOwners notes which shards have left and arrived. It reports whether the node is calm: it
// knows its shards, and no other node requests any of them. A request that is older than moveTimeout waits for
// work that cannot resume, which may take hours, and does not count.
func (s *slots) followOwners(table ownership.Table, running map[int][]string, now time.Time) (calm bool) {
	b := s.balancer
	requested := false
	for shard, row := range table {
		own := row.Owner.Node == s.cfg.Node
		requested = requested || (own && row.Next != ownership.Nobody)
		if deadline, leaving := b.leaving[shard]; leaving {
			if now.Before(b.movingUntil) {
				b.movingUntil = now.Add(settleTime)
			}
			if !own || now.After(deadline) {
				s.keep(shard)
			}
		}
		switch st := b.borrowed[shard]; {
		case !own || !row.Lent:
			delete(b.borrowed, shard)
		case st == nil:
			b.borrowed[shard] = &stay{now, now}
		case s.scheduler.queuedIn[shard] > 0 || len(running[shard]) > 0:
			st.used = now
		}
	}
	for shard, k := range b.kept {
		if s.scheduler.queuedIn[shard] > 0 || len(running[shard]) > 0 {
			k.used = now
		} else if now.Sub(k.used) >= returnAfter {
			delete(b.kept, shard)
		}
	}
	maps.DeleteFunc(b.refused, func(_ int, until time.Time) bool { return now.After(until) })
	if !requested {
		b.unrequested = now
	}
	return table != nil && (!requested || now.Sub(b.unrequested) > moveTimeout)
}

// keep ends the move of a shard.
func (s *slots) keep(shard int) {
	delete(s.balancer.leaving, shard)
	s.scheduler.unhold(shard)
}

// mayMove reports whether a shard has stayed long enough, and was not diverted to this node.
func (b *balancer) mayMove(w placement.Work, now time.Time) bool {
	if _, refused := b.refused[w.Shard]; refused || b.kept[w.Shard] != nil {
		return false
	}
	if w.Running > 0 && w.Left < finishOwn && now.Sub(b.helped) < minStay {
		return false
	}
	st := b.borrowed[w.Shard]
	return st == nil || now.Sub(st.arrived) >= minStay
}

// returns lists the moves that give idle borrowed shards back to the nodes that the hash proposes.
// Once one shard is due, shards that would be due soon are included too, which saves writes.
func (s *slots) returns(now time.Time) (moves []placement.Move) {
	due := false
	for shard, st := range s.balancer.borrowed {
		_, leaving := s.balancer.leaving[shard]
		_, refused := s.balancer.refused[shard]
		home := s.coordinator.topology.Member(s.proposed[shard])
		if idle := now.Sub(st.used); idle >= returnAfter/2 && !leaving && !refused && home != nil && home.Name != s.cfg.Node && home.State == placement.Alive {
			moves = append(moves, placement.Move{Shard: shard, To: home.Name})
			due = due || idle >= returnAfter
		}
	}
	if !due {
		return nil
	}
	return moves
}

// give starts moves.
func (s *slots) give(ctx actor.Context, gifts []Gift, now time.Time) {
	if len(gifts) == 0 {
		return
	}
	for _, g := range gifts {
		s.balancer.leaving[g.Shard] = now.Add(moveTimeout)
		s.scheduler.hold(g.Shard)
	}
	s.scope.Go(ctx, func(c context.Context) any { return &giftsRefused{s.cfg.Balancing.Give(c, gifts)} })
}

func (s *slots) onGiftsRefused(ctx actor.Context, msg *giftsRefused) {
	for _, shard := range msg.shards {
		s.keep(shard)
		s.balancer.refused[shard] = time.Now().Add(minStay)
	}
	s.admit(ctx)
}

// place returns the node with the most capacity for a new job.
func (s *slots) place(now time.Time) string {
	if s.cfg.Balancing == nil {
		return ""
	}
	b := s.balancer
	if now.Sub(b.placedSince) > settleTime {
		clear(b.placed)
		b.placedSince = now
	}
	node := placement.Roomiest(s.peerLoads(), b.placed)
	b.placed[node]++
	return node
}

// proposeOwners computes the owners that the hash proposes.
func (s *slots) proposeOwners() {
	if s.cfg.Balancing != nil {
		s.proposed = placement.Table(s.coordinator.topology.Members, record.Shards)
	}
}
