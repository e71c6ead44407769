package node

import (
	"cmp"
	"context"
	"errors"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/netip"
	"path/filepath"
	"runtime/debug"
	"sync/atomic"
	"time"

	"github.com/coreos/go-systemd/v22/daemon"
	"github.com/oklog/run"
	"github.com/oklog/ulid/v2"

	"godwit/actors"
	"godwit/actors/record"
	"godwit/cluster"
	"godwit/internal/hostgate"
	"godwit/internal/network"
	"godwit/internal/panics"
	"godwit/internal/webhook"
	"godwit/node/api/audit"
	"godwit/node/api/auth"
	"godwit/node/config"
	"godwit/node/health/fileroot"
	"godwit/node/health/metered"
	"godwit/node/health/reach"
	"godwit/node/health/shortage"
	"godwit/node/internal/telemetry"
	"godwit/node/secret"
	"godwit/node/statestore"
	recordpb "godwit/protos/godwit/record/v1"
	"godwit/storage"
	"godwit/storage/backend"
	"godwit/storage/backend/file"
	"godwit/storage/backend/hf"
	"godwit/storage/backend/s3"
	"godwit/storage/disk"
	"godwit/storage/state/recordlog"
	"godwit/transfer/errcode"
	"godwit/transfer/hostlimit"
	"godwit/transfer/namespace"
	"godwit/transfer/remote"
	"godwit/transfer/request"
)

// Shutdown timeouts.
const (
	// stopTimeout limits the total time a service takes to shut down.
	stopTimeout = 25 * time.Second
	// finishTimeout limits how long a service waits for non-resumable jobs to finish.
	finishTimeout = 20 * time.Second
	// haltTimeout limits the time spent stopping transfers and saving their state.
	haltTimeout = 20 * time.Second
	// handoverGrace limits how long a transfer waits for its in-flight parts before a handoff.
	handoverGrace = 1500 * time.Millisecond
	// closeTimeout limits how long to wait for API calls and streams to finish.
	closeTimeout = 5 * time.Second
)

// Node is a single godwit server instance. Create one with New and start it with Run.
type Node struct {
	cfg         config.Config
	role        role
	state       config.StateStore
	sealer      *secret.Sealer
	metrics     *telemetry.Meter
	tokens      *auth.FileTokens
	cert        *config.Certificate
	engine      *engine
	access      auth.Rules
	objects     *s3.Backend
	accounts    accounts
	fileStore   *file.Backend
	buffers     *backend.BufferPool
	routes      *network.Routes
	gates       *hostgate.Gates
	servers     reach.Servers
	backends    *backend.Resolver
	namespaces  namespace.Directory // namespace settings
	scopes      *scopes             // resources that each namespace may use
	taskActions taskActions
	links       *actors.Links
	metered     *metered.Watcher
	hostRules   atomic.Pointer[hostlimit.Rules]
	// hostLimits is a hash of hostRules, used to detect configuration mismatches between nodes.
	hostLimits atomic.Uint32
	warnings   warnings
	// identity and siblings are nil for a service.
	identity   *identity
	siblings   *siblings
	remotes    *remoteRegistry
	shortages  *shortage.Watcher
	roots      *fileroot.Watcher
	lastSeen   *lastSeen      // used to detect state store rollbacks; nil in CLI commands
	rolledBack chan struct{}  // signaled when a rollback is detected
	teams      *auth.Registry // namespace registry; nil in CLI commands
	issuers    auth.Issuers
	audit      *audit.Log // nil if audit logging is disabled
	// traces is nil if tracing is disabled.
	traces    *telemetry.Traces
	gossipKey []byte
	// member manages cluster membership. It is nil if the node is not part of a cluster.
	member *member
	// sharesStore is set once another node confirms that it uses the same state store.
	sharesStore atomic.Bool
	// records is nil until the actor system starts.
	records storage.RecordStore
	// storeClient is the same value as records if the state store is remote, and otherwise nil.
	storeClient atomic.Pointer[statestore.Client]
	// rollbacks is nil in CLI commands.
	rollbacks *record.Rollbacks
	// announce triggers a broadcast of this node's metadata if it is part of a cluster.
	announce chan struct{}

	server    *http.Server
	readiness *readiness
	// closing is closed at shutdown to terminate API streams.
	closing chan struct{}
	// killed is canceled when Kill is called.
	killed context.Context
	kill   context.CancelFunc
}

// role describes how a node is run: as a service, in a CLI command or as a library.
type role struct {
	listener net.Listener
	// foreground is set if the node runs with a local user's full permissions, rather than as a shared service.
	foreground bool
	// library is set if the node is embedded in another program; see [EmbedConfig.Library].
	library bool
	// embed and own are set if foreground is.
	embed EmbedConfig
	own   *folderLock
	// lock is the data folder lock. It is released last, so that the next process does not start before all state is saved.
	lock io.Closer
}

// ofCommand reports whether the node is embedded in a CLI command.
func (r role) ofCommand() bool { return r.foreground && !r.library }

// New validates the configuration, opens the stores, loads the keys and starts listening.
// The caller must call Run, which releases these resources when it returns.
func New(cfg config.Config) (*Node, error) {
	cfg, err := cfg.Validate()
	if err != nil {
		return nil, err
	}
	lock, err := lockDataDir(cfg.DataDir)
	if err != nil {
		return nil, err
	}
	listener, err := cfg.Listen(cfg.APIAddr)
	if err != nil {
		return nil, errors.Join(listenError("api-addr", err), lock.Close())
	}
	n, err := newNode(cfg, role{listener: listener, lock: lock})
	if err != nil {
		return nil, errors.Join(err, listener.Close(), lock.Close())
	}
	return n, nil
}

// newNode creates a node from a validated configuration.
func newNode(cfg config.Config, r role) (*Node, error) {
	n := &Node{
		gates:      hostgate.New(),
		cfg:        cfg,
		role:       r,
		readiness:  newReadiness(),
		closing:    make(chan struct{}),
		announce:   make(chan struct{}, 1),
		metrics:    telemetry.NewMeter(cfg.Version),
		links:      actors.NewLinks(),
		namespaces: namespace.Fixed{},
	}
	n.killed, n.kill = context.WithCancel(context.Background())
	if cfg.Host == nil { // a simulated network has no sockets to measure
		n.gates.EnableWindow()
	}
	for _, name := range allWarnings() {
		n.metrics.Warning(name, false)
	}
	if err := n.setLimits(&cfg); err != nil {
		return nil, err
	}
	n.shortages = shortage.New(cfg, n.links.Recheck)
	n.roots = fileroot.New(cfg, n.links.Recheck)
	n.metered = metered.New(n.links.Recheck)
	if r.foreground { // services use the network links from their configuration instead
		n.links.Metered = n.metered.Metered
	}
	if cfg.Host == nil {
		n.links.Networks = network.LocalNetworks
	}
	n.traces = telemetry.OpenTraces(cfg.Name, cfg.Version, cfg.Logger)
	for _, open := range []func() error{n.openSecrets, n.openTeams, n.openStores, n.openSource, n.openIdentity, n.openTaskActions, n.openAudit, n.openAPI} {
		if err := open(); err != nil {
			n.traces.Close()
			return nil, err
		}
	}
	return n, nil
}

func (n *Node) openSecrets() (err error) {
	if n.sealer, err = secret.LoadSealer(n.cfg.SecretsKeyFile, n.cfg.DataDir); err != nil {
		return &config.Error{Key: "secrets-key-file", Message: "cannot load keys", Err: err}
	}
	return n.openCredentials()
}

// openCredentials loads the node's own credentials and those it uses to authenticate clients and
// peers.
func (n *Node) openCredentials() (err error) {
	if n.cert, err = config.LoadCertificate(n.cfg); err != nil {
		return err
	}
	if n.cfg.GossipKeyFile != "" {
		if n.gossipKey, err = secret.ReadKey(n.cfg.GossipKeyFile); err != nil {
			return &config.Error{Key: "gossip-key-file", Message: "cannot load key", Err: err}
		}
	}
	if n.cfg.APITokenFile == "" {
		return nil
	}
	content, err := secret.Read(n.cfg.APITokenFile, secret.OtherBits)
	if err == nil {
		n.tokens, err = auth.NewFileTokens(content)
	}
	if err != nil {
		return &config.Error{Key: "api-token-file", Message: "cannot load tokens", Err: err}
	}
	return nil
}

// openAccess initializes the access rules. self lists the node's listen addresses.
func (n *Node) openAccess(self []netip.AddrPort) error {
	n.access = auth.Rules{
		Policy:       network.ForegroundPolicy(),
		Personal:     n.role.foreground,
		Roots:        n.cfg.FileRoots,
		Spool:        n.state.Spool(),
		HoldsRecords: n.state.HoldsObject,
		Private: []string{
			filepath.Join(n.cfg.DataDir, secret.KeyFile),
			filepath.Join(n.cfg.DataDir, lockFile), filepath.Join(n.cfg.DataDir, serveLock), filepath.Join(n.cfg.DataDir, crashFile),
			filepath.Join(n.cfg.DataDir, socketFile), filepath.Join(n.cfg.DataDir, lastCrashFile),
			filepath.Join(n.cfg.DataDir, lastSeenFile), filepath.Join(n.cfg.DataDir, lastSeenDraft), filepath.Join(n.cfg.DataDir, formerFile),
			filepath.Join(n.cfg.DataDir, checkpointsName), filepath.Join(n.cfg.DataDir, BackgroundFolder),
			filepath.Join(n.cfg.DataDir, nodesFolder), filepath.Join(n.cfg.DataDir, socketFile+siblingSuffix),
			n.cfg.SecretsKeyFile, n.cfg.GossipKeyFile, n.cfg.APITokenFile, n.cfg.TLSKey, n.cfg.File, n.cfg.AuditLog,
		},
	}
	n.access.Private = append(n.access.Private, n.state.PrivatePaths()...)
	n.access.Private = append(n.access.Private, filepath.Join(n.cfg.DataDir, reserveFile))
	for _, issuer := range n.cfg.Issuers {
		n.access.Private = append(n.access.Private, issuer.KeysFile, issuer.CAFile, issuer.TokenFile)
	}
	if !n.role.foreground {
		allow, err := config.ParsePrefixes(n.cfg.EgressAllow)
		if err != nil {
			return err
		}
		n.access.Policy = network.ServerPolicy(allow, self)
		n.access.Private = append(n.access.Private, credentialFiles()...) // CLI commands may copy the user's own credential files
	}
	return nil
}

func (n *Node) openSource() error {
	n.engine = &engine{}
	if err := n.openAccess(n.self()); err != nil {
		return err
	}
	n.remotes = &remoteRegistry{
		Local: n.role.foreground,
		Check: func(ns string, r *remote.Remote) *errcode.Error { return n.scopes.of(ns).rules.CheckRemote(r) },
		Users: func(ctx context.Context, name string) ([]string, error) { return n.engine.UsersOfRemote(ctx, name) },
		CheckMove: func(ctx context.Context, r *remote.Remote) error {
			return n.engine.Syncs().CheckRemoteChange(ctx, r)
		},
	}
	config := n.networkConfig()
	if !n.role.foreground {
		config.Observer = n.servers.Observer(namespace.Default)
	}
	routes, err := network.New(config)
	if err != nil {
		return err
	}
	var ssh SSH
	var hub hf.Config
	if !n.role.foreground {
		ssh = n.serviceSSH()
		hub = serviceHub()
		n.accounts = ownAccounts()
	}
	n.routes = routes
	n.backends = n.newResolver(n.access, routes, ssh, hub, n.objects, n.accounts, n.fileStore)
	webhooks, err := webhook.New(config)
	n.scopes = &scopes{
		node:   n,
		whole:  &scope{rules: n.access, network: config, backends: n.backends, webhooks: webhooks},
		byName: map[string]*scope{},
	}
	return err
}

// networkConfig returns the configuration for outgoing connections.
func (n *Node) networkConfig() network.Config {
	config := network.Config{Policy: n.access.Policy, Network: n.cfg.Network(), UserAgent: "godwit/" + n.cfg.Version}
	config.OpenFiles = disk.OpenFileLimit()
	if host := n.cfg.Host; host != nil {
		config.Lookup = host.Lookup
		config.Dial = func(ctx context.Context, _, addr string) (net.Conn, error) { return host.Dial(ctx, addr) }
	}
	return config
}

// whyWait returns the reason why a transfer cannot currently run on this node, or "" if it can.
func (n *Node) whyWait(spec *request.Spec) string {
	return cmp.Or(n.roots.Why(spec), n.shortages.Why(spec), n.scopes.whyWait(spec))
}

// self returns the node's listen addresses, which transfers must not connect to.
func (n *Node) self() []netip.AddrPort {
	if tcp, ok := n.role.listener.Addr().(*net.TCPAddr); ok {
		return []netip.AddrPort{tcp.AddrPort()}
	}
	return nil
}

// Addr returns the API listen address, including the actual port if port 0 was configured.
func (n *Node) Addr() string { return n.role.listener.Addr().String() }

// Ready returns a channel that is closed once the node is ready to serve requests.
func (n *Node) Ready() <-chan struct{} { return n.readiness.became }

// Kill makes Run return without handing off jobs or saving records. To simulate a process crash,
// disconnect the [config.Host] first and then call Kill.
func (n *Node) Kill() { n.kill() }

// Run serves until ctx is canceled or a fatal error occurs, then shuts down gracefully: it marks the
// node as not ready, waits for non-resumable jobs (services only), stops transfers, releases records
// and closes the API. Run must be called only once.
func (n *Node) Run(ctx context.Context) error {
	aux, cancelAux := context.WithCancel(context.WithoutCancel(ctx))
	defer cancelAux()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(n.killed, cancel)()
	hangup, ignoreHangup := n.notifyHangup()
	defer ignoreHangup()
	halted := make(chan struct{})
	var g run.Group
	g.Add(func() error {
		defer close(halted)
		return n.runSystem(ctx)
	}, func(error) { cancel() })
	g.Add(n.serve, func(error) {
		<-halted
		n.closeAPI(n.killed)
	})
	g.Add(func() error { return n.watchdog(aux) }, func(error) { cancelAux() })
	g.Add(func() error { return n.reloadOn(aux, hangup) }, func(error) { cancelAux() })
	g.Add(func() error { return n.shortages.Watch(aux) }, func(error) { cancelAux() })
	g.Add(func() error { return n.metered.Watch(aux) }, func(error) { cancelAux() })
	if !n.role.foreground {
		g.Add(func() error { return n.checkRemotes(aux) }, func(error) { cancelAux() })
		g.Add(func() error { return n.watchWarnings(aux) }, func(error) { cancelAux() })
		g.Add(func() error { return n.restoreRevocations(aux) }, func(error) { cancelAux() })
		g.Add(func() error { return n.lastSeen.keepSaving(aux, n.cfg.Logger) }, func(error) { cancelAux() })
	}
	err := g.Run()
	if n.role.ofCommand() {
		n.stopRecordingCrashes()
	}
	n.siblings.leave()
	if n.identity != nil {
		n.identity.own.Close()
	}
	n.scopes.close()
	if n.teams != nil {
		n.teams.Close()
	}
	err = errors.Join(err, n.audit.Close())
	n.traces.Close()
	if log, ok := n.records.(*recordlog.Log); ok && n.role.ofCommand() && err == nil {
		_ = log.Tidy() // best effort: on failure, such as a full disk, the log is unchanged
	}
	if closer, ok := n.records.(io.Closer); ok {
		err = errors.Join(err, closer.Close())
	}
	return errors.Join(err, n.role.lock.Close())
}

// runSystem starts the actor system and blocks until it stops.
func (n *Node) runSystem(ctx context.Context) error {
	began := time.Now()
	system, err := n.startSystem(ctx)
	switch {
	case ctx.Err() != nil && err != nil:
		// Shutdown was requested during startup.
		return nil
	case err != nil:
		return err
	}
	n.engine.System = system
	n.engine.syncs = *system.Syncs()
	n.metrics.WatchHosts(system.HostsHere)
	n.metrics.WatchRepeats(n.gates.Repeats())
	n.metrics.WatchAttention(system.TroubledHere)
	if !n.role.ofCommand() {
		debug.FreeOSMemory() // half of the heap is garbage after loading, and an idle node would not collect it for minutes
	}
	n.readiness.ready()
	n.notify(daemon.SdNotifyReady)
	n.cfg.Logger.InfoContext(ctx, "node is ready", slog.String("node", n.cfg.Name), slog.String("api", n.Addr()),
		slog.String("store", n.state.Redacted()), slog.Duration("after", time.Since(began)))
	var failure error
	select {
	case <-ctx.Done():
	case failure = <-system.Failed():
		if code, ok := errors.AsType[*errcode.Error](failure); ok && code.Code == errcode.NotOwner {
			failure = config.Errorf("name", "node name %s is in use by another process: give each node a unique name", n.cfg.Name)
		}
	case failure = <-n.member.failed():
		failure = joinError(failure)
	}
	n.readiness.stopping()
	n.notify(daemon.SdNotifyStopping)
	if !n.role.foreground && failure == nil && n.killed.Err() == nil {
		time.AfterFunc(stopTimeout, panics.Guard(ctx, n.kill))
		n.finishJobs(system)
	}
	return errors.Join(failure, n.stopSystem(ctx, system))
}

// startSystem opens and verifies the state store, starts the actor system and joins the
// cluster.
func (n *Node) startSystem(ctx context.Context) (*actors.System, error) {
	records, err := n.state.OpenRecords()
	if err != nil {
		return nil, statestore.OpenError(err)
	}
	if log, ok := records.(*recordlog.Log); ok && n.role.ofCommand() {
		useReserve(n.cfg.DataDir, log)
		log.Blocked = func() {
			n.cfg.Logger.ErrorContext(ctx, "waiting for another godwit process to unlock the data folder; if it is suspended, resume or end it")
		}
	}
	records = statestore.WithClient(records)
	n.records = records
	client, _ := records.(*statestore.Client)
	n.storeClient.Store(client)
	if n.rollbacks != nil {
		n.rollbacks.Records = records
	}
	n.roots.Records = records
	n.remotes.Records = &record.Store{
		Records: records,
		Sealer:  n.sealer,
		Meter:   n.metrics,
		Random:  n.cfg.Jitter(),
		Logger:  n.cfg.Logger,
	}
	clusterID, err := n.checkRecords(ctx)
	if err != nil {
		return nil, err
	}
	cfg := actors.Config{
		Gates:            n.gates,
		Node:             n.cfg.Name,
		Incarnation:      ulid.Make().String(),
		Version:          n.cfg.Version,
		Records:          records,
		Pages:            n.state.Pages(records),
		StoreOverNetwork: n.state.Dir == "",
		Backends:         n.backends,
		Buffers:          n.buffers,
		Resolver:         n.scopes,
		Sealer:           n.sealer,
		Meter:            n.metrics,
		SyncMeter:        n.metrics,
		SyncDeleted:      n.audit.SyncDeleted,
		Logger:           n.cfg.Logger,
		Tracer:           n.traces.Tracer(),
		Random:           n.cfg.Jitter(),
		Slots:            n.cfg.Slots,
		Links:            n.links,
		HostRules:        n.hostRules.Load,
		Shortage:         n.whyWait,
		Warnings:         n.warnings.get,
		Frozen:           n.roots.HoldsWork,
		Retention:        n.cfg.Retention,
		OpenFiles:        disk.OpenFileLimit(),
		Brief:            n.role.foreground,
		OnDemand:         n.role.ofCommand(),
		ResultKeys:       n.sealer.ResultKeys,
		SealingKey:       n.sealer.SealingKey,
		OnUnreadable:     n.metrics.Unreadable,
		Rollbacks:        n.rollbacks,
		OnRollback:       n.onRollback,
		TaskActions:      n.taskActions.forTasks(clusterID, n.apiURL()),
		SpoolURL:         n.state.Spool(),
		Access:           n.access,
		Namespaces:       n.namespaces,
		APIAddr:          n.cfg.AdvertisedAddr(n.Addr()),
		GossipAddr:       n.cfg.AdvertisedAddr(n.cfg.GossipAddr),
	}
	if n.role.foreground {
		if n.siblings, err = n.joinSiblings(records.(*recordlog.Log)); err != nil {
			return nil, &config.Error{Key: "data-dir", Message: "cannot share folder with other commands", Err: err}
		}
		cfg.Incarnation = n.role.own.holder.Incarnation
		cfg.SpoolTag = spoolTagPrefix + cfg.Incarnation
		cfg.Siblings = n.siblings
		cfg.OnSelfChanged = n.siblings.became
		cfg.Identity = n.identity
	}
	if n.role.ofCommand() {
		panics.Go(ctx, func() { suspendBetweenWrites(ctx, n.siblings.Log) })
		cfg.MaxFiles = n.role.embed.Slots
		cfg.Crashed = n.recordCrashes(cfg.Incarnation)
		cfg.Meter = nil // CLI commands do not export metrics
	}
	if !n.role.foreground {
		cfg.Scopes = n.scopes
		cfg.CommandExited = func(name, incarnation string) bool { return hasExited(n.cfg.DataDir, name, incarnation) }
		n.lastSeen.local = !cfg.StoreOverNetwork
		cfg.OnRenewed = n.lastSeen.setLease
		cfg.CheckpointFiles = checkpointFolder(filepath.Join(n.cfg.DataDir, checkpointsName))
		if err := n.checkLeaseHolders(ctx, clusterID); err != nil {
			return nil, err
		}
		if err := n.continueLease(ctx, &cfg); err != nil {
			return nil, err
		}
	}
	if n.member, err = n.openMember(cfg.Incarnation); err != nil {
		return nil, err
	}
	if n.member == nil {
		n.metrics.Members(cluster.StateAlive, 1)
		return n.startActors(ctx, cfg)
	}
	cfg.HandoverGrace = handoverGrace
	cfg.Peers = n.member
	cfg.OnSelfChanged = n.member.became
	cfg.RemoteAddr = n.member.remoteAddr
	cfg.Gossip = n.member
	cfg.Constrained = n.shortages.Any
	if client != nil {
		cfg.Congested = client.Congested
	}
	return n.startMember(ctx, cfg, clusterID)
}

// checkRecords verifies the state store, loads the namespaces and returns the cluster ID.
func (n *Node) checkRecords(ctx context.Context) (clusterID string, err error) {
	check := statestore.CheckReliable
	if n.role.foreground || n.cfg.StoreProbed {
		check = statestore.CheckReadable
	}
	err = n.awaitStore(ctx, func() error {
		var stored *recordpb.Cluster
		if err = check(ctx, n.records); err == nil {
			stored, err = record.CheckCluster(ctx, n.records)
			clusterID = stored.GetId()
		}
		if err == nil && !n.role.foreground { // CLI commands load only their own records
			err = record.CheckFormat(stored)
		}
		if err == nil {
			err = n.checkKeys(ctx)
		}
		if err == nil {
			err = n.roots.Load(ctx)
		}
		if err == nil && n.teams != nil {
			err = n.keepFormerCluster(ctx, clusterID)
		}
		if err == nil && n.teams != nil {
			n.warnOfFormerCluster()
			n.lastSeen.load(clusterID, n.cfg.Name)
			n.teams.Remember(n.lastSeen.get().Revoked)
			_ = n.rollbacks.Refresh(ctx) // read again by the next status request
			n.warnOfRollback()
			err = n.teams.Open(ctx, n.remotes.Records)
		}
		return err
	})
	return clusterID, err
}

// awaitStore runs a startup step. If the state store is unavailable, a service retries the step,
// while a CLI command fails immediately.
func (n *Node) awaitStore(ctx context.Context, step func() error) error {
	if n.role.foreground {
		return step()
	}
	return statestore.Await(ctx, n.cfg.Logger, step)
}

// startActors checks the file roots and starts the actor system.
func (n *Node) startActors(ctx context.Context, cfg actors.Config) (system *actors.System, err error) {
	n.roots.AskEach = n.member.askEach
	n.roots.Members = n.member.others
	if !n.role.foreground {
		n.roots.Start(ctx)
	}
	err = n.awaitStore(ctx, func() error {
		system, err = actors.Start(ctx, cfg)
		return err
	})
	if err == nil {
		n.reportRoots(ctx, system)
	}
	return system, err
}

// startMember joins the cluster and then starts the actor system.
func (n *Node) startMember(ctx context.Context, cfg actors.Config, clusterID string) (*actors.System, error) {
	err := n.member.join(ctx, clusterID, actors.Self{Incarnation: cfg.Incarnation, Epoch: cfg.MinEpoch})
	if gossip := n.member.gossip; gossip != nil {
		cfg.GossipAddr = gossip.Addr() // the OS may have assigned the port
	}
	var system *actors.System
	if err == nil {
		system, err = n.startActors(ctx, cfg)
	}
	if err != nil {
		return nil, errors.Join(err, n.member.close(ctx))
	}
	n.member.admit(system)
	n.member.findOthers(cfg.Incarnation)
	if err := system.AwaitLoaded(ctx); err != nil {
		return nil, errors.Join(err, n.stopSystem(ctx, system))
	}
	return system, nil
}
