package cluster

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"log"
	"log/slog"
	mathrand "math/rand/v2"
	"net"
	"strconv"
	"strings"
	"time"

	"github.com/hashicorp/memberlist"
)

// Default values for [Config].
const (
	DefaultLabel            = "godwit"
	DefaultProbeInterval    = time.Second
	DefaultProbeTimeout     = 250 * time.Millisecond
	DefaultSuspicionMult    = 1
	DefaultGossipInterval   = 10 * time.Second
	DefaultPushPullInterval = 30 * time.Second
	DefaultRejoinInterval   = 3 * time.Second
	DefaultJoinTimeout      = 3 * time.Second
	DefaultDebounce         = 50 * time.Millisecond
	DefaultDeadRetention    = 10 * time.Minute
)

// Config is the configuration for Start. Only Name, BindAddr and Meta are required.
type Config struct {
	// Name is the node's stable and unique name. It consists of letters, digits, dots and dashes.
	Name string
	// BindAddr is the host:port to listen on, for UDP and TCP; port 0 picks a free port.
	// AdvertiseAddr is the host:port at which other nodes reach this node. It defaults to BindAddr,
	// and is required if BindAddr is a wildcard address.
	BindAddr, AdvertiseAddr string
	// Seeds are the host:port addresses of any nodes in the cluster, possibly including this one. A host name expands
	// to all its addresses.
	Seeds []string
	// Contact is an optional extra seed address that is used only during Start. Unlike Seeds, it is not retried after
	// its node leaves.
	Contact string
	// Check, if set, lets the caller inspect the existing nodes before this node becomes a member. Start calls it with
	// the nodes that it discovered, and fails if it returns an error. Only the Name, Incarnation and RemoteAddr fields
	// of the nodes are set.
	Check func(found []Member) error
	// Keys are the 32-byte gossip keys. The first one encrypts, and all decrypt. Without keys, gossip is not encrypted.
	Keys [][]byte
	// Label tags gossip packets, to separate them from those of other memberlist clusters. It defaults to DefaultLabel.
	Label string
	// Meta is the node's initial metadata.
	Meta Meta
	// Logger may be nil.
	Logger *slog.Logger
	// OnTopology, if set, is called with the first topology and after each change, always from the
	// same goroutine. The first call may precede the return of Start. Changes during a call are
	// coalesced. Leave and Close wait for OnTopology, so it must not call them.
	OnTopology func(Topology)

	// A member is probed every ProbeInterval. It becomes suspect if it does not respond within that
	// interval (within ProbeTimeout for UDP). It is declared dead after SuspicionMult probe
	// intervals, or later in a cluster of more than ten nodes.
	ProbeInterval, ProbeTimeout time.Duration
	SuspicionMult               int
	// Updates are sent to a few members immediately and then every GossipInterval. The full state
	// is exchanged with one other member every PushPullInterval.
	GossipInterval, PushPullInterval time.Duration
	// RejoinInterval is the mean interval between attempts to join the seeds and remembered peers
	// that are not alive.
	RejoinInterval time.Duration
	// JoinTimeout is the time limit for the initial join in Start.
	JoinTimeout time.Duration
	// Debounce is how long changes are collected before they are published.
	Debounce time.Duration
	// DeadRetention is how long a dead member stays in topologies.
	DeadRetention time.Duration

	// Transport is used for gossip instead of UDP and TCP, if set. Dial, if set, opens the connections used to monitor
	// other nodes.
	Transport Transport
	Dial      func(ctx context.Context, addr string) (net.Conn, error)
	// Random returns a uniform value in [0,1) for jitter. The default uses math/rand/v2.
	Random func() float64
}

// Transport carries gossip packets and connections.
type Transport = memberlist.Transport

// withDefaults validates the configuration and fills in unset fields.
func (c Config) withDefaults() (Config, error) {
	if c.Name == "" || strings.ContainsAny(c.Name, idMark+"/ ") {
		return c, fmt.Errorf("invalid node name %q", c.Name)
	}
	for _, key := range c.Keys {
		if len(key) != 32 {
			return c, fmt.Errorf("gossip key must be 32 bytes, got %d", len(key))
		}
	}
	if len(c.Label) > memberlist.LabelMaxSize {
		return c, fmt.Errorf("gossip label must be at most %d bytes, got %d", memberlist.LabelMaxSize, len(c.Label))
	}
	if c.Logger == nil {
		c.Logger = slog.New(slog.DiscardHandler)
	}
	if c.OnTopology == nil {
		c.OnTopology = func(Topology) {}
	}
	if c.Dial == nil {
		c.Dial = func(ctx context.Context, addr string) (net.Conn, error) {
			return (&net.Dialer{KeepAliveConfig: keepAlive}).DialContext(ctx, "tcp", addr)
		}
	}
	c.Label = cmp.Or(c.Label, DefaultLabel)
	c.ProbeInterval = cmp.Or(c.ProbeInterval, DefaultProbeInterval)
	c.ProbeTimeout = cmp.Or(c.ProbeTimeout, DefaultProbeTimeout)
	c.SuspicionMult = cmp.Or(c.SuspicionMult, DefaultSuspicionMult)
	c.GossipInterval = cmp.Or(c.GossipInterval, DefaultGossipInterval)
	c.PushPullInterval = cmp.Or(c.PushPullInterval, DefaultPushPullInterval)
	c.RejoinInterval = cmp.Or(c.RejoinInterval, DefaultRejoinInterval)
	c.JoinTimeout = cmp.Or(c.JoinTimeout, DefaultJoinTimeout)
	c.Debounce = cmp.Or(c.Debounce, DefaultDebounce)
	c.DeadRetention = cmp.Or(c.DeadRetention, DefaultDeadRetention)
	if c.Random == nil {
		c.Random = mathrand.Float64
	}
	return c, nil
}

// keepAlive configures TCP keep-alives so that the kernel detects an unreachable peer within two seconds, without
// involving either process.
var keepAlive = net.KeepAliveConfig{Enable: true, Idle: time.Second, Interval: time.Second, Count: 1}

// streamTimeout is the timeout for connecting to another member, and separately for exchanging the full state with it.
const streamTimeout = 2 * time.Second

// memberlist converts a validated Config to a memberlist configuration for the instance id.
func (c Config) memberlist(ctx context.Context, id string, g *gossip) (*memberlist.Config, error) {
	out := memberlist.DefaultLANConfig()
	out.Name = id
	var err error
	if out.BindAddr, out.BindPort, err = splitAddr(ctx, c.BindAddr); err != nil {
		return nil, fmt.Errorf("gossip address: %w", err)
	}
	out.AdvertisePort = out.BindPort
	if c.AdvertiseAddr != "" {
		if out.AdvertiseAddr, out.AdvertisePort, err = splitAddr(ctx, c.AdvertiseAddr); err != nil {
			return nil, fmt.Errorf("advertised gossip address: %w", err)
		}
	} else if net.ParseIP(out.BindAddr).IsUnspecified() && c.Transport == nil {
		return nil, errors.New("gossip address: advertise address is required when listening on all interfaces")
	}
	out.Label = c.Label
	out.ProbeInterval = c.ProbeInterval
	out.ProbeTimeout = c.ProbeTimeout
	out.SuspicionMult = c.SuspicionMult
	out.SuspicionMaxTimeoutMult = suspicionMaxMult
	out.GossipInterval = c.GossipInterval
	out.PushPullInterval = c.PushPullInterval
	out.TCPTimeout = streamTimeout
	out.AwarenessMaxMultiplier = 2
	out.RetransmitMult = retransmitMult
	// Packets hold only a few hundred bytes, and compressing them costs more than all other processing combined.
	out.EnableCompression = false
	// Use packets smaller than the default of 1,400 bytes. Otherwise a network path that drops large packets would also
	// drop the gossip messages that report the problem.
	out.UDPBufferSize = 1200
	out.Delegate = g
	out.Events = g
	out.Merge = g
	out.Alive = g
	out.Ping = g
	out.Logger = log.New(&logWriter{log: g.log, often: g.often}, "", 0)
	out.Transport = c.Transport
	return out, nil
}

// retransmitMult determines how many times each node retransmits an update; memberlist multiplies it by the logarithm
// of the cluster size. With memberlist's default of 4, one of five nodes misses an update every few dozen changes, as
// does a node that is briefly unreachable, and it stays out of date until the next full state exchange. A higher value
// costs nothing while there are no updates.
const retransmitMult = 20

// suspicionMaxMult is the factor by which the suspicion timeout is extended while no other node confirms the suspicion.
// It applies only if SuspicionMult is at least 3. With a lower value, including our default, memberlist expects no
// confirmations and always uses the shortest timeout.
const suspicionMaxMult = 3

// splitAddr returns the IP address and port of host:port. A host name is resolved, preferring IPv4;
// an empty host means all addresses.
func splitAddr(ctx context.Context, addr string) (ip string, port int, err error) {
	host, service, err := net.SplitHostPort(addr)
	if err != nil {
		return "", 0, err
	}
	number, err := strconv.ParseUint(service, 10, 16)
	if err != nil {
		return "", 0, fmt.Errorf("invalid port %q", service)
	}
	if host == "" {
		return "0.0.0.0", int(number), nil
	}
	if net.ParseIP(host) != nil {
		return host, int(number), nil
	}
	ips, err := net.DefaultResolver.LookupHost(ctx, host)
	if err != nil {
		return "", 0, err
	}
	for _, ip := range ips {
		if net.ParseIP(ip).To4() != nil {
			return ip, int(number), nil
		}
	}
	return ips[0], int(number), nil
}

// newID returns a unique memberlist name for this process. The ten random base32 characters provide 50 bits of entropy.
func newID(name string) string {
	return name + idMark + strings.ToLower(rand.Text()[:10])
}
