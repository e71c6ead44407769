package actors

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"godwit/actors/internal/base/local"
	"godwit/actors/internal/base/message"
	"godwit/actors/internal/base/owner"
	"godwit/actors/internal/copying/fetch"
	"godwit/actors/internal/copying/spool"
	"godwit/actors/internal/requests/admin"
	"godwit/actors/internal/requests/explain"
	"godwit/actors/internal/requests/groups"
	"godwit/actors/internal/requests/inspect"
	"godwit/actors/internal/requests/intake"
	"godwit/actors/internal/requests/lists"
	"godwit/actors/internal/requests/watch"
	"godwit/actors/internal/scheduling/capacity"
	"godwit/actors/internal/sharding/index"
	"godwit/actors/internal/sharding/ownership"
	"godwit/actors/internal/sharding/router"
	"godwit/actors/record"
	"godwit/actors/shardactor"
	"godwit/actors/syncactor"
	"godwit/actors/warmactor"
	"godwit/internal/panics"
)

// System is the supervision tree of one node. Its methods are safe for
// concurrent use; their errors are *errcode.Error.
type System struct {
	// Requests provides the methods for transfer groups, completion groups and tasks.
	*groups.Requests

	cfg    Config
	actors *local.Actors
	// pool runs all actors and their goroutines.
	pool    *owner.Pool
	records *record.Store
	// lease configures this node's lease, leases tracks the other nodes' leases, and owners tracks each shard's owner.
	lease  ownership.LeaseConfig
	leases *ownership.Nodes
	owners *ownership.Directory
	// recovery handles state store rollbacks.
	recovery *recovery
	// flushed is set once flushSummaries is called.
	flushed atomic.Bool

	fresh      *freshRegistry
	router     *router.Router
	intake     *intake.Intake
	spool      *spool.Spool
	inspector  *inspect.Inspector
	explainer  *explain.Explainer
	lists      *lists.Lister
	throughput lists.Throughput
	listed     lists.Recent
	hub        *watch.Hub
	sharing    *watch.Sharing
	readers    *fetch.Readers
	syncs      *syncactor.Requests
	warm       *warmactor.Requests
	nodes      *admin.Nodes
	balancer   *capacity.Balancer
	links      *capacity.Links
	hosts      *capacity.Hosts

	failed chan error
	// stopRates stops rate reporting.
	stopRates context.CancelFunc
	// closing guards against a second Stop, which would panic in the actor library.
	closing sync.Once
}

// Start starts the actors and returns once the node holds its lease. The store must have passed its probe. When Start
// returns, a standalone node has loaded all its transfers; a node with peers waits for SetTopology.
func Start(ctx context.Context, cfg Config) (*System, error) {
	cfg, err := cfg.withDefaults()
	if err != nil {
		return nil, err
	}
	cluster, err := record.CheckCluster(ctx, cfg.Records)
	if err == nil && cluster.GetFormat() < record.Format {
		err = record.RaiseFormat(ctx, cfg.Records)
	}
	if err != nil {
		return nil, err
	}
	s := newSystem(cfg)
	s.lease.ClusterID = cluster.GetId()
	if cfg.StoreOverNetwork {
		s.intake.ClusterID = cluster.GetId()
	}
	s.recovery.loadCheckpoints(ctx, cfg.Logger)
	if err := s.spawn(); err != nil {
		return nil, err
	}
	s.links.Start(s.wakePaused, s.clockJumped, s.fail)
	s.startRates()
	if err := s.await(ctx, s.actors.Lease, &ownership.AwaitLease{}); err != nil {
		s.shutdown()
		return nil, err
	}
	if cfg.Peers != nil {
		return s, nil
	}
	s.SetAlone()
	if err := s.AwaitLoaded(ctx); err != nil {
		s.shutdown()
		return nil, err
	}
	s.fresh.loaded.Store(true)
	return s, nil
}

// startRates starts recording the node's transfer rates and reporting them to the other nodes.
func (s *System) startRates() {
	ctx, cancel := context.WithCancel(panics.WithLogger(context.Background(), s.cfg.Logger))
	s.stopRates = cancel
	panics.Go(ctx, func() { s.lists.ReportRates(ctx) })
	panics.Go(ctx, func() { s.lists.ForwardRates(ctx) })
}

// AwaitLoaded blocks until this node has loaded all its transfers.
func (s *System) AwaitLoaded(ctx context.Context) error {
	return s.await(ctx, s.actors.Registry, &shardactor.AwaitLoaded{})
}

// await sends a request to an actor during startup and waits for the response. If the node fails in the meantime, await
// returns the cause.
func (s *System) await(ctx context.Context, to *local.Actor, request any) error {
	answered := panics.Start(ctx, func() error {
		_, err := to.Ask(ctx, request)
		return err
	})
	select {
	case err := <-answered:
		return err
	case err := <-s.failed:
		return err
	}
}

// KeysChanged makes the node publish its current encryption key's ID and retry any unreadable records.
func (s *System) KeysChanged() {
	s.lease.Guard.Wake()
	s.actors.Registry.Send(&message.KeysChanged{})
}

// IsWork reports whether ctx belongs to a shard's background job rather than to a request. Such a context is canceled
// when the shard moves to another node.
func IsWork(ctx context.Context) bool { return ownership.HasIncarnation(ctx) }

// WorkOf returns a context that is canceled when the actor that ctx belongs to stops, and the ID of that actor's
// record. For any other context it returns ctx and "".
func WorkOf(ctx context.Context) (context.Context, string) { return owner.WorkOf(ctx) }

// Syncs returns the API for syncs.
func (s *System) Syncs() *Syncs { return s.syncs }

// fail reports a fatal error for the node. Only the first error is kept.
func (s *System) fail(err error) {
	select {
	case s.failed <- err:
	default:
	}
}

// Failed returns a channel that receives an error when the node must stop, because another process is using its name or
// a shard failed.
func (s *System) Failed() <-chan error { return s.failed }

// Finish prepares for Stop. It hands off resumable jobs, starts no new ones, and returns when the remaining jobs finish
// or ctx is done.
func (s *System) Finish(ctx context.Context) {
	s.flushSummaries(ctx)
	_, _ = s.actors.Registry.Ask(ctx, &shardactor.Leave{}) // Stop interrupts any remaining jobs
}

// Stop stops all transfers gracefully. Running transfers are halted and persisted, so that the next owner can resume
// them immediately. The lease is released last.
func (s *System) Stop(ctx context.Context) error {
	if s.cfg.Brief {
		shardactor.DeleteExpired(ctx, s.actors.Registry, s.router, s.cfg.stores(), s.cfg.Retention)
	}
	s.flushSummaries(ctx)
	s.router.StopRetrying()
	s.fresh.loaded.Store(false)
	_, err := s.actors.Registry.Ask(ctx, &message.StopAll{})
	if err == nil {
		s.links.Release(ctx)
		_, err = s.actors.Lease.Ask(ctx, &ownership.ReleaseLease{})
	}
	s.shutdown()
	return err
}

// Abandon stops the system as kill -9 would, without saving or finishing anything.
func (s *System) Abandon() {
	s.actors.Registry.Send(&ownership.LeaseLost{})
	s.shutdown()
}

// flushTimeout limits how long shutdown waits for a slow store while writing summaries.
const flushTimeout = time.Second

// flushSummaries writes summaries if many jobs finished recently, so that the nodes that take over the shards need not
// read each record. Only the first call has any effect, because the shards are released afterward.
func (s *System) flushSummaries(ctx context.Context) {
	if s.flushed.Swap(true) {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, flushTimeout)
	defer cancel()
	if summaries, err := message.Ask[*index.Summaries](ctx, s.actors.Registry, &shardactor.FindSummaries{}); err == nil {
		summaries.Flush(ctx)
	}
}

// shutdown stops all actors. Transfer actors stop without writing their records.
func (s *System) shutdown() {
	s.closing.Do(func() {
		s.router.StopRetrying()
		s.hub.Close()
		s.links.Stop()
		s.stopRates()
		s.actors.Stop()
		s.pool.Close()
	})
}
