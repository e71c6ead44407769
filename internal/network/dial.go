package network

import (
	"context"
	"errors"
	"net"
	"net/netip"
	"strconv"
	"syscall"

	"godwit/internal/hostgate"
	"godwit/transfer/errcode"
)

// dialer connects to hosts subject to a policy. It resolves names itself so that all of a name's addresses are checked.
type dialer struct{ config Config }

// StoreDialer returns a dial function for an object store configured by the operator or the command's user. No policy
// or proxy applies. As with [net.Dialer], a failed lookup returns a *net.OpError.
func StoreDialer() func(ctx context.Context, address string) (net.Conn, error) {
	d := &dialer{config: Config{Policy: ForegroundPolicy()}.withDefaults()}
	return func(ctx context.Context, address string) (net.Conn, error) {
		conn, err := d.dial(ctx, "tcp", address)
		if dns, ok := errors.AsType[*net.DNSError](err); ok {
			return nil, &net.OpError{Op: "dial", Net: "tcp", Err: dns}
		}
		return conn, err
	}
}

// dial connects to host:port. Its signature matches [net.Dialer.DialContext].
func (d *dialer) dial(ctx context.Context, network, address string) (net.Conn, error) {
	host, port, err := net.SplitHostPort(address)
	if err != nil {
		return nil, errcode.Errorf(errcode.URLHost, "cannot split host and port")
	}
	n, err := strconv.ParseUint(port, 10, 16)
	if err != nil {
		return nil, errcode.Errorf(errcode.URLHost, "URL has an invalid port")
	}
	addrs, err := d.resolve(ctx, host)
	if err != nil {
		return nil, err
	}
	targets := make([]netip.AddrPort, len(addrs))
	for i, a := range addrs {
		targets[i] = netip.AddrPortFrom(a, uint16(n))
		// Deny the name if any of its addresses is denied, because the name's DNS server could
		// control which address is used.
		if err := d.config.Policy.CheckAddr(targets[i]); err != nil {
			return nil, err
		}
	}
	targets = alternate(targets)
	d.config.failed.moveToEnd(targets)
	conn, err := d.race(ctx, network, targets[:min(len(targets), maxAddresses)])
	if err != nil {
		return nil, err
	}
	conn.watchAcks()
	if t := scopeOf(ctx).conns; t != nil {
		t.dialed.Store(conn)
	} else {
		conn.ctx.Store(&ctx)
	}
	return conn, nil
}

func (d *dialer) resolve(ctx context.Context, host string) ([]netip.Addr, error) {
	if a, err := netip.ParseAddr(host); err == nil {
		return []netip.Addr{a}, nil
	}
	ctx, cancel := context.WithTimeout(ctx, d.config.ConnectTimeout)
	defer cancel()
	addrs, err := d.config.Lookup(ctx, host)
	if dns, ok := errors.AsType[*net.DNSError](err); ok {
		return nil, d.explainLookup(dns)
	}
	switch {
	case err != nil:
		return nil, &net.DNSError{Err: "lookup failed", Name: host, IsTemporary: true}
	case len(addrs) == 0:
		return nil, &net.DNSError{Err: "no addresses", Name: host, IsNotFound: true}
	}
	return addrs, nil
}

// alternate interleaves the address families, starting with the family of the first address (RFC
// 8305, section 4).
func alternate(all []netip.AddrPort) []netip.AddrPort {
	var first, second []netip.AddrPort
	for _, a := range all {
		if a.Addr().Unmap().Is4() == all[0].Addr().Unmap().Is4() {
			first = append(first, a)
		} else {
			second = append(second, a)
		}
	}
	ordered := make([]netip.AddrPort, 0, len(all))
	for i := range max(len(first), len(second)) {
		if i < len(first) {
			ordered = append(ordered, first[i])
		}
		if i < len(second) {
			ordered = append(ordered, second[i])
		}
	}
	return ordered
}

// connect opens one connection. It checks the policy again, against the socket's actual address.
func (d *dialer) connect(ctx context.Context, network string, target netip.AddrPort) (*endConn, error) {
	ctx, cancel := context.WithTimeout(ctx, d.config.ConnectTimeout)
	defer cancel()
	dialed := hostgate.TrackDial(ctx)
	conn, err := d.open(ctx, network, target.String())
	dialed(conn)
	if err != nil {
		return nil, d.explainRoute(err, target)
	}
	return newEndConn(conn, target.Addr(), &d.config), nil
}

func (d *dialer) open(ctx context.Context, network, address string) (net.Conn, error) {
	if d.config.Dial != nil {
		return d.config.Dial(ctx, network, address)
	}
	nd := net.Dialer{ControlContext: func(_ context.Context, _, address string, _ syscall.RawConn) error {
		a, err := netip.ParseAddrPort(address)
		if err != nil {
			return errcode.Errorf(errcode.Egress, "cannot check the address against the egress policy")
		}
		return d.config.Policy.CheckAddr(a)
	}}
	return nd.DialContext(ctx, network, address)
}
