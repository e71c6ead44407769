package lists

import (
	"context"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"
	"google.golang.org/protobuf/proto"

	"godwit/actors/internal/base/message"
	"godwit/actors/internal/copying/ends"
	"godwit/actors/internal/sharding/index"
	"godwit/actors/record"
	"godwit/cluster/placement"
	"godwit/internal/panics"
	"godwit/internal/retry"
	clusterpb "godwit/protos/godwit/cluster/v1"
	"godwit/storage/backend"
	"godwit/transfer/backoff"
	"godwit/transfer/errcode"
)

// Config is the configuration of a Lister.
type Config struct {
	// Node is the name of this node, and Registry is the actor that runs its shards.
	Node     string
	Registry message.Asker
	Cluster  Cluster
	Records  *record.Store
	// StoreOverNetwork is true if Records is remote, so that each request has network latency.
	StoreOverNetwork bool
	// Live, if not nil, adds the progress of a transfer that a sibling runs; see [router.Router.Live].
	Live func(context.Context, message.ForTransfer, *message.Result) *message.Result
	// OnDemand is set if the node runs inside a CLI command. Such a node decodes its summaries of finished transfers
	// lazily.
	OnDemand   bool
	Stores     ends.Stores
	Throughput *Throughput
	// Recent caches listed transfers. It must be notified of every write to Records. It may be nil.
	Recent *Recent
	// Warnings returns the node's warning messages, keyed by name.
	Warnings func() map[string]string
	// Timeout is how long a list request waits for transfers that are moving between nodes.
	Timeout time.Duration
}

// Cluster sends requests to other nodes. It is implemented by *router.Router.
type Cluster interface {
	Topology() *placement.Topology
	Call(ctx context.Context, to placement.Member, kind string, req, res proto.Message) error
	IsTemporary(err *errcode.Error) bool
	ExplainOutage(err *errcode.Error) *errcode.Error
}

// Lister lists the transfers and entities of a cluster. It is safe for concurrent use.
type Lister struct {
	cfg  Config
	past pastRates
	// collected queues the rate reports that this node has yet to forward to the other nodes.
	collected chan *clusterpb.RateReport
}

// New returns a Lister.
func New(cfg Config) *Lister {
	return &Lister{
		cfg:       cfg,
		past:      pastRates{began: time.Now()},
		collected: make(chan *clusterpb.RateReport, maxCollected),
	}
}

// fromAll queries this node and all others in parallel and returns their results. If another node fails, its result is
// the zero value, so the caller must check which shards the results cover.
func fromAll[P any](
	ctx context.Context,
	l *Lister,
	here func(context.Context) (P, error),
	there func(context.Context, placement.Member) (P, error),
) ([]P, *errcode.Error) {
	topology := l.cfg.Cluster.Topology()
	if topology == nil {
		return nil, record.NotHere("")
	}
	// Skip outdated nodes, since they would omit records that they cannot decode.
	others := slices.DeleteFunc(topology.Others(l.cfg.Node), func(m placement.Member) bool {
		return m.Impairment == placement.Outdated && topology.Sidelined(&m)
	})
	parts := make([]P, len(others)+1)
	group, ctx := errgroup.WithContext(ctx)
	group.Go(panics.Func(ctx, func() (err error) {
		parts[len(others)], err = here(ctx)
		return err
	}))
	for i, m := range others {
		group.Go(panics.Func(ctx, func() error {
			if p, err := there(ctx, m); err == nil {
				parts[i] = p
			}
			return nil
		}))
	}
	if err := group.Wait(); err != nil {
		return nil, backend.AsError(err)
	}
	return parts, nil
}

// found holds the results of a cluster-wide query from one node, along with the shards that those results cover.
type found[T any] struct {
	values []T
	shards index.ShardSet
}

// findAll is like fromAll, but fails if the responses do not cover every shard, since the missing entries would appear
// not to exist. op is used in the error message.
func findAll[T any](
	ctx context.Context,
	l *Lister,
	op string,
	here func(context.Context) (found[T], error),
	there func(context.Context, placement.Member) (found[T], error),
) ([]T, *errcode.Error) {
	parts, err := fromAll(ctx, l, here, there)
	if err != nil {
		return nil, err
	}
	var values []T
	covered := index.NewShardSet()
	for _, p := range parts {
		values = append(values, p.values...)
		covered.Merge(p.shards)
	}
	if len(covered.Missing()) > 0 {
		e := record.NotHere("")
		e.Op = op
		e.Message = "some shards are moving to another node, or their nodes are starting or stopping; try again in a moment"
		return nil, e
	}
	return values, nil
}

// The backoff doubles from minBackoff to maxBackoff.
const (
	minBackoff = 25 * time.Millisecond
	maxBackoff = 400 * time.Millisecond
)

// withRetry retries temporary errors until the timeout.
func (l *Lister) withRetry(ctx context.Context, try func(context.Context) *errcode.Error) error {
	retryCtx, cancel := context.WithTimeout(ctx, l.cfg.Timeout)
	defer cancel()
	for attempt := 1; ; attempt++ {
		err := try(retryCtx)
		switch {
		case err == nil:
			return nil
		case !l.cfg.Cluster.IsTemporary(err) || retry.Sleep(retryCtx, backoff.Delay(minBackoff, maxBackoff, attempt)) != nil:
			return l.cfg.Cluster.ExplainOutage(err)
		}
	}
}
