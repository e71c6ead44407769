package cluster

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/memberlist"

	"godwit/internal/retry"
)

// Cluster is this node's membership in a cluster. It is safe for concurrent use.
type Cluster struct {
	cfg Config
	// log discards all records once passing is shut, so that nothing is logged after shutdown.
	log     *slog.Logger
	passing *gate
	// id is this instance's memberlist name, addr its gossip address.
	id, addr  string
	seeds     []seed
	instances *instanceTable
	gossip    *gossip
	watcher   *watcher
	list      *memberlist.Memberlist
	keyring   memberlist.Keyring

	topology atomic.Pointer[Topology]
	failed   chan error

	// ctx is canceled by Leave or Close to stop the goroutines tracked by the two wait groups. It does not interrupt a
	// join in progress, which stops only when the transport shuts down.
	ctx            context.Context
	stop           context.CancelFunc
	publishing, wg sync.WaitGroup

	// ending serializes Leave and Close.
	ending sync.Mutex
	// mu guards left and closed, and serializes metadata updates.
	mu           sync.Mutex
	left, closed bool
}

// Start listens for gossip and makes one attempt to join the seeds. It returns when the node has
// joined. If no seed is reachable, it returns after Config.JoinTimeout and keeps trying in the
// background, as it does after every partition.
//
// It fails with *ForeignError or *KeyMismatchError if a reachable seed is incompatible with this
// node and no other seed accepts it, with *NameTakenError if another running node has the same name,
// with ErrMetaTooLong, or with an error about the configuration or the address.
func Start(cfg Config) (*Cluster, error) {
	cfg, err := cfg.withDefaults()
	if err != nil {
		return nil, err
	}
	for _, addr := range cfg.Seeds {
		if err := checkSeed(addr); err != nil {
			return nil, fmt.Errorf("seed %q: %w", addr, err)
		}
	}
	c := build(cfg)
	if err := c.enter(); err != nil {
		c.abandon()
		return nil, err
	}
	c.publish()
	c.publishing.Go(c.keepPublishing)
	c.wg.Go(c.rejoin)
	return c, nil
}

func build(cfg Config) *Cluster {
	lives := newInstanceTable()
	passing := new(gate)
	logger := slog.New(gatedHandler{cfg.Logger.Handler(), passing})
	c := &Cluster{
		cfg:       cfg,
		log:       logger,
		passing:   passing,
		id:        newID(cfg.Name),
		instances: lives,
		gossip:    &gossip{instances: lives, ours: cfg.Meta, log: logger, often: new(limiter)},
		failed:    make(chan error, 1),
	}
	for _, addr := range cfg.Seeds {
		c.seeds = append(c.seeds, seed{configured: addr})
	}
	c.ctx, c.stop = context.WithCancel(context.Background())
	c.watcher = newWatcher(cfg.Dial, c.sameInstance, lives.wake)
	return c
}

// enter starts listening, joins the seeds, and checks whether this node may be a member. Until the check passes, other
// nodes see this node as joining and ignore it, so that a node with a duplicate name cannot disrupt an existing member.
func (c *Cluster) enter() error {
	if err := c.describe(c.cfg.Meta, true); err != nil {
		return err
	}
	if err := c.listen(); err != nil {
		return err
	}
	if err := c.firstJoin(); err != nil {
		return err
	}
	if err := c.nameTaken(); err != nil {
		return err
	}
	if err := c.checkFound(); err != nil {
		return err
	}
	return c.announce(c.cfg.Meta)
}

func (c *Cluster) checkFound() error {
	if c.cfg.Check == nil {
		return nil
	}
	var found []Member
	for _, other := range c.instances.others(c.id) {
		found = append(found, Member{Name: other.name, Incarnation: other.meta.Incarnation, RemoteAddr: other.meta.RemoteAddr})
	}
	return c.cfg.Check(found)
}

func (c *Cluster) listen() error {
	conf, err := c.cfg.memberlist(c.ctx, c.id, c.gossip)
	if err != nil {
		return err
	}
	conf.Keyring = &c.keyring
	if err := c.SetKeys(c.cfg.Keys); err != nil {
		return err
	}
	if conf.Transport == nil {
		own, err := newNetTransport(conf.BindAddr, conf.BindPort, conf.Logger)
		if err != nil {
			return err
		}
		conf.Transport = own
		conf.BindPort = cmp.Or(conf.BindPort, own.port())
		conf.AdvertisePort = cmp.Or(conf.AdvertisePort, conf.BindPort)
	}
	if c.list, err = memberlist.Create(conf); err != nil {
		return errors.Join(fmt.Errorf("start gossip: %w", err), conf.Transport.Shutdown())
	}
	self := c.list.LocalNode()
	c.addr = net.JoinHostPort(self.Addr.String(), strconv.Itoa(int(self.Port)))
	return nil
}

// describe sets the node's gossip metadata.
func (c *Cluster) describe(meta Meta, joining bool) error {
	body, err := meta.encode(joining)
	if err != nil {
		return err
	}
	c.gossip.setMeta(body)
	return nil
}

// announce sends the node's metadata to the other nodes. It does not wait for delivery.
func (c *Cluster) announce(meta Meta) error {
	if err := c.describe(meta, false); err != nil {
		return err
	}
	// Ignore the error, which only means that no other node has received the update yet. Gossip delivers it later.
	_ = c.list.UpdateNode(time.Nanosecond)
	c.spread()
	return nil
}

// Update changes the node's metadata and gossips it to the other nodes. Fields that must match on all nodes cannot
// change. Update fails with ErrClosed after Leave or Close, and with ErrMetaTooLong if the metadata does not fit.
func (c *Cluster) Update(meta Meta) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.left || c.closed {
		return ErrClosed
	}
	if foreign := c.cfg.Meta.differs(meta, c.cfg.Name, c.addr); foreign != nil {
		return fmt.Errorf("cannot change node %s from %s to %s", foreign.Field, foreign.Ours, foreign.Theirs)
	}
	return c.announce(meta)
}

// SetKeys replaces [Config.Keys]. It cannot turn encryption off, and must not be called concurrently.
func (c *Cluster) SetKeys(keys [][]byte) error {
	if len(keys) == 0 {
		return nil
	}
	var err error
	for _, key := range keys {
		err = errors.Join(err, c.keyring.AddKey(key))
	}
	err = errors.Join(err, c.keyring.UseKey(keys[0]))
	for _, old := range slices.Clone(c.keyring.GetKeys()) {
		if !slices.ContainsFunc(keys, func(key []byte) bool { return bytes.Equal(key, old) }) {
			err = errors.Join(err, c.keyring.RemoveKey(old))
		}
	}
	return err
}

// Addr returns the node's advertised gossip address, as ip:port.
func (c *Cluster) Addr() string { return c.addr }

// Topology returns the latest topology. It includes the local node, unless [Cluster.Failed] reports an error.
func (c *Cluster) Topology() Topology { return *c.topology.Load() }

// Failed returns a channel that receives a *NameTakenError if another process with this node's name takes precedence in
// the cluster. The caller must then stop this node, because the other process owns its records. At most one error is
// sent.
func (c *Cluster) Failed() <-chan error { return c.failed }

// leaveTimeout is the time limit for sending the leave message.
const leaveTimeout = 2 * time.Second

// Leave announces a graceful departure to the other nodes and stops publishing topologies. It waits until they have
// been notified, ctx's deadline passes, or two seconds elapse. An error means that some nodes may not have been
// notified. Leave does nothing if it was already called or the cluster is closed. The caller must still call Close.
func (c *Cluster) Leave(ctx context.Context) error {
	c.ending.Lock()
	defer c.ending.Unlock()
	if c.end(&c.left) {
		return nil
	}
	c.stop()
	c.publishing.Wait()
	deadline := time.Now().Add(leaveTimeout)
	if sooner, ok := ctx.Deadline(); ok && sooner.Before(deadline) {
		deadline = sooner
	}
	told := c.notifyLeaving(ctx, time.Until(deadline)/2)
	timeout := time.Until(deadline)
	switch {
	case ctx.Err() != nil:
		timeout = 0
	case told:
		timeout = min(timeout, leaveGossipTime)
	}
	if !told {
		// memberlist's Leave waits until gossip has sent the message many times. Regular gossip
		// rounds are infrequent, so trigger extra ones.
		passing, passed := context.WithCancel(ctx)
		defer passed()
		c.wg.Go(func() {
			for passing.Err() == nil {
				c.spread()
				_ = retry.Sleep(passing, 50*time.Millisecond)
			}
		})
	}
	if err := c.list.Leave(max(timeout, time.Millisecond)); err != nil && !told {
		return fmt.Errorf("leave cluster: %w", err)
	}
	return nil
}

// end marks the cluster as left or closed, which prevents further updates. flag must point to c.left or c.closed. It
// reports whether that flag was already set or the cluster was already closed.
func (c *Cluster) end(flag *bool) (already bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	already = *flag || c.closed
	*flag = true
	return already
}

// leaveGossipTime is how long gossip may keep spreading the leave message after all members have
// been notified.
const leaveGossipTime = 100 * time.Millisecond

// notifyLeaving notifies each member directly, within a time limit, and reports whether all were
// notified. Gossip alone does not distinguish leaving from dying.
func (c *Cluster) notifyLeaving(ctx context.Context, within time.Duration) (told bool) {
	body, err := encodeLeaving(c.id)
	if err != nil {
		return false
	}
	// Skip nodes that are still joining, since they may have failed to start. Those that did start will get the leave
	// message from other nodes.
	others := slices.DeleteFunc(c.instances.others(c.id), func(l instance) bool { return l.joining })
	answers := make(chan error, len(others))
	for _, other := range others {
		node := &memberlist.Node{Name: other.id, Addr: other.ip, Port: other.port}
		c.wg.Go(func() { answers <- c.list.SendReliable(node, body) })
	}
	ctx, stop := context.WithTimeout(ctx, within)
	defer stop()
	told = true
	for range others {
		select {
		case err := <-answers:
			if err != nil {
				told = false
				c.log.DebugContext(ctx, "failed to send leave message", slog.String("error", err.Error()))
			}
		case <-ctx.Done():
			return false
		}
	}
	return told
}

// Close stops gossiping immediately and waits for background goroutines to exit. Unless Leave was called first, the
// other nodes see this as a failure. Subsequent calls do nothing.
func (c *Cluster) Close() error {
	c.ending.Lock()
	defer c.ending.Unlock()
	if c.end(&c.closed) {
		return nil
	}
	c.stop()
	err := c.list.Shutdown()
	c.wait()
	if err != nil {
		return fmt.Errorf("stop gossip: %w", err)
	}
	return nil
}

// wait waits for all goroutines and then disables logging.
func (c *Cluster) wait() {
	c.publishing.Wait()
	c.wg.Wait()
	c.watcher.wait()
	c.passing.shut()
}

// abandon cleans up after a failed Start. The node never became a member, so it sends a leave message only to stop the
// others from probing it.
func (c *Cluster) abandon() {
	c.stop()
	if c.list != nil {
		_ = c.list.Leave(failedLeaveTimeout)
		_ = c.list.Shutdown()
	}
	c.wait()
}

// failedLeaveTimeout is the time limit for sending the leave message after a failed Start.
const failedLeaveTimeout = 300 * time.Millisecond

func (c *Cluster) keepPublishing() {
	c.cfg.OnTopology(c.Topology())
	expiry := time.NewTicker(max(c.cfg.DeadRetention/10, time.Second))
	defer expiry.Stop()
	for {
		select {
		case <-c.ctx.Done():
			return
		case <-expiry.C:
		case <-c.instances.kick:
			c.spread()
			_ = retry.Sleep(c.ctx, c.cfg.Debounce)
		}
		if c.ctx.Err() == nil && c.publish() {
			c.sendLoad(c.instances.others(c.id)) // new members need the current load
			c.cfg.OnTopology(c.Topology())
		}
	}
}

// publish rebuilds the topology from the gossip state and the state of the connections to other nodes. If the members
// changed, it stores the new topology and returns true.
func (c *Cluster) publish() bool {
	lives := c.instances.snapshot(c.cfg.DeadRetention)
	counted := current(lives)
	c.watcher.watch(c.ctx, slices.DeleteFunc(slices.Clone(counted), func(l instance) bool {
		return l.id == c.id || l.gossip == gossipLeft
	}))
	c.checkName(counted)
	now := members(lives, c.watcher.states())
	before := c.topology.Load()
	if before == nil {
		before = &Topology{}
	} else if slices.Equal(before.Members, now) {
		return false
	}
	c.topology.Store(&Topology{Version: before.Version + 1, Members: now})
	c.logChanges(before.Members, now)
	return true
}

// checkName reports a *NameTakenError on c.failed if another instance with this node's name takes precedence.
func (c *Cluster) checkName(counted []instance) {
	for _, l := range counted {
		namesake := l.name == c.cfg.Name && l.id != c.id
		if namesake && l.gossip == gossipAlive {
			select {
			case c.failed <- &NameTakenError{Name: l.name, Addr: l.addr()}:
			default:
			}
		}
	}
}

// logChanges logs the members that joined, changed or left.
func (c *Cluster) logChanges(before, now []Member) {
	known := make(map[string]Member)
	for _, m := range before {
		known[m.Name] = m
	}
	for _, m := range now {
		if old, ok := known[m.Name]; !ok || old.State != m.State || old.Gone != m.Gone || old.Incarnation != m.Incarnation {
			c.log.Info("member", slog.String("node", m.Name), slog.String("incarnation", m.Incarnation),
				slog.String("state", string(m.State)), slog.Bool("gone", m.Gone), slog.String("addr", m.GossipAddr))
		}
		delete(known, m.Name)
	}
	for name := range known {
		c.log.Info("member left", slog.String("node", name))
	}
}
