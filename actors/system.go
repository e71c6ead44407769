package actors

import (
	"context"
	"fmt"
	"log/slog"
	"sync"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	cmap "github.com/orcaman/concurrent-map"

	"godwit/actors/internal/admission"
	"godwit/actors/internal/fetch"
	"godwit/actors/internal/groupactor"
	"godwit/actors/internal/index"
	"godwit/actors/internal/message"
	"godwit/actors/internal/owner"
	"godwit/actors/internal/ownership"
	"godwit/actors/internal/places"
	"godwit/actors/internal/shard"
	"godwit/actors/internal/watch"
	"godwit/actors/record"
	recordpb "godwit/protos/godwit/record/v1"
	"godwit/transfer"
	"godwit/transfer/errcode"
)

// The actor registry has 1024 maps. With the library's default of 32 partitions per map, creating
// them would dominate a node's startup time.
func init() { cmap.SHARD_COUNT = 1 }

// System is the supervision tree of one node. Its methods are safe for
// concurrent use; their errors are *errcode.Error.
type System struct {
	*router
	*creator
	*setRequests
	*nodeAdmin
	*balancer
	comparer *comparer
	sharer   *sharer
	links    *linkKeeper
	// lists serves lists across all nodes.
	lists *lister
	// hub delivers changes of transfers to watchers.
	hub *watch.Hub
	// pool runs the shards, their actors and their work.
	pool   *owner.Pool
	lease  ownership.LeaseConfig
	failed chan error
	// closing guards against a second Stop, which would panic in the library.
	closing sync.Once
}

// Start starts the actors and returns once the node has its lease. The store must have passed its
// probe. When Start returns, a node without peers knows all its transfers; a node with peers waits
// for SetTopology.
func Start(ctx context.Context, cfg Config) (*System, error) {
	cfg, err := cfg.withDefaults()
	if err != nil {
		return nil, err
	}
	if _, err := record.CheckCluster(ctx, cfg.Records); err != nil {
		return nil, err
	}
	s := newSystem(cfg)
	if err := s.spawn(); err != nil {
		return nil, err
	}
	s.links.keepLinks()
	if err := s.await(ctx, s.holder, &ownership.AwaitLease{}); err != nil {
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
	return s, nil
}

// AwaitLoaded returns when this node has loaded all its transfers.
func (s *System) AwaitLoaded(ctx context.Context) error {
	return s.await(ctx, s.registry, &shard.AwaitLoaded{})
}

func newSystem(cfg Config) *System {
	rt := &router{owners: &ownership.Directory{}, ended: make(chan struct{})}
	s := &System{router: rt, failed: make(chan error, 1), sharer: &sharer{router: rt, readers: &fetch.Readers{}}}
	s.nodeAdmin = &nodeAdmin{router: rt, throughput: &throughputMeter{Meter: cfg.Meter}}
	s.links = &linkKeeper{router: rt, fail: s.fail, endLinks: func() {}}
	rt.explain = s.explainHere
	cfg.Meter, s.pool = s.throughput, &owner.Pool{}
	s.actors = actor.NewActorSystem(actor.WithLoggerFactory(func(*actor.ActorSystem) *slog.Logger {
		return slog.New(atLeast{slog.LevelWarn, cfg.Logger.Handler()}).With(slog.String("component", "actor"))
	}))
	guard := &ownership.Guard{Limit: cfg.LeaseTimeout}
	unguarded := &record.Store{Records: cfg.Records, Sealer: cfg.Sealer, Meter: cfg.Meter, Random: cfg.Random, Logger: cfg.Logger}
	s.lease = ownership.LeaseConfig{
		Lease: &recordpb.Lease{
			Node: cfg.Node, Incarnation: cfg.Incarnation, Version: cfg.Version,
			ApiAddr: cfg.APIAddr, RemoteAddr: cfg.RemoteAddr, GossipAddr: cfg.GossipAddr,
			UsesOwners: cfg.Peers != nil,
		},
		Renewal: cfg.LeaseRenewal, Timeout: cfg.LeaseTimeout,
		Records: cfg.Records, Write: unguarded.WriteOnce, Guard: guard, Logger: cfg.Logger,
		// The owner table is refreshed at each renewal, so that an idle node wakes up only once for
		// both.
		OnChanged: cfg.OnSelfChanged, OnRenewed: func() { s.owners.Refresh() }, OnFailed: func(err error) { s.fail(record.AsError(err)) },
	}
	ownership.SetTimeout(s.lease.Lease, cfg.LeaseTimeout)
	s.nodes = &ownership.Nodes{Self: cfg.Node, Records: cfg.Records, Prefix: ownership.LeasePrefix, Own: guard, Logger: cfg.Logger}
	cfg.Records = guard.Records(cfg.Records)
	cfg.guard = leaseGuard{guard}
	cfg.TaskActions = cfg.TaskActions.Guarded(guard.Check, guard.Busy)
	s.hub = watch.New(s.watching(cfg))
	s.setRequests = groupactor.NewRequests(s, cfg.Sealer, cfg.checkTask, cfg.RouteTimeout)
	spool := &places.Spool{Stores: cfg.stores(), Folder: cfg.SpoolURL, Find: s.Get, DropTimeout: cfg.CallTimeout, Logger: cfg.Logger}
	s.cfg, s.comparer, s.balancer = cfg, &comparer{cfg.stores()}, &balancer{rt, guard}
	s.creator = &creator{router: rt, setRequests: s.setRequests, spool: spool, comparer: s.comparer, list: s.List}
	s.quota = &queueQuota{router: rt, summary: s.Summary}
	s.records = &record.Store{Records: cfg.Records, Sealer: cfg.Sealer, Meter: cfg.Meter, Random: cfg.Random, Logger: cfg.Logger}
	s.lists = newLister(s.listsConfig())
	s.sharer.sharing = watch.NewSharing(watch.SharingConfig{Lead: s.sharer.askLeader, Read: s.sharer.recorded, Checkpoint: cfg.checkpoint(), Stores: cfg.stores()})
	return s
}

func (s *System) spawn() error {
	root, log, guarded := s.actors.Root, owner.LogCrashes(s.cfg.Logger), actor.WithGuardian(s)
	for _, a := range []struct {
		name string
		make func() actor.Producer
		pid  **actor.PID
	}{
		{"slots", func() actor.Producer { return admission.NewSlots(s.admissionConfig()) }, &s.slots},
		{"shards", func() actor.Producer { return shard.NewRegistry(s.registryConfig()) }, &s.registry},
		{"lease", func() actor.Producer { return ownership.NewLeaseHolder(s.lease, s.registry) }, &s.holder},
	} {
		var err error
		if *a.pid, err = root.SpawnNamed(actor.PropsFromProducer(a.make(), log, guarded), a.name); err != nil {
			return fmt.Errorf("start %s: %w", a.name, err)
		}
	}
	return nil
}

// topologyReceivers returns the actors that get each new topology.
func (s *System) topologyReceivers() []*actor.PID {
	return []*actor.PID{s.slots, s.registry}
}

// fail reports an error that stops the node. Only the first one is kept.
func (s *System) fail(err error) {
	select {
	case s.failed <- err:
	default:
	}
}

// Failed receives the reason when the node must stop: another process uses its name, or a shard
// has failed.
func (s *System) Failed() <-chan error { return s.failed }

// Stop stops all transfers gracefully. Running transfers are halted and recorded, so that the next
// owner can resume them immediately. The lease is released last.
func (s *System) Stop(ctx context.Context) error {
	if s.cfg.Brief {
		s.deleteExpired(ctx)
	}
	s.flushSummaries(ctx)
	s.closed.Store(true)
	_, err := s.ask(ctx, s.registry, &message.StopAll{})
	if err == nil {
		s.links.releaseLinks(ctx)
		_, err = s.ask(ctx, s.holder, &ownership.ReleaseLease{})
	}
	s.shutdown()
	return err
}

// flushTimeout bounds the wait for a slow store when summaries are written at a stop.
const flushTimeout = time.Second

// flushSummaries writes summaries if many records have just ended, so that the next owners need not
// read those records.
func (s *System) flushSummaries(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, flushTimeout)
	defer cancel()
	if summaries, err := askFor[*index.Summaries](ctx, s.router, s.registry, &shard.FindSummaries{}); err == nil {
		summaries.Flush(ctx)
	}
}

// shutdown stops all actors. Transfer actors stop without writing their records.
func (s *System) shutdown() {
	s.closing.Do(func() {
		s.closed.Store(true)
		s.hub.Close()
		s.links.endLinks()
		for _, pid := range []*actor.PID{s.holder, s.registry, s.slots} {
			_ = s.actors.Root.StopFuture(pid).Wait()
		}
		close(s.ended)
		s.actors.Shutdown()
		s.pool.Close()
	})
}

// Command applies a command event. If etag is set, the command is rejected unless etag is the
// transfer's current ETag.
func (s *System) Command(ctx context.Context, id string, ev transfer.Event, etag string) (*record.Snapshot, error) {
	switch ev := ev.(type) {
	case transfer.Purge:
		if err := groupactor.CheckPurge(ctx, s.setRequests, id); err != nil {
			return nil, err
		}
	case transfer.Update:
		if e := checkNewURL(s.cfg.accessOf(id), ev.Source); e != nil {
			return nil, e
		}
	}
	res, err := s.Request(ctx, &message.Command{ID: id, Event: ev, ETag: etag})
	if err != nil {
		return nil, err
	}
	return res.Snapshot, nil
}

// List returns transfers of all nodes, in the order that the query names. Its limit must be at
// least 1.
func (s *System) List(ctx context.Context, q Query) (Page, error) {
	if err := s.awaitRecords(ctx, q); err != nil {
		return Page{}, err
	}
	return s.lists.List(ctx, q)
}

// awaitRecords waits, without a timeout, until this node has read all records that a query covers.
// Timeouts apply only to nodes that do not respond.
func (s *System) awaitRecords(ctx context.Context, q Query) error {
	if s.cfg.Ended == nil {
		return nil
	}
	_, err := s.ask(ctx, s.registry, &shard.AwaitRecords{Query: q})
	return err
}

// Members returns all transfers of a group on all nodes, including those that have ended. It fails
// while some of them move between nodes.
func (s *System) Members(ctx context.Context, of record.Address) ([]message.Member, *errcode.Error) {
	return s.lists.Members(ctx, of)
}

// Entities returns the sorted ids of up to limit groups or tasks of a kind, starting after the
// given id. It covers the namespace of ctx on all nodes.
func (s *System) Entities(ctx context.Context, kind record.Kind, after string, limit int) (ids []string, more bool, err error) {
	return s.lists.Entities(ctx, kind, after, limit)
}

// atLeast drops log records below a level, because the runtime logs every message to an actor that
// has just stopped.
type atLeast struct {
	level slog.Level
	slog.Handler
}

// Enabled implements slog.Handler.
func (h atLeast) Enabled(ctx context.Context, level slog.Level) bool {
	return level >= h.level && h.Handler.Enabled(ctx, level)
}

// WithAttrs implements slog.Handler.
func (h atLeast) WithAttrs(attrs []slog.Attr) slog.Handler {
	return atLeast{h.level, h.Handler.WithAttrs(attrs)}
}

// WithGroup implements slog.Handler.
func (h atLeast) WithGroup(name string) slog.Handler {
	return atLeast{h.level, h.Handler.WithGroup(name)}
}
