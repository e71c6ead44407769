package chaos

import (
	"context"
	"fmt"
	mathrand "math/rand/v2"
	"slices"
	"time"

	"godwit/chaos/check"
	"godwit/chaos/history"
	"godwit/chaos/nodes"
)

// AnyPermanent is the value of [MixOptions.Permanent] that lets the seed choose the fault.
const AnyPermanent = "any"

// permanentFor is how long new jobs keep arriving after a permanent fault starts.
const permanentFor = check.Recovery + 20*time.Second

// permanent returns the fault injectors selected by MixOptions.Permanent.
func (m *mix) permanent() ([]Nemesis, error) {
	kind := m.opts.Permanent
	table := slices.DeleteFunc(slices.Clone(Nemeses), func(n Nemesis) bool {
		return !n.Permanent || n.Needs&^m.have() != 0 || (kind != AnyPermanent && kind != n.Kind)
	})
	if kind != "" && (len(table) == 0 || m.opts.Nodes < 3) {
		return nil, fmt.Errorf("the fault %q cannot be made permanent here: that needs three nodes and one of the kinds that -h lists", kind)
	}
	return table, nil
}

// cripple injects a fault into one node of a healthy cluster and lets the workload continue for permanentFor. The fault
// lasts until end is called, so the other nodes must run all jobs.
func (m *mix) cripple(ctx context.Context, table []Nemesis) (end func()) {
	m.awaitShards(ctx)
	m.crippled = true
	m.target = m.inboxNode(ctx)
	dice := mathrand.New(mathrand.NewPCG(m.opts.Seed, 13))
	s, _ := m.decide(ctx, dice, []Nemesis{oneOf(dice, table...)})
	if s == nil {
		m.crippled = false
		m.fail(fmt.Errorf("no node is free for the permanent fault %q", m.opts.Permanent))
		return func() {}
	}
	s.permanent = true
	s.detail = "for good"
	s.hold = 24 * time.Hour
	m.target = s.nodes[0]
	m.target.Shun()
	lasting, cancel := context.WithCancel(ctx)
	undone := make(chan struct{})
	go func() {
		defer close(undone)
		m.perform(ctx, lasting, s)
	}()
	_ = nodes.Idle(ctx, permanentFor) // the caller checks for cancellation
	return func() {
		cancel()
		<-undone
	}
}

// inboxNode returns the node that runs the inbox, where a fault can do the most harm, or nil.
func (m *mix) inboxNode(ctx context.Context) *nodes.Node {
	in := m.load.inbox
	if in == nil {
		return nil
	}
	shown, _ := in.get(ctx, in.team.name) // on error, any node will do
	return m.c.Node(shown.GetNode())
}

// awaitShards waits until all nodes have recovered from earlier faults. Injecting a fault into a node without shards
// would prove nothing.
func (m *mix) awaitShards(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, settleTimeout)
	defer cancel()
	for _, n := range m.c.Nodes() {
		for n.Live() {
			members, _ := n.Members(ctx) // empty on error
			own := members[n.Name]
			if own.Shards > 0 && own.Impairment == "" {
				break
			}
			if nodes.Idle(ctx, watchEvery) != nil {
				text := fmt.Sprintf("it has not recovered from the faults: %+v", own)
				m.rec.Add(history.Event{Node: n.Name, Finding: &history.Finding{Text: text}})
				return
			}
		}
	}
}

// awaitReturn starts small downloads to the shared folder until the repaired node completes one.
func (m *mix) awaitReturn(ctx context.Context) {
	deadline := time.Now().Add(settleTimeout)
	// Allow time for the last downloads to finish.
	ctx, cancel := context.WithTimeout(ctx, 2*settleTimeout)
	defer cancel()
	ranOnTarget := func(j *mixJob) bool {
		j.mu.Lock()
		defer j.mu.Unlock()
		return j.shown.Owner == m.target.Name
	}
	for time.Now().Before(deadline) && ctx.Err() == nil {
		if slices.ContainsFunc(m.load.download(ctx, m.opts.Nodes, m.opts.Rate), ranOnTarget) {
			return
		}
	}
}
