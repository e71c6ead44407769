package chaos

import (
	"context"
	"fmt"
	mathrand "math/rand/v2"
	"slices"
	"time"

	"godwit/chaos/history"
	"godwit/chaos/nodes"
	"godwit/chaos/proxy"
)

// need is what a nemesis cannot do without.
type need int

const (
	// needLinks: nodes that can be held apart.
	needLinks need = 1 << iota
	// needObjects: results in S3, behind a proxy.
	needObjects
	// needState: the state in S3 as well.
	needState
	// needMany: three nodes or more.
	needMany
	// needOld: the binary of an earlier release.
	needOld
)

// Nemesis is a way to make a mix's life hard, a row of [Nemeses].
type Nemesis struct {
	// Kind is the kind of its faults, About what it does.
	Kind, About string
	Needs       need
	// Weight is how often it is chosen, compared with others.
	Weight int
	// Strike decides, by dice alone, what is to happen to the nodes that are free
	// now; nil when that is not possible.
	Strike func(m *mix, dice *mathrand.Rand) *strike
}

// undo ends a fault.
type undo func(context.Context) error

// strike is a fault that was decided.
type strike struct {
	kind, detail string
	nodes        []*nodes.Node
	// begin makes the fault and returns what ends it after hold, nil where there is
	// nothing to end.
	begin func(context.Context) (undo, error)
	hold  time.Duration
	// graceful tells that nothing may be lost by it, mayEnd that its nodes need not
	// run after it.
	graceful, mayEnd bool
	// side tells that it strikes what nodes talk to, and does not count as one of the
	// lasting faults that overlap.
	side bool
	// afresh tells that those that were struck begin again; hit says which were,
	// where not all that were open may have been.
	afresh bool
	hit    func() []string
}

// Nemeses are all there are.
var Nemeses = slices.Concat(processNemeses, linkNemeses, storeNemeses, sideNemeses, upgradeNemeses)

// able are the nemeses that can strike here.
func (m *mix) able() []Nemesis {
	var have need
	if m.links != nil {
		have |= needLinks
	}
	if m.proxy != nil {
		have |= needObjects
	}
	if m.keepsState() {
		have |= needState
	}
	if m.opts.Nodes >= 3 {
		have |= needMany
	}
	if m.opts.OldBinary != "" {
		have |= needOld
	}
	var table []Nemesis
	for _, n := range Nemeses {
		if n.Needs&^have == 0 && m.opts.Scenario.has(n.Kind) {
			table = append(table, n)
		}
	}
	return table
}

// lasts is how long a fault holds, in seconds between two: at most a quarter of the
// run, so that a short one has more than a few.
func (m *mix) lasts(dice *mathrand.Rand, from, to float64) time.Duration {
	return min(time.Duration((from+dice.Float64()*(to-from))*float64(time.Second)), m.opts.Duration/4)
}

// take takes a random node in hand that no other fault has, so that one nemesis
// at a time starts and ends it. At least one other stays untouched: a cluster
// without any node is the business of kill.all.
func (m *mix) take(dice *mathrand.Rand) *nodes.Node {
	m.mu.Lock()
	defer m.mu.Unlock()
	var free []*nodes.Node
	for _, n := range m.c.Nodes() {
		if !m.held[n] && n.Live() && n != m.guest {
			free = append(free, n)
		}
	}
	if at := dice.IntN(1 << 20); len(free) > 1 || len(free) == 1 && m.opts.Nodes == 1 {
		n := free[at%len(free)]
		m.held[n] = true
		return n
	}
	return nil
}

// takeAll takes all nodes, if no other fault has any of them.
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

// room tells whether one more lasting fault may overlap those under way.
func (m *mix) room() bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.active < atATime
}

// kill kills a node and counts it.
func (m *mix) kill(n *nodes.Node) {
	n.Kill()
	m.mu.Lock()
	defer m.mu.Unlock()
	m.kills++
}

// revive starts a node until it is ready. One that cannot start because other
// faults are in its way ends, and is started again.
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

// terminate ends a node in good order. One that cannot, because other faults are
// in its way, is killed.
func (m *mix) terminate(ctx context.Context, n *nodes.Node) error {
	ending, cancel := context.WithTimeout(ctx, nodes.StartPatience)
	defer cancel()
	code, err := n.Terminate(ending)
	if err != nil {
		m.opts.Logf("%s does not end in good order: %.300v", n.Name, err)
		m.kill(n)
	} else if code != 0 {
		m.rec.Add(history.Event{Node: n.Name, Finding: &history.Finding{Text: fmt.Sprintf("it was asked to end and did with exit code %d", code)}})
	}
	return nil
}

// disturb adds a rule to the proxy, until it is undone.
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
		m.setRules()
		return nil
	}
}

// setRules tells the proxy all rules, in the order in which they were made; mu
// is held.
func (m *mix) setRules() {
	var all []proxy.Rule
	for _, r := range m.rules {
		all = append(all, *r)
	}
	m.proxy.Set(all...)
}
