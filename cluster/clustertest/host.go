package clustertest

import (
	"context"
	"fmt"
	"hash/crc32"
	"math/rand/v2"
	"net"
	"net/http"
	"net/netip"
	"os"
	"syscall"
	"time"

	"github.com/hashicorp/memberlist"
)

// defaultFreeSpace is a host's free disk space in bytes, unless it is overridden by SetFreeSpace.
const defaultFreeSpace = 1 << 40

// Host is a single process's view of a simulated machine. It implements the Host interface in a node's configuration. A
// restarted process needs a new Host.
type Host struct {
	network *Network
	ip      string
	// ctx is canceled when the process is killed.
	ctx  context.Context
	stop context.CancelFunc
	// closers holds the functions that close the process's ports. It is guarded by the network's mutex.
	closers []func() error
	// random is guarded by the network's mutex. Each address has its own sequence, so that the order in which
	// goroutines of different hosts run does not change it.
	random *rand.Rand
}

// Host returns a Host for a new process on the machine with the given IP address.
func (n *Network) Host(ip string) *Host {
	h := &Host{network: n, ip: ip, random: rand.New(rand.NewPCG(n.seed, uint64(crc32.ChecksumIEEE([]byte(ip)))))}
	h.ctx, h.stop = context.WithCancel(context.Background())
	return h
}

// Random returns the host's next number in [0,1). The sequence depends only on the network's seed and the address.
func (h *Host) Random() float64 {
	h.network.mu.Lock()
	defer h.network.mu.Unlock()
	return h.random.Float64()
}

// SetName assigns a host name to the given IP address.
func (n *Network) SetName(name, ip string) {
	n.change(func() { n.names[name] = netip.MustParseAddr(ip) })
}

// SetFreeSpace sets the free disk space that a host reports.
func (n *Network) SetFreeSpace(ip string, bytes float64) { n.change(func() { n.free[ip] = bytes }) }

// Kill closes the process's ports and resets its connections. Afterward it can neither listen nor dial. The code
// running on the host is not notified.
func (h *Host) Kill() {
	h.stop()
	var broken []*conn
	h.network.mu.Lock()
	closers := h.closers
	h.closers = nil
	for c := range h.network.conns {
		if c.owner == h {
			broken = append(broken, c)
		}
	}
	h.network.mu.Unlock()
	for _, closePort := range closers {
		_ = closePort() // it cannot fail
	}
	for _, c := range broken {
		c.abort()
	}
}

// keep registers a port to be closed when the process is killed. It returns an error if the process has already been
// killed.
func (h *Host) keep(p *port, closePort func() error) error {
	h.network.mu.Lock()
	p.owner = h
	h.closers = append(h.closers, closePort)
	h.network.mu.Unlock()
	if h.ctx.Err() != nil {
		h.Kill()
		return net.ErrClosed
	}
	return nil
}

// bind resolves a listen address to a concrete ip:port, choosing a free port if the port is 0.
func (h *Host) bind(addr string) (string, error) {
	ip, port, err := net.SplitHostPort(addr)
	switch {
	case err != nil:
		return "", err
	case ip != h.ip && ip != "" && !net.ParseIP(ip).IsUnspecified():
		return "", fmt.Errorf("listen %s: %w", addr, syscall.EADDRNOTAVAIL)
	case port != "0":
		return net.JoinHostPort(h.ip, port), nil
	}
	h.network.mu.Lock()
	defer h.network.mu.Unlock()
	return h.network.freeAddress(h.ip), nil
}

// Listen accepts connections at ip:port. Port 0 selects a free port.
func (h *Host) Listen(addr string) (net.Listener, error) {
	addr, err := h.bind(addr)
	if err != nil {
		return nil, err
	}
	l, err := h.network.Listen(addr)
	if err != nil {
		return nil, err
	}
	own := &hostListener{Listener: l}
	own.ctx, own.stop = context.WithCancel(context.Background())
	return own, h.keep(l.(*listener).port, l.Close)
}

// hostListener is a listener whose Accept method fails only after Close, so that a killed process does not notice that
// it was killed.
type hostListener struct {
	net.Listener
	ctx  context.Context
	stop context.CancelFunc
}

// Accept implements net.Listener.
func (l *hostListener) Accept() (net.Conn, error) {
	c, err := l.Listener.Accept()
	if err != nil {
		<-l.ctx.Done()
	}
	return c, err
}

// Close implements net.Listener.
func (l *hostListener) Close() error {
	l.stop()
	return l.Listener.Close()
}

// Gossip is like Listen, but returns a transport for gossip packets and connections.
func (h *Host) Gossip(addr string) (memberlist.Transport, error) {
	addr, err := h.bind(addr)
	if err != nil {
		return nil, err
	}
	t, err := h.network.Transport(addr)
	if err != nil {
		return nil, err
	}
	t.dial = h.Dial
	return t, h.keep(t.port, t.Shutdown)
}

// Dial connects to host:port; see [Network.Dialer].
func (h *Host) Dial(ctx context.Context, addr string) (net.Conn, error) {
	name, port, err := net.SplitHostPort(addr)
	if err != nil {
		return nil, err
	}
	ips, err := h.Lookup(ctx, name)
	if err != nil {
		return nil, &net.OpError{Op: "dial", Net: "tcp", Err: err}
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	// Abort the dial when the process is killed, but only after a delay. The killed process's goroutines keep running,
	// and would otherwise retry in a busy loop that stops virtual time from advancing.
	defer context.AfterFunc(h.ctx, func() { time.AfterFunc(Latency, cancel) })()
	return h.network.dial(ctx, h, h.ip, net.JoinHostPort(ips[0].String(), port))
}

// Lookup resolves a host name that was registered with SetName, or parses an IP address literal.
func (h *Host) Lookup(_ context.Context, name string) ([]netip.Addr, error) {
	if ip, err := netip.ParseAddr(name); err == nil {
		return []netip.Addr{ip}, nil
	}
	h.network.mu.Lock()
	defer h.network.mu.Unlock()
	if ip, found := h.network.names[name]; found {
		return []netip.Addr{ip}, nil
	}
	return nil, &net.DNSError{Err: "no such host", Name: name, IsNotFound: true}
}

// UserOf returns the current user, who runs all simulated processes.
func (h *Host) UserOf(net.Conn) (int, error) { return os.Geteuid(), nil }

// FreeSpace returns the host's free disk space, which is the same for all folders.
func (h *Host) FreeSpace(string) (float64, error) {
	h.network.mu.Lock()
	defer h.network.mu.Unlock()
	if bytes, found := h.network.free[h.ip]; found {
		return bytes, nil
	}
	return defaultFreeSpace, nil
}

// Mount returns root unchanged, because all simulated hosts share the same file system.
func (*Host) Mount(root string, _ bool) (string, error) { return root, nil }

// Client returns an HTTP client that dials from this host.
func (h *Host) Client() *http.Client {
	dial := func(ctx context.Context, _, addr string) (net.Conn, error) { return h.Dial(ctx, addr) }
	return &http.Client{Transport: &http.Transport{DialContext: dial, MaxIdleConnsPerHost: backlog}}
}

// Serve serves HTTP until the process is killed, and returns the address on which it listens.
func (h *Host) Serve(addr string, handler http.Handler) (string, error) {
	l, err := h.Listen(addr)
	if err != nil {
		return "", err
	}
	context.AfterFunc(h.ctx, func() { l.Close() })
	go func() { _ = http.Serve(l, handler) }() // it fails after Close
	return l.Addr().String(), nil
}
