package actors

import (
	"context"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"godwit/actors/batchactor"
	"godwit/actors/completionactor"
	"godwit/actors/groupactor"
	"godwit/actors/internal/base/entity"
	"godwit/actors/internal/base/local"
	"godwit/actors/internal/base/message"
	"godwit/actors/internal/base/owner"
	"godwit/actors/internal/copying/children"
	"godwit/actors/internal/copying/fetch"
	"godwit/actors/internal/copying/spool"
	"godwit/actors/internal/requests/access"
	"godwit/actors/internal/requests/admin"
	"godwit/actors/internal/requests/explain"
	"godwit/actors/internal/requests/groups"
	"godwit/actors/internal/requests/inspect"
	"godwit/actors/internal/requests/intake"
	"godwit/actors/internal/requests/lists"
	"godwit/actors/internal/requests/watch"
	"godwit/actors/internal/scheduling/admission"
	"godwit/actors/internal/scheduling/capacity"
	"godwit/actors/internal/sharding/ownership"
	"godwit/actors/internal/sharding/router"
	"godwit/actors/shardactor"
	"godwit/actors/syncactor"
	"godwit/actors/taskactor"
	"godwit/actors/transferactor"
	"godwit/actors/warmactor"
	"godwit/cluster/placement"
	"godwit/internal/panics"
	clusterpb "godwit/protos/godwit/cluster/v1"
	recordpb "godwit/protos/godwit/record/v1"
	"godwit/storage/backend"
)

// newSystem creates a node's components in dependency order. It does not spawn the actors.
func newSystem(cfg Config) *System {
	s := &System{
		actors:  local.New(cfg.Logger),
		pool:    &owner.Pool{},
		owners:  &ownership.Directory{},
		readers: &fetch.Readers{},
		failed:  make(chan error, 1),
	}
	cfg.Meter = throughputMeter{cfg.Meter, &s.throughput}

	s.recovery = s.newRecovery(&cfg)
	if cfg.StoreOverNetwork {
		cfg.Records = s.recovery.Detector
	}

	// The guard blocks writes while the node's lease is expired. Only lease updates and checkpoint restores bypass it.
	guard := &ownership.Guard{Limit: cfg.LeaseTimeout}
	s.lease = s.leaseConfig(&cfg, guard)
	s.leases = &ownership.Nodes{
		Self:    cfg.Node,
		Records: cfg.Records,
		Own:     guard,
		Logger:  cfg.Logger,
	}
	cfg.Records = guard.Records(cfg.Records)
	cfg.lease = guard.Check
	cfg.TaskActions = cfg.TaskActions.Guarded(guard.Check, guard.Busy)
	s.cfg = cfg
	s.records = cfg.recordStore()
	s.records.Written = s.listed.Forget
	stores := cfg.stores()
	rules := access.Namespaces(cfg.rules)

	var registry message.Asker = s.actors.Registry
	var refresh func(context.Context)
	s.fresh = &freshRegistry{registry: registry, siblings: cfg.Siblings, turn: make(chan struct{}, 1)}
	if cfg.Siblings != nil {
		registry = s.fresh
		refresh = s.fresh.refresh
	}
	s.router = router.New(router.Config{
		Node:         cfg.Node,
		Registry:     registry,
		Peers:        cfg.Peers,
		Siblings:     cfg.Siblings,
		Changed:      s.fresh.postpone,
		Owners:       s.owners,
		Nodes:        s.leases,
		Records:      s.records,
		RouteTimeout: cfg.RouteTimeout,
		CallTimeout:  cfg.CallTimeout,
		Random:       cfg.Random,
	})
	s.lists = lists.New(lists.Config{
		Node:             cfg.Node,
		Registry:         registry,
		Live:             s.router.Live,
		Cluster:          s.router,
		Records:          s.records,
		StoreOverNetwork: cfg.StoreOverNetwork,
		OnDemand:         cfg.OnDemand,
		Stores:           stores,
		Throughput:       &s.throughput,
		Recent:           &s.listed,
		Warnings:         cfg.Warnings,
		Timeout:          cfg.RouteTimeout,
	})
	s.Requests = groups.NewRequests(s.allNodes(), cfg.Sealer, rules.CheckTask, cfg.RouteTimeout)
	s.inspector = &inspect.Inspector{Stores: stores, Access: rules}
	s.explainer = &explain.Explainer{
		Node:      cfg.Node,
		Slots:     s.actors.Slots,
		Router:    s.router,
		Lister:    s.lists,
		Groups:    s.Requests,
		GateLimit: cfg.gateLimit,
	}
	s.spool = &spool.Spool{
		Stores:      stores,
		Folder:      cfg.SpoolURL,
		Tag:         cfg.SpoolTag,
		Find:        s.router.Get,
		DropTimeout: cfg.CallTimeout,
		Logger:      cfg.Logger,
	}
	s.intake = &intake.Intake{
		Router:     s.router,
		Lister:     s.lists,
		Groups:     s.Requests,
		Inspector:  s.inspector,
		Access:     rules,
		Quota:      &intake.Quota{Namespaces: cfg.Namespaces, Counts: s.lists, Transfers: s.router, Meter: cfg.Meter},
		Stores:     stores,
		Spool:      s.spool,
		Records:    s.records,
		ResultKeys: cfg.ResultKeys,
		OnDemand:   cfg.OnDemand,
		Siblings:   cfg.Siblings,
		Node:       cfg.Node,
	}
	s.syncs = &syncactor.Requests{
		Endings:    &syncactor.Endings{},
		Router:     s.router,
		Lister:     s.lists,
		Access:     rules,
		Sealer:     cfg.Sealer,
		Stores:     stores,
		Pages:      cfg.Pages,
		OnDemand:   cfg.OnDemand,
		Explainer:  s.explainer,
		Records:    s.records,
		Namespaces: cfg.Namespaces,
	}
	s.warm = &warmactor.Requests{Router: s.router, Records: s.records, Access: rules}
	s.hub = watch.New(watch.Config{
		Node:         cfg.Node,
		Alone:        cfg.Peers == nil,
		Refresh:      refresh,
		Cluster:      s.router,
		Lister:       s.lists,
		Stores:       stores,
		CheckContent: s.inspector.CheckContent,
		Readers:      s.readers,
		Sealer:       cfg.Sealer,
	})
	s.owners.Updated = s.hub.OwnersChanged
	s.sharing = watch.NewSharing(watch.SharingConfig{
		Node:           cfg.Node,
		Router:         s.router,
		Records:        s.records,
		Stores:         stores,
		Checkpoint:     cfg.checkpoint(),
		SlowCheckpoint: cfg.slowCheckpoint,
	})
	s.nodes = &admin.Nodes{
		Self:    cfg.Node,
		Lease:   s.actors.Lease,
		Owners:  s.owners,
		Router:  s.router,
		Lister:  s.lists,
		Gossip:  cfg.Gossip,
		Records: s.leases.Records,
	}
	s.balancer = &capacity.Balancer{
		Router:      s.router,
		Registry:    s.actors.Registry,
		Slots:       s.actors.Slots,
		Owners:      s.owners,
		Lease:       guard,
		Links:       cfg.Links,
		Gossip:      cfg.Gossip,
		Constrained: cfg.Constrained,
		Transferred: s.throughput.Total,
		Congested:   cfg.Congested,
		Short:       s.impairment(placement.Shortage),
		Logger:      cfg.Logger,
	}
	s.hosts = &capacity.Hosts{Node: cfg.Node, Slots: s.actors.Slots, Router: s.router}
	s.links = &capacity.Links{
		Node:    cfg.Node,
		Alone:   cfg.Peers == nil,
		Limits:  cfg.Links,
		Router:  s.router,
		Records: s.records,
		Logger:  cfg.Logger,
	}
	return s
}

// allNodes routes requests to records on any node, and lists records across the cluster.
type allNodes struct {
	*router.Router
	*lists.Lister
}

func (s *System) allNodes() allNodes { return allNodes{s.router, s.lists} }

// spawn starts the top-level actors.
func (s *System) spawn() error {
	supervisor := &guardian{s}
	spawn := func(a *local.Actor, produce actor.Producer) error {
		return a.Spawn(owner.LogCrashes(s.cfg.Logger, produce), actor.WithGuardian(supervisor), actor.WithDispatcher(s.pool))
	}
	if err := spawn(s.actors.Slots, admission.NewSlots(s.admissionConfig())); err != nil {
		return err
	}
	if err := spawn(s.actors.Registry, shardactor.NewRegistry(s.registryConfig())); err != nil {
		return err
	}
	return spawn(s.actors.Lease, ownership.NewLeaseHolder(s.lease, s.actors.Registry.PID))
}

// leaseConfig returns the configuration for the node's lease. cfg.Records must not be wrapped in the guard yet.
func (s *System) leaseConfig(cfg *Config, guard *ownership.Guard) ownership.LeaseConfig {
	lease := &recordpb.Lease{
		Node:        cfg.Node,
		Incarnation: cfg.Incarnation,
		Version:     cfg.Version,
		Epoch:       cfg.MinEpoch,
		ApiAddr:     cfg.APIAddr,
		RemoteAddr:  cfg.RemoteAddr,
		GossipAddr:  cfg.GossipAddr,
		UsesOwners:  cfg.Peers != nil,
	}
	ownership.SetTimeout(lease, cfg.LeaseTimeout)
	return ownership.LeaseConfig{
		Lease:      lease,
		Renewal:    cfg.LeaseRenewal,
		Timeout:    cfg.LeaseTimeout,
		Records:    cfg.Records,
		Write:      cfg.recordStore().WriteOnce,
		Guard:      guard,
		Logger:     cfg.Logger,
		OnChanged:  cfg.OnSelfChanged,
		SealingKey: cfg.SealingKey,
		AskRevoked: func(ctx context.Context, self ownership.Owner) bool { return s.router.AskRevoked(ctx, self) },
		Recovery:   s.recovery,
		OnRenewed:  s.onRenewed,
		OnFailed:   func(err error) { s.fail(backend.AsError(err)) },
	}
}

// impairment returns a function that marks this node as degraded in the given way, or clears the mark.
func (s *System) impairment(i placement.Impairment) func(bool) {
	return func(impaired bool) { s.actors.Lease.Send(&ownership.SetImpaired{Impairment: i, Impaired: impaired}) }
}

// admissionConfig returns the configuration for the admission actor.
func (s *System) admissionConfig() admission.Config {
	return admission.Config{
		Node:            s.cfg.Node,
		Slots:           s.cfg.Slots,
		Elastic:         s.cfg.elastic(),
		MaxFiles:        s.cfg.MaxFiles,
		AbandonsHosts:   s.cfg.OnDemand,
		HostRules:       s.cfg.HostRules,
		Limiters:        s.cfg.Gates,
		NodeConnections: admission.NodeConnections(s.cfg.Buffers.Budget(), s.cfg.OpenFiles),
		Namespaces:      s.cfg.Namespaces,
		LoginKey:        func() []byte { return s.cfg.ResultKeys()[0] },
		Balancing:       s.balancer.Balancing(),
		Ask: func(ctx context.Context, to Member, call *clusterpb.HostLimitCall) (*clusterpb.HostLimitResult, error) {
			res := &clusterpb.HostLimitResult{}
			return res, s.router.Call(ctx, to, router.KindLink, call, res)
		},
	}
}

func (s *System) registryConfig() *shardactor.RegistryConfig {
	return &shardactor.RegistryConfig{
		Self:             ownership.Owner{Node: s.cfg.Node, Incarnation: s.cfg.Incarnation},
		Alone:            s.cfg.Peers == nil,
		Records:          s.records,
		SkipWarmSets:     s.cfg.OnDemand,
		StoreOverNetwork: s.cfg.StoreOverNetwork,
		Nodes:            s.leases,
		Owners:           s.owners,
		Hint:             s.router.HintOwners,
		CutOff:           s.impairment(placement.CutOff),
		Shards:           s.shardConfig,
		Admission:        s.actors.Slots.PID,
		HandoverGrace:    s.cfg.HandoverGrace,
		RebalanceGrace:   s.cfg.RebalanceGrace,
		Frozen:           s.cfg.Frozen,
		Failed:           s.fail,
		Meter:            s.cfg.Meter,
		Logger:           s.cfg.Logger,
	}
}

// shardConfig returns the configuration for an incarnation's shards and their transfers, groups and tasks.
func (s *System) shardConfig(self ownership.Owner, registry *actor.PID) *shardactor.Config {
	cfg := &s.cfg
	alone := cfg.Peers == nil
	claims := &ownership.Claims{Node: self.Node, Alone: alone, Nodes: s.leases, Serves: s.router.Serves, Exited: cfg.CommandExited}
	var watched func(id string) bool
	if cfg.Siblings != nil {
		claims.Runs = cfg.Siblings.Runs
		watched = s.hub.Watched
	}
	values := panics.WithLogger(ownership.WithIncarnation(context.Background(), self.Incarnation), cfg.Logger)
	newScope := func() *owner.Scope {
		next := owner.NewScope(values)
		next.Pool = s.pool
		return next
	}
	entities := &entity.Config{
		Self:        self,
		Alone:       alone,
		Records:     s.records,
		HasSiblings: cfg.Siblings != nil,
		MayRollBack: cfg.StoreOverNetwork,
		Retention:   cfg.retention(),
		Logger:      cfg.Logger,
		Random:      cfg.Random,
		OtherOwner:  claims.OtherOwner,
		NewScope:    newScope,
		Lists:       registry,
	}
	transfers := &children.Transfers{Engine: childEngine{s}, Logger: cfg.Logger, Random: cfg.Random}
	return &shardactor.Config{
		Config: transferactor.Config{
			Self:           self,
			Started:        time.Now(),
			Alone:          alone,
			OnDemand:       cfg.OnDemand,
			Checkpoint:     cfg.checkpoint(),
			SlowCheckpoint: cfg.slowCheckpoint,
			MayRollBack:    cfg.StoreOverNetwork,
			Records:        s.records,
			Claims:         claims,
			Stores:         cfg.stores(),
			Memory:         cfg.memory,
			Resolver:       cfg.Resolver,
			Render:         cfg.TaskActions.Member,
			Meter:          cfg.Meter,
			Transferred:    s.throughput.Transferred,
			Logger:         cfg.Logger,
			Tracer:         cfg.Tracer,
			Random:         cfg.Random,
			NewScope:       newScope,
			Admission:      s.actors.Slots.PID,
			Links:          cfg.Links,
			Shortage:       cfg.Shortage,
			Cordoned:       s.router.Cordoned,
			DownSince:      s.router.DownSince,
			Readers:        s.readers,
			Crashed:        cfg.Crashed,
			Isolation:      make(chan struct{}, 1),
			Syncing:        make(chan struct{}, cfg.maxSyncing()),
			Share:          s.sharing.Source,
			LastType:       s.intake.LastType,
			FindCurrent:    s.intake.FindCurrent,
			KeptFile:       s.intake.KeptFile,
			Name:           s.intake.Name,
			Publish:        s.hub.Publish,
			Postpone:       s.hub.Postpone,
			Spool:          s.spool,
			CallTimeout:    cfg.CallTimeout,
			AwaitLease:     func(ctx context.Context) error { return s.lease.Guard.Check(ctx, "transfer", "") },
			LeaseIsLate:    s.lease.Guard.Late,
			CreateTask:     groups.TaskCreator{Config: entities, Cluster: s.router}.Create,
		},
		Entities: entities,
		Groups:   &groupactor.Config{Config: entities, Cluster: s.allNodes()},
		Completions: &completionactor.Config{
			Config:  entities,
			Cluster: s.allNodes(),
			Meter:   cfg.Meter,
			Reached: cfg.Reached,
		},
		Tasks: &taskactor.Config{
			Config:  entities,
			Cluster: s.router,
			Delivery: &taskactor.Deliverer{
				Node:      self.Node,
				Cluster:   s.router,
				Intake:    s.intake,
				Records:   s.records,
				Actions:   cfg.TaskActions,
				Logger:    cfg.Logger,
				HostRules: cfg.HostRules,
			},
			Meter:   cfg.Meter,
			Reached: cfg.Reached,
		},
		Syncs: &syncactor.Config{
			Config: &batchactor.Config{
				Config:      entities,
				Cluster:     s.allNodes(),
				OnDemand:    cfg.OnDemand,
				Stores:      cfg.stores(),
				Pages:       s.pagesOfRuns(),
				RolledBack:  s.recovery.isRecent,
				Admission:   s.actors.Slots.PID,
				Links:       cfg.Links,
				Memory:      cfg.memory,
				Restriction: cfg.restriction,
				HostRules:   cfg.HostRules,
				GateLimit:   cfg.gateLimit,
				Transfers:   transfers,
				Traffic:     cfg.Meter,
				Transferred: s.throughput.Transferred,
			},
			OwnerOf:     s.router.OwnerName,
			Nodes:       s.router.Serving,
			Meter:       cfg.SyncMeter,
			Endings:     s.syncs.Endings,
			Tracer:      cfg.Tracer,
			Deleted:     cfg.SyncDeleted,
			ClusterID:   s.lease.ClusterID,
			Checkpoints: s.recovery.checkpoints,
		},
		Warm: &warmactor.Config{
			Config:    entities,
			Cluster:   s.allNodes(),
			Transfers: transfers,
			Node:      warmNode{s},
		},
		Watched:      watched,
		OnUnreadable: cfg.OnUnreadable,
		Registry:     registry,
		Pool:         s.pool,
	}
}
