package chaos

import (
	"context"
	mathrand "math/rand/v2"
	"net"

	"godwit/chaos/history"
	"godwit/chaos/nodes"
)

const (
	// slowdown is the factor by which a slow node's total bandwidth is lower than that of a single normal connection.
	slowdown = 10
	// downloadsPerNode is the number of downloads per node while the cluster is tested with one slow node.
	downloadsPerNode = 3
)

// slowDown limits the combined bandwidth of a node's connections to the origin.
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

// straggle slows down one node of an idle, healthy cluster, starts downloads that can migrate, and waits for them to
// finish.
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
