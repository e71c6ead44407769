package chaos

import (
	"context"
	"fmt"
	"math"
	mathrand "math/rand/v2"
	"slices"
	"strings"
	"time"

	"godwit/chaos/history"
	"godwit/chaos/nodes"
	"godwit/chaos/proxy"
	"godwit/transfer/errcode"
)

// need is a requirement of a nemesis.
type need int

const (
	// needLinks requires nodes that can be partitioned.
	needLinks need = 1 << iota
	// needObjects requires results to be stored in S3, behind a proxy.
	needObjects
	// needState requires the state to be stored in S3 as well.
	needState
	// needMany requires at least three nodes.
	needMany
	// needOld requires the binary of an earlier release.
	needOld
	// needProcesses requires nodes that are processes, which can be frozen.
	needProcesses
	// needSimulation requires simulated nodes, whose disks can be filled.
	needSimulation
	// needParts requires files large enough for multipart uploads to S3.
	needParts
	// needSyncs requires syncs in the workload.
	needSyncs
	// needDatabase requires the state to be stored in PostgreSQL.
	needDatabase
	// needReplica requires a replica of the state store.
	needReplica
	// needMachines requires nodes whose mounts and routes can be broken.
	needMachines
	// needSecured requires nodes with certificates and proxies.
	needSecured
	// needClocks requires simulated nodes with independent clocks.
	needClocks
	// needMaintenance requires the maintenance scenario, which configures a slow command on the nodes.
	needMaintenance
)

// Nemesis injects one kind of fault into a chaos run. See [Nemeses].
type Nemesis struct {
	// Kind is the kind of the faults; About describes them.
	Kind, About string
	Needs       need
	// Weight is the relative probability of choosing this nemesis.
	Weight int
	// Permanent marks a single-node fault that can also be used as a permanent fault.
	Permanent bool
	// Plan plans a fault for the nodes that are currently free, with dice as its only source of
	// randomness. It returns nil if no fault is possible.
	Plan func(m *mix, dice *mathrand.Rand) *plannedFault
	// inject is set if the fault can be injected into all nodes at once.
	inject injector
}

// injector injects a fault into one node. It receives a random number in roll.
type injector func(ctx context.Context, m *mix, n *nodes.Node, roll int) (undo, error)

// undo reverts a fault.
type undo func(context.Context) error

// plannedFault is a fault that is ready to be injected.
type plannedFault struct {
	kind, detail string
	nodes        []*nodes.Node
	// begin injects the fault. It returns the function that undoes the fault, or nil if there is
	// nothing to undo. That function is called once the duration hold has passed.
	begin func(context.Context) (undo, error)
	hold  time.Duration
	// graceful is set if the fault must not lose any data. mayEnd is set if the affected nodes need not be running
	// afterwards.
	graceful, mayEnd bool
	// permanent is set if the fault is not repaired before the deadline for all jobs to finish.
	permanent bool
	// side marks a fault of a server that nodes use. Such a fault does not count toward the limit
	// of overlapping faults.
	side bool
	// ordinary marks a routine operation rather than a fault. It uses only kind, nodes and begin.
	ordinary bool
	// harm lists the problems that begin observed during a routine operation.
	harm []string
	// afresh is set if the affected transfers restart from the beginning. hit returns the affected transfers; it is set
	// only for faults that affect just some of the unfinished transfers.
	afresh bool
	hit    func() []string
}

// Nemeses lists all nemeses except the database faults (which cannot be simulated), rollbacks and maintenance.
var Nemeses = slices.Concat(processNemeses, linkNemeses, storeNemeses, syncNemeses, sideNemeses, upgradeNemeses, brokenNemeses, ordinaryNemeses)

// have returns the requirements that this run meets.
func (m *mix) have() need {
	have := needProcesses
	if m.simulation != nil {
		have = needSimulation
	}
	if m.opts.Size > mixPart {
		have |= needParts
	}
	if m.links != nil {
		have |= needLinks
	}
	if m.machines != nil {
		have |= needMachines
	}
	if m.opts.Secured {
		have |= needSecured
	}
	if m.simulation != nil && nodes.HasClocks() {
		have |= needClocks
	}
	if m.proxy != nil {
		have |= needObjects
	}
	if m.keepsState() {
		have |= needState
	}
	if m.replica != nil {
		have |= needReplica
	}
	if m.database != nil {
		have |= needDatabase
	}
	if m.opts.Nodes >= 3 {
		have |= needMany
	}
	if m.opts.OldBinary != "" {
		have |= needOld
	}
	if m.opts.Scenario.maintains() {
		have |= needMaintenance
	}
	if m.opts.hasTeams() {
		have |= needSyncs
	}
	return have
}

// able returns the nemeses whose requirements are met and that the run's options allow.
func (m *mix) able() []Nemesis {
	var table []Nemesis
	for _, n := range slices.Concat(Nemeses, databaseNemeses, rollbackNemeses, []Nemesis{maintenanceNemesis}) {
		if n.Needs&^m.have() == 0 && m.opts.Scenario.has(n.Kind) && !slices.Contains(m.opts.Without, n.Kind) {
			table = append(table, n)
		}
	}
	return table
}

// lasts returns a random fault duration between from and to seconds, more often short than long. It
// is at most a quarter of the run, so that a short run has more than a few faults.
func (m *mix) lasts(dice *mathrand.Rand, from, to float64) time.Duration {
	share := math.Pow(dice.Float64(), m.opts.Brevity)
	return min(time.Duration((from+share*(to-from))*float64(time.Second)), m.opts.Duration/4)
}

// take reserves a random node that no other fault holds, so that only one nemesis at a time starts
// and stops the node. At least one other node stays untouched; only kill.all stops every node.
func (m *mix) take(dice *mathrand.Rand) *nodes.Node {
	m.mu.Lock()
	defer m.mu.Unlock()
	var free []*nodes.Node
	for _, n := range m.c.Nodes() {
		if !m.held[n] && n.Live() && n != m.guest {
			free = append(free, n)
		}
	}
	at := dice.IntN(1 << 20)
	if len(free) > 1 || (len(free) == 1 && m.opts.Nodes == 1) {
		n := free[at%len(free)]
		if slices.Contains(free, m.target) {
			n = m.target
		}
		m.held[n] = true
		return n
	}
	return nil
}

// takeAll reserves all nodes, unless another fault holds any of them.
func (m *mix) takeAll() []*nodes.Node {
	m.mu.Lock()
	defer m.mu.Unlock()
	all := slices.DeleteFunc(m.c.Nodes(), func(n *nodes.Node) bool { return n == m.guest && !n.Live() })
	if slices.ContainsFunc(all, func(n *nodes.Node) bool { return m.held[n] || !n.Live() }) {
		return nil
	}
	for _, n := range all {
		m.held[n] = true
	}
	return all
}

// room reports whether one more lasting fault may overlap the active faults.
func (m *mix) room() bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.active < m.opts.Overlap
}

// kill kills a node and counts it.
func (m *mix) kill(n *nodes.Node) {
	n.Kill()
	m.mu.Lock()
	defer m.mu.Unlock()
	m.kills++
}

// revive starts a node repeatedly until it is ready. A node exits if other faults prevent its
// start.
func (m *mix) revive(ctx context.Context, n *nodes.Node, fresh bool) error {
	for {
		err := n.Revive(ctx, fresh)
		if err == nil || !n.Process().Ended() || nodes.Idle(ctx, time.Second) != nil {
			return err
		}
		m.opts.Logf("%s could not start, and is started again", n.Name)
		fresh = false
	}
}

// terminate stops a node gracefully, or kills it if other faults prevent that.
func (m *mix) terminate(ctx context.Context, n *nodes.Node) error {
	ending, cancel := context.WithTimeout(ctx, nodes.StartTimeout)
	defer cancel()
	began := m.rec.Now()
	code, err := n.Terminate(ending)
	switch {
	case err != nil:
		m.opts.Logf("%s does not end in good order: %.300v", n.Name, err)
		m.kill(n)
	case code == 0:
	case m.storeFailedSince(began) && strings.Contains(n.LastWords(), string(errcode.StoreUnavailable)):
		m.opts.Logf("%s could not hand over its work without the store, and says so", n.Name)
	default:
		m.rec.Add(history.Event{
			Node:    n.Name,
			Finding: &history.Finding{Text: fmt.Sprintf("it was asked to end and did with exit code %d: %s", code, n.LastWords())},
		})
	}
	return nil
}

// storeFailedSince reports whether any store proxy fault was active since the given time.
func (m *mix) storeFailedSince(at time.Duration) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	return len(m.rules) > 0 || m.ruleEnded > at
}

// disturb adds a fault rule to the proxy and returns a function that removes it.
func (m *mix) disturb(r proxy.Rule) undo {
	rule := &r
	m.mu.Lock()
	defer m.mu.Unlock()
	m.rules = append(m.rules, rule)
	m.setRules()
	return func(context.Context) error {
		m.mu.Lock()
		defer m.mu.Unlock()
		m.rules = slices.DeleteFunc(m.rules, func(other *proxy.Rule) bool { return other == rule })
		m.ruleEnded = m.rec.Now()
		m.setRules()
		return nil
	}
}

// setRules passes all rules to the proxy, in creation order. The caller must hold mu.
func (m *mix) setRules() {
	var all []proxy.Rule
	for _, r := range m.rules {
		all = append(all, *r)
	}
	m.proxy.Set(all...)
}
