package chaos

import (
	"context"
	mathrand "math/rand/v2"
	"net"

	"godwit/chaos/history"
	"godwit/chaos/nodes"
)

const (
	// slowdown is how many times slower a slow node is than one connection of another node.
	slowdown = 10
	// downloadsPerNode is the load of the phase with a straggler.
	downloadsPerNode = 3
)

// slowDown limits all connections of a node to the origin together.
func slowDown(_ context.Context, m *mix, n *nodes.Node, _ int) (undo, error) {
	ip, _, err := net.SplitHostPort(n.API)
	if err != nil {
		return nil, err
	}
	restore := m.origin.SlowDown(ip, m.opts.Rate/slowdown)
	return func(context.Context) error {
		restore()
		return nil
	}, nil
}

// straggle gives downloads that can move to an idle and healthy cluster in which one node is slow, and
// waits for their end.
func (m *mix) straggle(ctx context.Context) error {
	live := m.c.Live()
	if m.simulation == nil || len(live) < 2 || !m.opts.Scenario.has(history.FaultSlow) {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, settleTimeout)
	defer cancel()
	slow := oneOf(mathrand.New(mathrand.NewPCG(m.opts.Seed, 14)), live...)
	restore, err := slowDown(ctx, m, slow, 0)
	if err != nil {
		return err
	}
	fault := &history.Fault{Kind: history.FaultStraggler, Nodes: []string{slow.Name}, Graceful: true}
	began := m.rec.Now()
	m.load.download(ctx, downloadsPerNode*len(live), m.opts.Size)
	m.rec.Add(history.Event{At: began, End: m.rec.Now(), Fault: fault})
	return restore(ctx)
}
