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

// need is a capability that a fault injector requires of the test run.
type need int

const (
	// needLinks requires nodes that can be partitioned.
	needLinks need = 1 << iota
	// needObjects requires results to be stored in S3, behind a proxy.
	needObjects
	// needState requires the nodes' state to be stored in S3.
	needState
	// needMany requires at least three nodes.
	needMany
	// needOld requires a binary from an earlier release.
	needOld
	// needProcesses requires nodes to run as real processes, so that they can be frozen.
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
	// Kind is the kind of fault to inject, and About is its description.
	Kind, About string
	Needs       need
	// Weight is the relative probability of choosing this nemesis.
	Weight int
	// Permanent is set if the fault affects a single node and can be left unrepaired.
	Permanent bool
	// Plan plans a fault on nodes that are not reserved by another fault, using dice as its only source of randomness.
	// It returns nil if the fault cannot be injected now.
	Plan func(m *mix, dice *mathrand.Rand) *plannedFault
	// inject is set if the fault can be injected into all nodes at once.
	inject injector
}

// injector injects a fault into a single node. roll is a random number for any choices it needs to make.
type injector func(ctx context.Context, m *mix, n *nodes.Node, roll int) (undo, error)

// undo reverts a fault.
type undo func(context.Context) error

// plannedFault is a fault that is ready to be injected.
type plannedFault struct {
	kind, detail string
	nodes        []*nodes.Node
	// begin injects the fault and returns a function that undoes it, or nil if there is nothing to undo. hold is how
	// long to wait before undoing the fault.
	begin func(context.Context) (undo, error)
	hold  time.Duration
	// graceful is set if the fault must not lose any data. mayEnd is set if the affected nodes need not be running
	// afterwards.
	graceful, mayEnd bool
	// permanent is set if the fault is not repaired before the deadline for all jobs to finish.
	permanent bool
	// side is set if the fault affects an external server rather than a node. Such faults do not count toward the limit
	// on concurrent faults.
	side bool
	// ordinary is set for a routine operation, as opposed to a fault. Only the kind, nodes and begin fields apply in
	// that case.
	ordinary bool
	// harm lists the problems that begin observed during a routine operation.
	harm []string
	// afresh is set if the affected transfers must restart from the beginning. hit returns the IDs of the affected
	// transfers; it is nil if the fault affects all unfinished transfers.
	afresh bool
	hit    func() []string
}

// Nemeses lists all nemeses except the database faults (which cannot be simulated), rollbacks and maintenance.
var Nemeses = slices.Concat(processNemeses, linkNemeses, storeNemeses, syncNemeses, sideNemeses, upgradeNemeses, brokenNemeses, ordinaryNemeses)

// have returns the fault injector requirements that this run satisfies.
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

// able returns the fault injectors that are enabled by the run's options and whose requirements are met.
func (m *mix) able() []Nemesis {
	var table []Nemesis
	for _, n := range slices.Concat(Nemeses, databaseNemeses, rollbackNemeses, []Nemesis{maintenanceNemesis}) {
		if n.Needs&^m.have() == 0 && m.opts.Scenario.has(n.Kind) && !slices.Contains(m.opts.Without, n.Kind) {
			table = append(table, n)
		}
	}
	return table
}

// lasts returns a random fault duration between from and to seconds, biased toward short durations. The result is
// capped at a quarter of the run's length, so that even a short run includes several faults.
func (m *mix) lasts(dice *mathrand.Rand, from, to float64) time.Duration {
	share := math.Pow(dice.Float64(), m.opts.Brevity)
	return min(time.Duration((from+share*(to-from))*float64(time.Second)), m.opts.Duration/4)
}

// take reserves a random node that is not already reserved, so that only one fault at a time starts and stops it. At
// least one node is always left alone; only the kill.all fault stops every node.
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

// room reports whether another fault can start without exceeding the limit on concurrent faults.
func (m *mix) room() bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.active < m.opts.Overlap
}

// kill kills a node and increments the kill count.
func (m *mix) kill(n *nodes.Node) {
	n.Kill()
	m.mu.Lock()
	defer m.mu.Unlock()
	m.kills++
}

// revive starts a node and waits until it is ready, restarting it if it exits. Startup can fail while other faults are
// active.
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
