package clustertest

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"net"
	"net/netip"
	"os"
	"slices"
	"strconv"
	"sync"
	"syscall"
	"testing"
	"time"

	"godwit/internal/faulttest"
)

// Latency is the one-way delay of a packet. A dial takes twice as long.
const Latency = time.Millisecond

// backlog is the number of packets or connections that can be queued at a port. Beyond that, packets are dropped and
// connections are refused.
const backlog = 1024

// Network is a simulated network of hosts, identified by IP address. It is safe for concurrent use.
type Network struct {
	hits *faulttest.Counter
	seed uint64

	mu sync.Mutex
	// changed is closed and replaced when hosts are partitioned or reconnected.
	changed chan struct{}
	random  *rand.Rand
	ports   map[string]*port
	conns   map[*conn]bool
	// group maps each host to its side of the current partition. The default is 0.
	group map[string]int
	// partition describes the current partition.
	partition string
	paused    map[string]bool
	cuts      map[route]bool
	filters   []*Filter
	// names maps host names to addresses. free maps hosts to their free disk space.
	names map[string]netip.Addr
	free  map[string]float64
	// loss is the fraction of packets dropped across the whole network. lossAt is the fraction dropped for each
	// destination host.
	loss   float64
	lossAt map[string]float64
	last   int
	// packets is the number of packets sent. bytes is the payload size of all packets and connection data, excluding
	// headers.
	packets, bytes int64
}

// route is a one-way path from one host to another.
type route struct{ from, to string }

// port is an address with a listener.
type port struct {
	incoming chan net.Conn
	closed   chan struct{}
	packet   func(from string, body []byte)
	// owner is the listening process, or nil. It is guarded by the network's mutex.
	owner *Host
}

// NewNetwork returns an empty network that uses seed for its random decisions. It fails the test if an injected fault
// (a partition, cut, pause, packet loss or filter) never affects any traffic. t may be nil outside of tests.
func NewNetwork(t testing.TB, seed uint64) *Network {
	return &Network{
		seed:    seed,
		hits:    faulttest.For(t),
		changed: make(chan struct{}),
		random:  rand.New(rand.NewPCG(seed, seed)),
		ports:   make(map[string]*port),
		conns:   make(map[*conn]bool),
		group:   make(map[string]int),
		paused:  make(map[string]bool),
		cuts:    make(map[route]bool),
		names:   make(map[string]netip.Addr),
		free:    make(map[string]float64),
		lossAt:  make(map[string]float64),
	}
}

// Partition separates the given groups of hosts from each other; unlisted hosts form one more
// group. Connections between groups stay open but carry no data.
func (n *Network) Partition(groups ...[]string) {
	n.change(func() {
		n.partition = fmt.Sprint("partition ", groups)
		n.hits.Expect(n.partition)
		clear(n.group)
		for i, hosts := range groups {
			for _, host := range hosts {
				n.group[host] = i + 1
			}
		}
	})
}

// Heal ends a partition.
func (n *Network) Heal() { n.change(func() { clear(n.group) }) }

// Cut blocks traffic from one host to another until Uncut is called. Traffic still flows in the opposite direction, but
// neither host can dial the other.
func (n *Network) Cut(from, to string) {
	n.hits.Expect(cutFault(from, to))
	n.change(func() { n.cuts[route{from, to}] = true })
}

// Uncut ends a cut.
func (n *Network) Uncut(from, to string) { n.change(func() { delete(n.cuts, route{from, to}) }) }

// Pause disconnects hosts from the network until Resume is called.
func (n *Network) Pause(hosts ...string) {
	n.change(func() {
		for _, host := range hosts {
			n.hits.Expect(pauseFault(host))
			n.paused[host] = true
		}
	})
}

// Resume reconnects paused hosts.
func (n *Network) Resume(hosts ...string) {
	n.change(func() {
		for _, host := range hosts {
			delete(n.paused, host)
		}
	})
}

// Drop drops the given fraction of packets from now on; 0.1 drops a tenth.
func (n *Network) Drop(share float64) {
	if share > 0 {
		n.hits.Expect(lossFault("any host"))
	}
	n.change(func() { n.loss = share })
}

// DropAt is like Drop, but applies only to packets sent to the given host.
func (n *Network) DropAt(host string, share float64) {
	if share > 0 {
		n.hits.Expect(lossFault(host))
	}
	n.change(func() { n.lossAt[host] = share })
}

func cutFault(from, to string) string { return "cut from " + from + " to " + to }

func pauseFault(host string) string { return "pause of " + host }

func lossFault(host string) string { return "loss of packets to " + host }

// Crash simulates a crash of all processes on a host: its ports are closed, its connections are reset, and dials to it
// are refused. The code running on the host is not notified.
func (n *Network) Crash(host string) {
	n.mu.Lock()
	shut := maps.Clone(n.ports)
	maps.DeleteFunc(shut, func(addr string, _ *port) bool { return hostOf(addr) != host })
	n.mu.Unlock()
	for addr, p := range shut {
		n.shut(addr, p)
	}
	n.mu.Lock()
	broken := slices.Collect(maps.Keys(n.conns))
	n.mu.Unlock()
	for _, c := range broken {
		if c.host == host {
			c.abort()
		}
	}
}

// Traffic returns the number of packets sent so far, and the total number of bytes sent in packets and over
// connections.
func (n *Network) Traffic() (packets, bytes int64) {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.packets, n.bytes
}

func (n *Network) change(how func()) {
	n.mu.Lock()
	defer n.mu.Unlock()
	how()
	close(n.changed)
	n.changed = make(chan struct{})
}

// link reports whether traffic can flow from one host to another, and returns a channel that is closed when that may
// have changed.
func (n *Network) link(from, to string) (up bool, changed <-chan struct{}) {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.linked(from, to), n.changed
}

// linked reports whether traffic can flow from one host to another. Each injected fault that blocks the traffic is
// counted as having had an effect.
func (n *Network) linked(from, to string) bool {
	var faults []string
	for _, host := range []string{from, to} {
		if n.paused[host] {
			faults = append(faults, pauseFault(host))
		}
	}
	if n.group[from] != n.group[to] {
		faults = append(faults, n.partition)
	}
	if n.cuts[route{from, to}] {
		faults = append(faults, cutFault(from, to))
	}
	for _, fault := range faults {
		n.hits.Count(fault, true)
	}
	return len(faults) == 0
}

// loses randomly decides whether to drop a packet sent to host.
func (n *Network) loses(host string) bool {
	chance := n.random.Float64()
	if chance < n.loss {
		n.hits.Count(lossFault("any host"), true)
	}
	if chance < n.lossAt[host] {
		n.hits.Count(lossFault(host), true)
	}
	return chance < max(n.loss, n.lossAt[host])
}

// open binds an address.
func (n *Network) open(addr string, packet func(string, []byte)) (*port, error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.ports[addr] != nil {
		return nil, fmt.Errorf("listen %s: %w", addr, syscall.EADDRINUSE)
	}
	p := &port{incoming: make(chan net.Conn, backlog), closed: make(chan struct{}), packet: packet}
	n.ports[addr] = p
	return p, nil
}

// shut releases an address and resets any connections that have not been accepted yet.
func (n *Network) shut(addr string, p *port) {
	n.mu.Lock()
	held := n.ports[addr] == p
	if held {
		close(p.closed)
		delete(n.ports, addr)
	}
	n.mu.Unlock()
	for held {
		select {
		case waiting := <-p.incoming:
			waiting.(*conn).abort()
		default:
			return
		}
	}
}

// send delivers a packet after Latency, unless a fault drops it.
func (n *Network) send(from, to string, body []byte) {
	n.mu.Lock()
	n.packets++
	n.bytes += int64(len(body))
	arrives := n.linked(hostOf(from), hostOf(to)) && !n.loses(hostOf(to))
	n.mu.Unlock()
	if !arrives || n.dropping(from, to, len(body)) != nil {
		return
	}
	body = slices.Clone(body)
	time.AfterFunc(Latency, func() {
		n.mu.Lock()
		p := n.ports[to]
		n.mu.Unlock()
		if p != nil && p.packet != nil {
			p.packet(from, body)
		}
	})
}

// Dialer returns a function that dials from a host. A dial to a port without a listener is refused;
// a dial to an unreachable host blocks until ctx ends.
func (n *Network) Dialer(host string) func(ctx context.Context, addr string) (net.Conn, error) {
	return func(ctx context.Context, addr string) (net.Conn, error) { return n.dial(ctx, nil, host, addr) }
}

// dial connects from a host. The connection belongs to owner, which may be nil.
func (n *Network) dial(ctx context.Context, owner *Host, host, addr string) (net.Conn, error) {
	to := hostOf(addr)
	arrived := time.NewTimer(2 * Latency)
	defer arrived.Stop()
	select {
	case <-arrived.C:
	case <-ctx.Done():
		return nil, dialError(ctx)
	}
	for {
		there, changed := n.link(host, to)
		back, _ := n.link(to, host)
		filter := n.dropping(net.JoinHostPort(host, "0"), addr, 1)
		if filter != nil && filter.Unreachable {
			return nil, &net.OpError{Op: "dial", Net: "tcp", Err: os.NewSyscallError("connect", syscall.ENETUNREACH)}
		}
		if there && back && filter == nil {
			return n.connect(owner, host, addr)
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return nil, dialError(ctx)
		}
	}
}

// dialError returns the error that package net reports when a dial's context ends.
func dialError(ctx context.Context) error {
	err := ctx.Err()
	if errors.Is(err, context.DeadlineExceeded) {
		err = os.ErrDeadlineExceeded
	}
	return &net.OpError{Op: "dial", Net: "tcp", Err: err}
}

func (n *Network) connect(owner *Host, host, addr string) (net.Conn, error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	p := n.ports[addr]
	if p == nil || (owner != nil && owner.ctx.Err() != nil) {
		return nil, &net.OpError{Op: "dial", Net: "tcp", Err: os.NewSyscallError("connect", syscall.ECONNREFUSED)}
	}
	near, far := newPair(n, n.freeAddress(host), addr)
	near.owner = owner
	far.owner = p.owner
	select {
	case p.incoming <- far:
	default:
		return nil, &net.OpError{Op: "dial", Net: "tcp", Err: os.ErrDeadlineExceeded}
	}
	n.conns[near] = true
	n.conns[far] = true
	return near, nil
}

// freeAddress returns an address on host with a port that has not been used recently. The caller must hold n.mu.
func (n *Network) freeAddress(host string) string {
	const first = 1 << 15
	n.last++
	return net.JoinHostPort(host, strconv.Itoa(first+n.last%first))
}

func hostOf(addr string) string {
	host, _, err := net.SplitHostPort(addr)
	if err != nil {
		panic("clustertest: " + err.Error())
	}
	return host
}

func tcpAddr(addr string) net.Addr { return net.TCPAddrFromAddrPort(netip.MustParseAddrPort(addr)) }
