package node

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"strconv"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/oklog/ulid/v2"
	"google.golang.org/protobuf/proto"

	"godwit/actors"
	"godwit/actors/record"
	"godwit/cluster"
	"godwit/cluster/placement"
	"godwit/internal/panics"
	"godwit/node/config"
	"godwit/node/health/reach"
	"godwit/node/internal/localuser"
	"godwit/node/internal/peers"
)

const (
	// holdTime is how long a node that rejoins after a crash must wait before it is assigned shards, so that a flapping
	// node does not keep moving shards around. It doubles, up to maxHoldTime, each time the process loses its lease
	// again within steadyTime.
	holdTime    = 5 * time.Second
	maxHoldTime = 40 * time.Second
	steadyTime  = 2 * time.Minute
	// established is used to tell whether the cluster stayed up while this node was down. We assume that it did if
	// another member has been running at least this much longer than this node.
	established = 10 * time.Second
	// wireVersion is the version of the protocol between nodes. Nodes that differ in it reject each other, so it
	// increases only for a change that requires all nodes to stop together.
	wireVersion = 2
	// freePort is the listen address used if the default port is already taken. Other nodes read the actual port from
	// this node's lease.
	freePort = "127.0.0.1:0"
)

// member represents this node in its cluster. It supplies the node's identity for gossip and for messages between
// nodes, and notifies the actors of membership changes.
type member struct {
	node   *Node
	server *peers.Server
	client *peers.Client
	// paths sends calls through client, and tracks which members are unreachable.
	paths *reach.Members
	// remoteAddr is where other nodes reach the server.
	remoteAddr string
	gossip     *cluster.Cluster
	system     atomic.Pointer[actors.System]

	mu   sync.Mutex
	self actors.Self
	// admitted is set once the node holds its lease and can be assigned shards. held is set while a node that rejoined
	// the cluster gets no shards; see holdTime. leaving is set when the node is about to stop.
	admitted, held, leaving bool
	// These fields track the hold, the time for which a rejoining node gets no shards; see holdTime. holding is the
	// incarnation that is held. lastHold is the duration of the latest hold, and holdEnd is when it ends.
	holding  string
	lastHold time.Duration
	holdEnd  time.Time

	// topology is the latest gossip topology, extended with the members' impairments. It is kept for an actor system
	// that starts later.
	topology *actors.Topology
	// gossiped is the unmodified topology from gossip.
	gossiped cluster.Topology

	clusterID string
	// running is canceled when the member is closed.
	running context.Context
	stop    context.CancelFunc
	ending  sync.Once
	loops   sync.WaitGroup
}

var _ actors.Peers = (*member)(nil)

// openMember starts listening for other nodes. It returns nil for a command's node, which has no peers.
func (n *Node) openMember(incarnation string) (*member, error) {
	if n.role.foreground {
		return nil, nil
	}
	config := n.cert.ForNodes()
	listener, err := n.cfg.Listen(n.cfg.RemoteAddr)
	if n.needsFreePort(err) {
		listener, err = n.cfg.Listen(freePort)
	}
	if err != nil {
		return nil, listenError("remote-addr", err)
	}
	m := &member{
		node:       n,
		client:     peers.NewClient(n.cfg.Name, config, n.cfg.Dialer()),
		remoteAddr: n.cfg.AdvertisedAddr(withPort(n.cfg.RemoteAddr, listener)),
	}
	m.running, m.stop = context.WithCancel(panics.WithLogger(context.Background(), n.cfg.Logger))
	m.paths = &reach.Members{Self: n.cfg.Name, Client: m.client, Changed: m.publishTopology}
	var userOf localuser.Lookup
	if config == nil && !n.cfg.Insecure {
		userOf = n.cfg.UserOf
	}
	m.server = peers.Serve(listener, config, userOf, incarnation, m.handle, n.cfg.Logger)
	return m, nil
}

// needsFreePort reports whether err means that a standalone node's default port is already in use. The node must then
// listen on another port rather than none at all, because the other process may be a node that shares its state store.
func (n *Node) needsFreePort(err error) bool {
	return n.cfg.Standalone() && errors.Is(err, syscall.EADDRINUSE)
}

// withPort returns a configured address with the listener's actual port, because port 0 lets the
// system choose.
func withPort(configured string, listener net.Listener) string {
	host, _, err := net.SplitHostPort(configured)
	if err != nil {
		return configured
	}
	return net.JoinHostPort(host, strconv.Itoa(listener.Addr().(*net.TCPAddr).Port))
}

// handle responds to requests from other nodes.
func (m *member) handle(ctx context.Context, from, kind string, body []byte) ([]byte, error) {
	switch kind {
	case kindHello:
		return m.node.onHello(ctx, body)
	case reach.KindEcho:
		return m.paths.ServeEcho(from), nil
	case reach.KindAlert:
		m.paths.ServeAlert(m.running, from, body)
		return nil, nil
	case kindConnect:
		return nil, m.onConnect(ctx, body)
	case kindUsed:
		return m.onUsed()
	case kindTeams:
		_ = m.node.teams.Reload(ctx) // on failure, the record is read again when it is needed
		return nil, nil
	}
	if system := m.system.Load(); system != nil {
		return system.Serve(ctx, from, kind, body)
	}
	return nil, record.NotHere("") // the actor system has not started
}

// Call implements [actors.Peers].
func (m *member) Call(ctx context.Context, to actors.Member, kind string, body []byte) ([]byte, error) {
	answer, err := m.paths.Call(ctx, to, kind, body)
	if errors.Is(err, peers.ErrNotCarriedOut) {
		return nil, fmt.Errorf("%w: %w", actors.ErrNotCarriedOut, err)
	}
	return answer, err
}

// exchange sends a request to a member, and decodes its response into res.
func (m *member) exchange(ctx context.Context, to actors.Member, kind string, req, res proto.Message) error {
	body, err := proto.Marshal(req)
	if err != nil {
		return err
	}
	if body, err = m.Call(ctx, to, kind, body); err != nil {
		return err
	}
	return proto.Unmarshal(body, res)
}

// SetLoad reports this node's load to the other nodes.
func (m *member) SetLoad(load placement.Load) {
	if m.system.Load() != nil && m.gossip != nil {
		m.gossip.SetLoad(load)
	}
}

// Loads returns the loads reported by the members.
func (m *member) Loads() map[string]placement.Load {
	if m.system.Load() == nil || m.gossip == nil {
		return nil
	}
	return m.gossip.Loads()
}

// became is called when the node's incarnation or role changes. It records the new values and schedules an announcement
// to the other nodes. It does not block.
func (m *member) became(self actors.Self) {
	m.mu.Lock()
	m.self = self
	m.held = self.UncleanStart && (m.held || m.holding != self.Incarnation)
	m.warnOfMembers()
	m.mu.Unlock()
	m.server.SetIncarnation(self.Incarnation)
	m.node.readiness.drain(self.Role.Draining)
	m.node.tell()
}

// tell schedules a broadcast of this node's metadata.
func (n *Node) tell() { wake(n.announce) }

// wake sends a signal on c without blocking.
func wake(c chan<- struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}

// meta returns the metadata that the node announces.
func (m *member) meta() cluster.Meta {
	m.mu.Lock()
	defer m.mu.Unlock()
	cfg := &m.node.cfg
	cause := m.self.Cause
	switch m.self.Impairment {
	case placement.CutOff:
		cause = m.paths.Failure()
	case placement.NoStore:
		cause = m.node.storeError()
	}
	return cluster.Meta{
		Incarnation:   m.self.Incarnation,
		Epoch:         m.self.Epoch,
		Version:       cfg.Version,
		Weight:        1,
		APIAddr:       cfg.AdvertisedAddr(m.node.Addr()),
		RemoteAddr:    m.remoteAddr,
		Draining:      m.self.Role.Draining || m.leaving,
		Cordoned:      m.self.Role.Cordoned,
		Held:          m.held || !m.admitted,
		Impairment:    m.self.Impairment,
		Cause:         cause,
		Format:        record.NewestFormat,
		ClusterFormat: m.clusterFormat(),
		Warnings:      m.node.warnings.names(),
		HostLimits:    m.node.hostLimits.Load(),
		Settings:      m.node.settings(),
		ClusterID:     m.clusterID,
		Shards:        record.Shards,
		Protocol:      wireVersion,
	}
}

// join joins the cluster and verifies that the node belongs to it. The node has no lease yet, so a rejection here does
// not affect other nodes.
func (m *member) join(ctx context.Context, clusterID string, self actors.Self) error {
	m.clusterID = clusterID
	m.self = self
	cfg := &m.node.cfg
	m.node.readiness.apart.Store(true)
	m.server.SetAlias(clusterID)
	contact := m.findContact(ctx)
	err := m.startGossip(ctx, cfg.GossipAddr, contact)
	if m.node.needsFreePort(err) {
		err = m.startGossip(ctx, freePort, contact)
	}
	var listenErr *cluster.ListenError
	var keyMismatch *cluster.KeyMismatchError
	switch {
	case err == nil:
		m.loops.Go(m.keepAnnouncing)
		if err := m.checkCertificate(); err != nil {
			return err
		}
		return m.checkMembers(ctx)
	case cfg.Standalone() && errors.As(err, &listenErr):
		cfg.Logger.WarnContext(ctx, "clustering is disabled: other nodes cannot join this node", slog.Any("error", err))
		return nil
	case errors.As(err, &keyMismatch) && m.node.gossipKey == nil:
		return m.explainKeyMismatch(ctx, keyMismatch)
	}
	return joinError(err)
}

// startGossip listens for gossip at addr and joins the cluster through the configured seed nodes and the given contact
// address.
func (m *member) startGossip(ctx context.Context, addr, contact string) (err error) {
	cfg := &m.node.cfg
	var transport cluster.Transport
	if cfg.Host != nil {
		if transport, err = cfg.Host.Gossip(addr); err != nil {
			return &cluster.ListenError{Err: err}
		}
	}
	m.gossip, err = cluster.Start(cluster.Config{
		Name:          cfg.Name,
		BindAddr:      addr,
		AdvertiseAddr: cfg.AdvertisedAddr(addr),
		Seeds:         cfg.Join,
		Contact:       contact,
		Check: func(found []cluster.Member) error {
			return m.node.awaitStore(ctx, func() error { return m.node.checkSameStore(ctx, found) })
		},
		Keys:          m.node.gossipKeys(),
		Meta:          m.meta(),
		Logger:        cfg.Logger.With(slog.String("component", "cluster")),
		OnTopology:    m.onTopology,
		ProbeInterval: cfg.GossipProbeInterval,
		ProbeTimeout:  cfg.GossipProbeTimeout,
		SuspicionMult: cfg.GossipSuspicion,
		Transport:     transport,
		Dial:          cfg.Dialer(),
		Random:        cfg.Jitter(),
	})
	return err
}

// checkCertificate returns an error if there are other members and they would reject this node's certificate. A single
// node runs with any certificate, because its transfers do not depend on it.
func (m *member) checkCertificate() error {
	if m.node.cfg.TLSCA == "" || len(m.others()) == 0 {
		return nil
	}
	return m.node.cert.Check()
}

// others returns the other members that serve requests. m may be nil.
func (m *member) others() []actors.Member {
	if m == nil || m.gossip == nil {
		return nil
	}
	t := m.gossip.Topology()
	return t.Others(m.node.cfg.Name)
}

// listenError returns the error for an address on which the node cannot listen.
func listenError(key string, err error) *config.Error {
	return &config.Error{
		Key:     key,
		Message: "cannot listen on address; if another process is using it, stop that process or choose another --" + key,
		Err:     err,
	}
}

// joinError converts a join failure to an error that names the conflicting setting.
func joinError(err error) error {
	var taken *cluster.NameTakenError
	var foreign *cluster.ForeignError
	var keyMismatch *cluster.KeyMismatchError
	var listenErr *cluster.ListenError
	var configErr *config.Error
	switch {
	case errors.As(err, &configErr):
		return err
	case errors.As(err, &listenErr):
		return listenError("gossip-addr", err)
	case errors.As(err, &taken):
		return config.Errorf("name", "%s", taken)
	case errors.As(err, &foreign) && foreign.Field == cluster.FieldProtocol:
		return config.Errorf("join", "%s", foreign)
	case errors.As(err, &foreign):
		return config.Errorf("state-store", "%s", foreign)
	case errors.As(err, &keyMismatch):
		return config.Errorf("gossip-key-file", "%s", keyMismatch)
	}
	return fmt.Errorf("join cluster: %w", err)
}

// admit passes the topology to the actor system, and makes the node eligible for shards.
func (m *member) admit(system *actors.System) {
	if m.gossip == nil {
		m.system.Store(system)
		system.SetAlone()
		return
	}
	m.mu.Lock()
	m.admitted = true
	m.system.Store(system)
	m.loops.Go(panics.Guard(m.running, func() { m.paths.Watch(m.running) }))
	m.node.servers.Logger = m.node.cfg.Logger
	m.loops.Go(panics.Guard(m.running, func() { m.node.servers.Watch(m.running, m) }))
	if m.topology != nil {
		system.SetTopology(*m.topology)
	} // otherwise the first topology arrives shortly
	m.mu.Unlock()
	m.node.tell()
}

// keepAnnouncing sends the node's metadata to the other nodes whenever it changes.
func (m *member) keepAnnouncing() {
	for {
		select {
		case <-m.running.Done():
			return
		case <-m.node.announce:
		}
		if err := m.gossip.Update(m.meta()); err != nil && !errors.Is(err, cluster.ErrClosed) {
			m.node.cfg.Logger.Error("failed to broadcast node metadata", slog.Any("error", err))
		}
		m.hold()
	}
}

// hold decides when a node that rejoined becomes eligible for shards again: after holdTime if the cluster kept running
// without it, and otherwise immediately.
func (m *member) hold() {
	m.mu.Lock()
	defer m.mu.Unlock()
	incarnation := m.self.Incarnation
	switch {
	case !m.held || m.holding == incarnation:
	case m.missed():
		m.holding = incarnation
		m.lastHold = min(2*m.lastHold, maxHoldTime)
		if time.Since(m.holdEnd) > steadyTime {
			m.lastHold = holdTime
		}
		m.holdEnd = time.Now().Add(m.lastHold)
		time.AfterFunc(m.lastHold, func() { m.release(incarnation) })
	default:
		m.holding = incarnation
		m.held = false
		m.node.tell()
	}
}

// release ends the waiting period of a node that rejoined the cluster, so that it can be assigned shards again. It does
// nothing if the node has a new incarnation by now.
func (m *member) release(incarnation string) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.self.Incarnation == incarnation {
		m.held = false
		m.node.tell()
	}
}

// missed reports whether the cluster kept running while this node was down.
func (m *member) missed() bool {
	ours, err := ulid.Parse(m.self.Incarnation)
	if err != nil {
		return false
	}
	for _, other := range m.others() {
		theirs, err := ulid.Parse(other.Incarnation)
		if err == nil && theirs.Timestamp().Add(established).Before(ours.Timestamp()) {
			return true
		}
	}
	return false
}

// onTopology handles a new topology from gossip.
func (m *member) onTopology(t cluster.Topology) {
	m.mu.Lock()
	m.gossiped = t
	m.warnOfMembers()
	m.mu.Unlock()
	if len(t.Others(m.node.cfg.Name)) > 0 {
		m.node.readiness.apart.Store(false)
	}
	m.node.roots.MembersChanged()
	m.publishTopology()
}

// publishTopology marks outdated and unreachable members in the gossip topology, and passes the result to the actor
// system.
func (m *member) publishTopology() {
	m.mu.Lock()
	defer m.mu.Unlock()
	t := m.paths.Mark(markOutdated(m.gossiped))
	if m.topology != nil {
		t.Version = m.topology.Version + 1
	}
	counts := map[cluster.State]int{}
	for _, one := range t.Members {
		counts[one.State]++
	}
	for _, state := range []cluster.State{cluster.StateAlive, cluster.StateDraining, cluster.StateSuspect, cluster.StateDead} {
		m.node.metrics.Members(state, counts[state])
	}
	m.reportImpairments(&t)
	m.topology = &t
	if system := m.system.Load(); system != nil {
		system.SetTopology(t)
	}
}

// leave announces to the other nodes that this node is handing off its jobs.
func (m *member) leave() {
	m.mu.Lock()
	m.leaving = true
	m.mu.Unlock()
	m.node.tell()
}

// close leaves the cluster permanently.
func (m *member) close(ctx context.Context) error {
	var err error
	m.ending.Do(func() {
		m.stop()
		m.loops.Wait()
		if m.gossip != nil {
			if m.node.killed.Err() == nil {
				err = m.gossip.Leave(ctx)
			}
			err = errors.Join(err, m.gossip.Close())
		}
		m.server.Close()
		m.client.Close()
	})
	return err
}

// failed returns a channel that receives any fatal gossip error.
func (m *member) failed() <-chan error {
	if m == nil || m.gossip == nil {
		return nil
	}
	return m.gossip.Failed()
}

// apiURL returns the API's advertised URL.
func (n *Node) apiURL() string {
	scheme := "http://"
	if n.cfg.TLSCert != "" {
		scheme = "https://"
	}
	return scheme + n.cfg.AdvertisedAddr(n.Addr())
}

// finishJobs waits up to finishTimeout for a service's non-resumable jobs to finish. Meanwhile, other nodes take over
// the remaining jobs.
func (n *Node) finishJobs(system *actors.System) {
	ctx, cancel := context.WithTimeout(n.killed, finishTimeout)
	defer cancel()
	n.member.leave()
	system.Finish(ctx)
}

// stopSystem hands off the node's jobs and leaves the cluster, even if ctx is done.
func (n *Node) stopSystem(ctx context.Context, system *actors.System) error {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), haltTimeout)
	defer cancel()
	defer context.AfterFunc(n.killed, cancel)()
	stop := system.Stop
	if n.killed.Err() != nil {
		stop = func(context.Context) error {
			system.Abandon()
			return nil
		}
	}
	if n.member == nil {
		return stop(ctx)
	}
	n.member.leave()
	return errors.Join(stop(ctx), n.member.close(ctx))
}
