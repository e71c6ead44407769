package actors

import (
	"context"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"godwit/actors/internal/admission"
	"godwit/actors/internal/entity"
	"godwit/actors/internal/groupactor"
	"godwit/actors/internal/job"
	"godwit/actors/internal/owner"
	"godwit/actors/internal/ownership"
	"godwit/actors/internal/shard"
	"godwit/actors/internal/syncactor"
	"godwit/actors/internal/warmactor"
	"godwit/actors/record"
	"godwit/internal/panics"
	clusterpb "godwit/protos/godwit/cluster/v1"
	"godwit/transfer/task"
)

// The configurations of the parts of a node.

// admissionConfig returns the configuration of admission.
func (s *System) admissionConfig() admission.Config {
	return admission.Config{
		Node: s.cfg.Node, Slots: s.cfg.Slots, HostConnections: s.cfg.HostConnections, Namespaces: s.cfg.Namespaces, Balancing: s.balancing(),
		Ask: func(ctx context.Context, to Member, call *clusterpb.HostLimitCall) (*clusterpb.HostLimitResult, error) {
			res := &clusterpb.HostLimitResult{}
			return res, s.call(ctx, to, kindLink, call, res)
		},
	}
}

func (s *System) registryConfig() *shard.RegistryConfig {
	return &shard.RegistryConfig{
		Self: ownership.Owner{Node: s.cfg.Node, Incarnation: s.cfg.Incarnation}, Alone: s.cfg.Peers == nil,
		Records: s.records, Ended: s.cfg.Ended, SkipWarmSets: s.cfg.OnDemand, Summarize: s.cfg.RemoteRecords, Nodes: s.nodes, Owners: s.owners, Shards: s.shardConfig, Admission: s.slots,
		Hint: func(ctx context.Context, to Member) error {
			return callPeer(ctx, s.cfg.Peers, to, kindOwners, &clusterpb.OwnersCall{}, &clusterpb.OwnersResult{})
		},
		HandoverGrace: s.cfg.HandoverGrace, RebalanceGrace: s.cfg.RebalanceGrace,
		Failed: s.fail, Meter: s.cfg.Meter, Logger: s.cfg.Logger,
	}
}

func (s *System) listsConfig() listerConfig {
	return listerConfig{
		Node: s.cfg.Node, Alone: s.cfg.Peers == nil, Records: s.records, Summarized: s.cfg.RemoteRecords, Stores: s.cfg.stores(), Timeout: s.cfg.RouteTimeout,
		Others: func() ([]Member, bool) {
			r := s.routes.Load()
			if r == nil {
				return nil, false
			}
			return r.topology.Others(s.cfg.Node), true
		},
		Call:     s.call,
		Registry: func(ctx context.Context, request any) (any, error) { return s.ask(ctx, s.registry, request) },
		Closed:   s.closed.Load,
	}
}

// shardConfig returns the configuration for the shards of an incarnation, and for their transfers,
// groups and tasks.
func (s *System) shardConfig(self ownership.Owner, registry *actor.PID) *shard.Config {
	cfg, alone := &s.cfg, s.cfg.Peers == nil
	claims := &ownership.Claims{Node: self.Node, Alone: alone, Nodes: s.nodes, Serves: s.serves}
	newScope := func() *owner.Scope {
		next := ownership.NewScope(self.Incarnation)
		next.Context, next.Pool = panics.WithLogger(next.Context, cfg.Logger), s.pool
		return next
	}
	entities := &entity.Config{
		Self:       self,
		Alone:      alone,
		Records:    s.records,
		Retention:  cfg.retention(),
		Logger:     cfg.Logger,
		Random:     cfg.Random,
		OtherOwner: claims.OtherOwner,
		NewScope:   newScope,
		Lists:      registry,
	}
	return &shard.Config{
		Config: job.Config{
			Self: self, Started: time.Now(), Alone: alone, OnDemand: cfg.OnDemand, Checkpoint: cfg.checkpoint(),
			Records: s.records, Stores: cfg.stores(), Memory: cfg.memory, Resolver: cfg.Resolver,
			Meter: cfg.Meter, Logger: cfg.Logger, Tracer: cfg.Tracer, Random: cfg.Random, NewScope: newScope, Admission: s.slots, Links: cfg.Links, Shortage: cfg.Shortage, Cordoned: s.cordoned, Readers: s.sharer.readers,
			HasOtherOwner: func(ctx context.Context, rec *record.Transfer) bool { return isTheirs(ctx, claims, rec) },
			AwaitLease:    func(ctx context.Context) error { return s.lease.Guard.Check(ctx, "transfer", "") },
			Died: func(ctx context.Context, node, incarnation string) bool {
				ctx, cancel := context.WithTimeout(ctx, cfg.CallTimeout)
				defer cancel()
				return ownership.Died(ctx, cfg.Records, node, incarnation)
			},
			Crashed: cfg.Crashed, Trials: make(chan struct{}, 1),
			Share:    s.sharer.sharing.Source,
			LastType: s.lastType,
			Syncing:  make(chan struct{}, cfg.maxSyncing()),
			Publish:  s.hub.Publish, Spool: s.spool, DropTimeout: cfg.CallTimeout,
			CreateTask: func(ctx context.Context, state *task.State) error {
				return groupactor.CreateTask(ctx, s, cfg.Sealer, state)
			},
		},
		Entities: entities,
		Groups: &groupactor.GroupsConfig{
			Config:  entities,
			Cluster: s,
			Delivery: &groupactor.Deliverer{
				Node:    self.Node,
				Cluster: ownWork{s},
				Records: s.records,
				Actions: cfg.TaskActions,
				Logger:  cfg.Logger,
			},
			Meter:   cfg.Meter,
			Reached: cfg.Reached,
		},
		Syncs: &syncactor.SyncConfig{
			Config:    entities,
			Cluster:   s,
			OnDemand:  cfg.OnDemand,
			Stores:    cfg.stores(),
			Pages:     cfg.Pages,
			Place:     s.place,
			Batches:   s.batches(),
			SyncMeter: cfg.SyncMeter,
		},
		Warm:   &warmactor.WarmConfig{Config: entities, Cluster: s, Warm: warmEngine{ownWork{s}}},
		Claims: claims, Registry: registry, Pool: s.pool, ReadTimeout: cfg.CallTimeout,
	}
}

// isTheirs reports whether a transfer still belongs to another owner. Ended transfers need no
// owner until they change.
func isTheirs(ctx context.Context, claims *ownership.Claims, rec *record.Transfer) bool {
	writer := claims.Writer(rec.Envelope)
	if writer == ownership.Nobody {
		return false
	}
	state := rec.State()
	return !(state.Phase.Terminal() && state.Settled()) && !claims.MayTake(ctx, writer)
}

// serves reports whether an incarnation is a reachable member of the cluster.
func (rt *router) serves(o ownership.Owner) bool {
	r := rt.routes.Load()
	if r == nil {
		return false
	}
	m := r.topology.Member(o.Node)
	return m != nil && m.Incarnation == o.Incarnation && m.Serves()
}
