package chaos

import (
	"context"
	"fmt"
	mathrand "math/rand/v2"
	"slices"
	"time"

	"godwit/chaos/check"
	"godwit/chaos/nodes"
)

// AnyPermanent is the value of [MixOptions.Permanent] that lets the seed choose the fault.
const AnyPermanent = "any"

// permanentFor is how long new work keeps arriving after a permanent fault has begun.
const permanentFor = check.Recovery + 20*time.Second

// permanent returns the nemeses that MixOptions.Permanent selects.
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

// cripple injects a fault into one node of a healthy cluster, and lets the load go on for a while.
// The fault lasts until end is called, so the other nodes must do all the work.
func (m *mix) cripple(ctx context.Context, table []Nemesis) (end func()) {
	m.crippled = true
	dice := mathrand.New(mathrand.NewPCG(m.opts.Seed, 13))
	s, _ := m.decide(ctx, dice, []Nemesis{oneOf(dice, table...)})
	if s == nil {
		m.fail(fmt.Errorf("no node is free for the permanent fault %q", m.opts.Permanent))
		return func() {}
	}
	s.permanent = true
	s.detail = "for good"
	s.hold = 24 * time.Hour
	for _, n := range s.nodes {
		n.Shun()
	}
	lasting, cancel := context.WithCancel(ctx)
	undone := make(chan struct{})
	go func() {
		defer close(undone)
		m.perform(ctx, lasting, s)
	}()
	_ = nodes.Idle(ctx, permanentFor) // the caller notices an interruption
	return func() {
		cancel()
		<-undone
	}
}
