package ownership

import (
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"pgregory.net/rapid"

	"godwit/internal/seedtest"
	"godwit/internal/speedtest"
	recordpb "godwit/protos/godwit/record/v1"
)

// A history is a simulation of a few minutes in a cluster. Its nodes pause, crash, become idle,
// lose access to the store or its responses, and misjudge which nodes are alive. The code under
// test decides who owns each shard and which lease is revoked; clocks, the store, renewals and the
// work are simulated.
const (
	historyNodes, historyShards = 4, 8

	historyTick = 100 * time.Millisecond
	quietTime   = 40 * time.Second // after the last fault
	faultTime   = 60 * time.Second
	settleTime  = 15 * time.Second // after the start

	renewEvery   = 1500 * time.Millisecond
	leaseTimeout = 5 * time.Second
	idlePoll     = 3 * time.Second
	finishTime   = 600 * time.Millisecond
)

// fault is a fault of a node.
type fault struct {
	At, For    time.Duration
	Node, Kind int
}

// Kinds of faults.
const (
	faultCrash = iota
	faultPause
	faultStoreLost      // the node cannot reach the store
	faultWrongSuspicion // the node cannot reach some others
	faultDrain          // an operator drains the node
	faultNoWork         // the node has nothing to do
	faultWritesRefused  // the store refuses the writes of all nodes
	faultBarred         // the other nodes deny it shards: it is outdated, or cut off
	faultKinds
)

// scenario is the environment of a history.
type scenario int

const (
	// plain: a port refuses connections only after its process has ended.
	plain scenario = iota
	// rejectingFirewall: a node that cannot reach another finds its port closed.
	rejectingFirewall
	// storeOutages: the only faults are store outages that affect all nodes, and false suspicions.
	storeOutages
	// onlyOutages is like storeOutages without suspicions, so that no shard has a reason to move.
	onlyOutages
	// lastingFaults: one node never gets the store back, and another is barred for ever.
	lastingFaults
	// closeCalls: suspected nodes lose the store for about as long as a lease lasts.
	closeCalls
	scenarios
)

// brokenRule is a rule that a simulation breaks on purpose.
type brokenRule int

const (
	noBrokenRule brokenRule = iota
	// shortExpiry revokes a lease before its node suspends its work.
	shortExpiry
	// staleTable sometimes applies a copy of the table that is some seconds old.
	staleTable
	// earlyLease also uses leases that were read before the table.
	earlyLease
	// noRevocation takes the shards of an expired lease without revoking it.
	noRevocation
	// blindRevocation revokes a lease that may have been renewed since it was read.
	blindRevocation
	// blindRenewal renews a lease that was revoked.
	blindRenewal
	// idleWork works with an idle lease.
	idleWork
	// deafWhileIdle does not read an idle lease.
	deafWhileIdle
	// outageCounts lets leases expire while the observer cannot renew its own.
	outageCounts
	// forgottenRefusal does not record in the lease that the node's port has refused connections
	// while the node was alive.
	forgottenRefusal
	// blindPublish publishes without a conditional write of the record.
	blindPublish
	// silentLoss does not announce the loss of the store.
	silentLoss
	// requestWithoutStore requests the shards of a node that has lost the store.
	requestWithoutStore
)

// storedLease is a lease in the store.
type storedLease struct {
	*recordpb.Lease
	version int
}

// transferRecord is the record of the transfers of a shard, which are published one after the
// other.
type transferRecord struct{ version, next int }

// simulation is the state store and the nodes.
type simulation struct {
	rand     *rand.Rand
	scenario scenario
	broken   brokenRule
	now      time.Time
	nodes    [historyNodes]*simNode
	// violation is the first violated invariant.
	violation string
	// settled means that the nodes have had the time to divide the shards.
	settled bool

	refusesWritesTo time.Time
	table           Table
	version         int
	leases          [historyNodes]storedLease
	records         [historyShards]transferRecord
	published       [historyShards]int
}

func (w *simulation) node(o Owner) *simNode { return w.nodes[o.Node[0]-'0'] }

func (w *simulation) violate(format string, args ...any) {
	if w.violation == "" {
		w.violation = fmt.Sprintf(format, args...)
	}
}

// inject applies a fault.
func (w *simulation) inject(f fault) {
	p := w.nodes[f.Node]
	if w.scenario == closeCalls {
		f.Kind = faultStoreLost
		f.For = leaseTimeout*6/5 + f.For/6
		for _, other := range w.nodes {
			other.blind[f.Node] = true
			other.blindTo = w.now.Add(2 * f.For)
		}
	}
	until := w.now.Add(f.For)
	if w.scenario == storeOutages && f.Kind != faultNoWork && f.Kind != faultWritesRefused {
		f.Kind = faultWrongSuspicion
	}
	if w.scenario == onlyOutages && !w.settled {
		return
	}
	if w.scenario == onlyOutages && f.Kind != faultNoWork {
		f.Kind = faultWritesRefused
	}
	switch f.Kind {
	case faultBarred:
		p.barredTo = until
	case faultCrash:
		p.dead = true
		p.pausedTo = until
	case faultPause:
		p.pausedTo = until
	case faultStoreLost:
		p.cutTo = until
	case faultWrongSuspicion:
		p.blindTo = until.Add(f.For)
		for i := range p.blind {
			p.blind[i] = w.rand.IntN(2) == 0
		}
	case faultDrain:
		p.left = until
	case faultNoWork:
		p.noWorkTo = until.Add(f.For)
	case faultWritesRefused:
		w.refusesWritesTo = until
	}
}

// simulate runs a history and returns the first violated invariant, or "".
func simulate(seed uint64, faults []fault, s scenario, broken brokenRule) string {
	w := &simulation{
		rand: rand.New(rand.NewPCG(seed, 0)), scenario: s, broken: broken, now: time.Unix(1e9, 0), table: make(Table, historyShards),
	}
	for i := range w.nodes {
		w.nodes[i] = &simNode{simulation: w, number: i}
		w.nodes[i].restart()
	}
	start := w.now
	for at := time.Duration(0); at < faultTime+quietTime; at += historyTick {
		w.now = start.Add(at)
		for _, f := range faults {
			if f.At >= at && f.At < at+historyTick {
				w.inject(f)
			}
		}
		w.settled = at >= settleTime
		if s == lastingFaults && at >= faultTime/2 {
			w.nodes[0].cutTo = w.now.Add(time.Hour)
			w.nodes[1].barredTo = w.now.Add(time.Hour)
		}
		for _, p := range w.nodes {
			if !w.now.Before(p.pausedTo) && w.rand.IntN(3) > 0 {
				p.step()
			}
		}
		w.checkOneWorker()
		if w.violation != "" {
			return fmt.Sprintf("after %v %s", at, w.violation)
		}
	}
	for shard := range historyShards {
		if len(w.workers(shard)) != 1 {
			return fmt.Sprintf("at the end %d nodes work on shard %d; the table says %v", len(w.workers(shard)), shard, w.table[shard])
		}
		if p := w.workers(shard)[0]; w.now.Before(p.barredTo) {
			return fmt.Sprintf("at the end the barred node %v works on shard %d", p.self, shard)
		}
	}
	return ""
}

// checkOneWorker checks that no two nodes work on the same shard. The one exception is a live node
// whose lease was revoked because its port refused connections. That node keeps working until its
// lease is late, but nothing may be published twice.
func (w *simulation) checkOneWorker() {
	for shard := range historyShards {
		var who []Owner
		for _, p := range w.workers(shard) {
			if p.misjudged != p.self {
				who = append(who, p.self)
			}
		}
		if len(who) > 1 {
			w.violate("shard %d is worked on by %v; the table says %v", shard, who, w.table[shard])
		}
	}
}

func (w *simulation) workers(shard int) (out []*simNode) {
	for _, p := range w.nodes {
		if p.mayWork(shard) {
			out = append(out, p)
		}
	}
	return out
}

// randomFault returns a random fault.
func randomFault(r func(n int) int) fault {
	return fault{
		At: time.Duration(r(int(faultTime/historyTick)*4/5)) * historyTick, For: time.Duration(r(120)) * historyTick,
		Node: r(historyNodes), Kind: r(faultKinds),
	}
}

func TestHistories(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		draw := func(n int) int { return rapid.IntRange(0, n-1).Draw(t, "n") }
		faults := make([]fault, rapid.IntRange(0, 30).Draw(t, "faults"))
		for i := range faults {
			faults[i] = randomFault(draw)
		}
		s := scenario(draw(int(scenarios)))
		if wrong := simulate(rapid.Uint64().Draw(t, "seed"), faults, s, noBrokenRule); wrong != "" {
			t.Fatalf("scenario %d: %s\n%+v", s, wrong, faults)
		}
	})
}

// simulateSeed runs a history with random faults from a seed.
func simulateSeed(seed uint64, s scenario, broken brokenRule) string {
	r := rand.New(rand.NewPCG(seed, 1))
	faults := make([]fault, r.IntN(40))
	for i := range faults {
		faults[i] = randomFault(r.IntN)
	}
	return simulate(seed, faults, s, broken)
}

// TestBrokenRulesAreFound breaks one rule at a time, to prove that the simulation finds errors.
func TestBrokenRulesAreFound(t *testing.T) {
	speedtest.Full(t)
	for name, tc := range map[string]struct {
		scenario scenario
		rule     brokenRule
	}{
		"short expiry":          {plain, shortExpiry},
		"stale table":           {plain, staleTable},
		"early lease":           {plain, earlyLease},
		"no revocation":         {plain, noRevocation},
		"blind revocation":      {closeCalls, blindRevocation},
		"blind renewal":         {plain, blindRenewal},
		"idle work":             {plain, idleWork},
		"deaf while idle":       {storeOutages, deafWhileIdle},
		"outage counts":         {storeOutages, outageCounts},
		"forgotten refusal":     {rejectingFirewall, forgottenRefusal},
		"blind publish":         {rejectingFirewall, blindPublish},
		"silent loss":           {lastingFaults, silentLoss},
		"request without store": {onlyOutages, requestWithoutStore},
	} {
		t.Run(name, func(t *testing.T) {
			for seed := range uint64(500) {
				if wrong := simulateSeed(seed, tc.scenario, tc.rule); wrong != "" {
					t.Logf("history %d: %s", seed, wrong)
					if intact := simulateSeed(seed, tc.scenario, noBrokenRule); intact != "" {
						t.Errorf("the history fails without the broken rule too: %s", intact)
					}
					return
				}
			}
			t.Error("nothing went wrong in 500 histories")
		})
	}
}

func TestManyHistories_Long(t *testing.T) {
	speedtest.Long(t)
	for seed := range seedtest.Seeds(10_000) {
		if wrong := simulateSeed(seed, scenario(seed%uint64(scenarios)), noBrokenRule); wrong != "" {
			t.Fatalf("history %d: %s", seed, wrong)
		}
	}
}
