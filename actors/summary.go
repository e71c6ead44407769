package actors

import (
	"context"
	"time"

	"golang.org/x/sync/errgroup"

	"godwit/actors/internal/shard"
	"godwit/actors/record"
	"godwit/internal/caller"
	"godwit/internal/panics"
	clusterpb "godwit/protos/godwit/cluster/v1"
)

// Summary holds cluster-wide statistics for one namespace.
type Summary struct {
	// Transfers counts transfers by status. Attention counts the transfers that need user action,
	// by error code.
	Transfers, Attention map[string]int
	// Received and Sent are in bytes per second.
	Received, Sent int64
	// Complete reports whether every shard was counted and no count is based on an unverified
	// summary.
	Complete bool
}

// summaryTimeout is the timeout for a node's response.
const summaryTimeout = time.Second

// Summary returns the sum of the numbers of all nodes for the namespace of ctx.
func (s *System) Summary(ctx context.Context) (Summary, error) {
	r := s.routes.Load()
	if r == nil {
		return Summary{}, record.NotHere("")
	}
	if err := s.awaitRecords(ctx, Query{}); err != nil {
		return Summary{}, err
	}
	results := make([]*clusterpb.StatusResult, len(r.topology.Members))
	timeoutCtx, cancel := context.WithTimeout(ctx, summaryTimeout)
	defer cancel()
	var group errgroup.Group
	for i, m := range r.topology.Members {
		if m.Serves() {
			group.Go(panics.Func(ctx, func() error {
				results[i], _ = s.statusOf(timeoutCtx, m, caller.Namespace(ctx)) // its shards are missing then
				return nil
			}))
		}
	}
	_ = group.Wait()
	return sum(results), ctx.Err()
}

func sum(results []*clusterpb.StatusResult) Summary {
	out := Summary{Transfers: map[string]int{}, Attention: map[string]int{}}
	shards, unverified := 0, false
	for _, r := range results {
		shards += int(r.GetShards())
		unverified = unverified || r.GetUnverified()
		out.Received += r.GetReceived()
		out.Sent += r.GetSent()
		for status, n := range r.GetTransfers() {
			out.Transfers[status] += int(n)
		}
		for code, n := range r.GetAttention() {
			out.Attention[code] += int(n)
		}
	}
	out.Complete = shards == record.Shards && !unverified
	return out
}

// statusOf returns the counts of a node for one namespace, or for all if ns is "".
func (na *nodeAdmin) statusOf(ctx context.Context, m Member, ns string) (*clusterpb.StatusResult, error) {
	if m.Name == na.cfg.Node {
		return na.statusHere(ctx, ns)
	}
	res := &clusterpb.StatusResult{}
	return res, na.call(ctx, m, kindStatus, &clusterpb.StatusCall{Namespace: ns}, res)
}

func (na *nodeAdmin) statusHere(ctx context.Context, ns string) (*clusterpb.StatusResult, error) {
	res, err := askFor[*clusterpb.StatusResult](ctx, na.router, na.registry, &shard.Status{Namespace: ns})
	if err != nil {
		return nil, err
	}
	res.Received, res.Sent = na.throughput.received.perSecond(ns), na.throughput.sent.perSecond(ns)
	return res, nil
}

// throughputMeter is a Meter that also measures the throughput.
type throughputMeter struct {
	Meter
	received, sent namespaceRates
}

// Received implements [Meter].
func (m *throughputMeter) Received(ns, host string, n int64) {
	m.received.add(ns, n)
	m.Meter.Received(ns, host, n)
}

// Sent implements [Meter].
func (m *throughputMeter) Sent(ns, host string, n int64) {
	m.sent.add(ns, n)
	m.Meter.Sent(ns, host, n)
}
