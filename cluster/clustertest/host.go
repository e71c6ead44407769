package clustertest

import (
	"context"
	"fmt"
	"net"
	"net/http"
	"net/netip"
	"syscall"
	"time"

	"github.com/hashicorp/memberlist"
)

// defaultFreeSpace is the disk space of a host in bytes, until SetFreeSpace changes it.
const defaultFreeSpace = 1 << 40

// Host is a host of the network as one process sees it. It implements the Host of a node's
// configuration. A process that starts again needs a new Host.
type Host struct {
	network *Network
	ip      string
	// ctx ends when the process is killed.
	ctx  context.Context
	stop context.CancelFunc
	// closers close the ports of the process. The network's mutex guards them.
	closers []func() error
}

// Host starts a process on the host with an IP address.
func (n *Network) Host(ip string) *Host {
	h := &Host{network: n, ip: ip}
	h.ctx, h.stop = context.WithCancel(context.Background())
	return h
}

// SetName gives a name to the host with an IP address.
func (n *Network) SetName(name, ip string) {
	n.change(func() { n.names[name] = netip.MustParseAddr(ip) })
}

// SetFreeSpace sets the disk space that a host reports.
func (n *Network) SetFreeSpace(ip string, bytes float64) { n.change(func() { n.free[ip] = bytes }) }

// Kill closes the ports of the process and breaks its connections. From then on it can neither
// listen nor dial. The program itself is not notified.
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

// keep makes a port close with the process. It fails if the process has been killed.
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

// bind returns the ip:port that an address to listen on stands for.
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

// hostListener hides from a program that it has been killed: Accept fails only after Close.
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

// Gossip is like Listen, for the packets and connections of gossip.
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
	// The delay keeps a killed program from retrying without any time passing.
	defer context.AfterFunc(h.ctx, func() { time.AfterFunc(Latency, cancel) })()
	return h.network.dial(ctx, h, h.ip, net.JoinHostPort(ips[0].String(), port))
}

// Lookup returns the address that a name was given with SetName, or that it spells.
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

// FreeSpace returns the disk space of the host, which is the same for all folders.
func (h *Host) FreeSpace(string) (float64, error) {
	h.network.mu.Lock()
	defer h.network.mu.Unlock()
	if bytes, found := h.network.free[h.ip]; found {
		return bytes, nil
	}
	return defaultFreeSpace, nil
}

// Mount returns the root, because all hosts have the same folders.
func (*Host) Mount(root string, _ bool) (string, error) { return root, nil }

// Client returns an HTTP client of the process.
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
