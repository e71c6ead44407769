package lists

import (
	"context"
	"time"

	"golang.org/x/sync/errgroup"

	"godwit/actors/internal/base/message"
	"godwit/actors/internal/sharding/router"
	"godwit/actors/record"
	"godwit/actors/shardactor"
	"godwit/cluster/placement"
	"godwit/internal/caller"
	"godwit/internal/panics"
	clusterpb "godwit/protos/godwit/cluster/v1"
	"godwit/transfer/request"
)

// Summary holds cluster-wide statistics for one namespace.
type Summary struct {
	// Transfers counts transfers by status. Attention counts the transfers that need user action,
	// by error code.
	Transfers, Attention map[string]int
	// Received and Sent are in bytes per second.
	Received, Sent int64
	// Rates holds the bytes per second for each [request.Kind].
	Rates map[string]int64
	// History holds the past values of the sum of Rates.
	History RateHistory
	// Complete is true if the counts are exact. It is false if some shard could not be counted, or if some finished
	// transfers were counted from cached summaries that may be out of date.
	Complete bool
}

// summaryTimeout is the timeout for a node's response.
const summaryTimeout = time.Second

// Summary returns the statistics for the namespace in ctx, summed over all nodes.
func (l *Lister) Summary(ctx context.Context) (Summary, error) {
	topology := l.cfg.Cluster.Topology()
	if topology == nil {
		return Summary{}, record.NotHere("")
	}
	results := make([]*clusterpb.StatusResult, len(topology.Members))
	timeoutCtx, cancel := context.WithTimeout(ctx, summaryTimeout)
	defer cancel()
	var group errgroup.Group
	for i, m := range topology.Members {
		if m.Serves() {
			group.Go(panics.Func(ctx, func() error {
				results[i], _ = l.Status(timeoutCtx, m, caller.Namespace(ctx)) // on error, the node's shards are not counted
				return nil
			}))
		}
	}
	_ = group.Wait()
	out := sum(results)
	out.History = l.ratesIn(caller.Namespace(ctx))
	return out, ctx.Err()
}

func sum(results []*clusterpb.StatusResult) Summary {
	out := Summary{Transfers: map[string]int{}, Attention: map[string]int{}, Rates: map[string]int64{}}
	shards := 0
	unverified := false
	for _, r := range results {
		shards += int(r.GetShards())
		unverified = unverified || r.GetUnverified()
		out.Received += r.GetReceived()
		out.Sent += r.GetSent()
		for kind, rate := range r.GetRates() {
			out.Rates[kind] += rate
		}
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

// Status returns a node's counts for one namespace, or for all namespaces if ns is "".
func (l *Lister) Status(ctx context.Context, m placement.Member, ns string) (*clusterpb.StatusResult, error) {
	call := &clusterpb.StatusCall{Namespace: ns}
	if m.Name == l.cfg.Node {
		return l.ServeStatus(ctx, call)
	}
	res := &clusterpb.StatusResult{}
	return res, l.cfg.Cluster.Call(ctx, m, router.KindStatus, call, res)
}

// ServeStatus handles another node's request for this node's transfer counts.
func (l *Lister) ServeStatus(ctx context.Context, c *clusterpb.StatusCall) (*clusterpb.StatusResult, error) {
	ns := c.GetNamespace()
	res, err := message.Ask[*clusterpb.StatusResult](ctx, l.cfg.Registry, &shardactor.Status{Namespace: ns})
	if err != nil {
		return nil, err
	}
	res.Received = l.cfg.Throughput.received.perSecond(ns)
	res.Sent = l.cfg.Throughput.sent.perSecond(ns)
	res.Rates = map[string]int64{}
	for i, kind := range request.Kinds {
		res.Rates[string(kind)] = l.cfg.Throughput.byKind[i].perSecond(ns)
	}
	res.Warnings = l.cfg.Warnings()
	return res, nil
}
