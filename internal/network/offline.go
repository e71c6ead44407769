package network

import (
	"errors"
	"net"
	"net/netip"
	"slices"
	"strings"
	"syscall"
)

// The operating system reports the same errors whether this machine is offline or a single host is unreachable.
// Transfers should wait indefinitely in the first case but use up their retries in the second. We use the routing table
// to tell the two apart: the machine is online if it has an IPv4 or IPv6 default route over a link that is up. Checking
// interfaces is not enough, because container and VPN interfaces stay up when a laptop loses Wi-Fi.

// family is an address family.
type family struct {
	name string
	// remote is an address reserved for documentation, so only a default route matches it. No packets are sent to it.
	remote netip.Addr
}

var (
	ipv4 = family{"IPv4", netip.MustParseAddr("203.0.113.1")}
	ipv6 = family{"IPv6", netip.MustParseAddr("2001:db8:ffff::1")}
)

// routeErrnos are the errors for a missing route.
var routeErrnos = []syscall.Errno{syscall.ENETUNREACH, syscall.ENETDOWN, syscall.EHOSTUNREACH}

// errUnreachable is the cause of a dial error if this machine is online, but cannot reach the address.
var errUnreachable = errors.New("no route to host")

// familyError is the cause of a dial error if this machine has a route only for the other address family.
type familyError struct{ family string }

func (e *familyError) Error() string { return "this machine has no " + e.family + " route" }

// isOffline reports whether err is the system's error for a missing route. For a dial, see [dialer.explainRoute].
func isOffline(err error) bool {
	return slices.ContainsFunc(routeErrnos, func(n syscall.Errno) bool { return errors.Is(err, n) })
}

// isResolverOffline is like isOffline but for DNS errors. It matches on the message, because package net keeps only the
// text of the underlying error.
func isResolverOffline(err *net.DNSError) bool {
	return slices.ContainsFunc(routeErrnos, func(n syscall.Errno) bool { return strings.Contains(err.Err, n.Error()) })
}

// lacksRoute reports whether a dial failed because this machine has no route for the address family.
func lacksRoute(err error) bool { return isOffline(err) || errors.As(err, new(*familyError)) }

// explainsMore reports whether a dial error is more informative than an earlier one for another address of the same
// host. A missing route for the address family is the least informative, followed by an unreachable address.
func explainsMore(err, earlier error) bool {
	return lacksRoute(earlier) || (errors.Is(earlier, errUnreachable) && !lacksRoute(err))
}

// explainRoute returns a more specific dial error if there is no route to target although this machine is online.
func (d *dialer) explainRoute(err error, target netip.AddrPort) error {
	// EADDRNOTAVAIL occurs when IPv6 is disabled, because the machine then has no source address.
	if !isOffline(err) && !errors.Is(err, syscall.EADDRNOTAVAIL) {
		return err
	}
	own := ipv4
	other := ipv6
	if !target.Addr().Unmap().Is4() {
		own = ipv6
		other = ipv4
	}
	failed := &net.OpError{Op: "dial", Net: "tcp", Addr: net.TCPAddrFromAddrPort(target)}
	switch defaultErr := d.config.Route(own.remote); {
	case defaultErr == nil && isOffline(err):
		failed.Err = errUnreachable
	case errors.Is(defaultErr, syscall.ENETUNREACH) && errors.Is(err, syscall.EHOSTUNREACH):
		failed.Err = errUnreachable // a more specific route applied, as in a local network without a gateway
	case defaultErr != nil && d.config.Route(other.remote) == nil:
		failed.Err = &familyError{own.name}
	default:
		return err
	}
	return failed
}

// explainLookup returns a more specific lookup error if there is no route to the resolver although this machine is
// online.
func (d *dialer) explainLookup(err *net.DNSError) *net.DNSError {
	if isResolverOffline(err) && (d.config.Route(ipv4.remote) == nil || d.config.Route(ipv6.remote) == nil) {
		return &net.DNSError{Err: "resolver cannot be reached", Name: err.Name, Server: err.Server, IsTemporary: true}
	}
	return err
}

// systemRoute is the default for [Config.Route].
func systemRoute(to netip.Addr) error {
	const discardPort = 9
	// Connecting a UDP socket selects a route and a source address, and sends no packet.
	conn, err := net.DialUDP("udp", nil, net.UDPAddrFromAddrPort(netip.AddrPortFrom(to, discardPort)))
	if err != nil {
		return err
	}
	defer conn.Close()
	// A route can remain after its link goes down, for example when a cable is unplugged.
	if source := conn.LocalAddr().(*net.UDPAddr).IP; !source.IsGlobalUnicast() || isLinkDown(source) {
		return syscall.ENETDOWN
	}
	return nil
}

// isLinkDown reports whether a local address is known to belong to an interface without a carrier.
func isLinkDown(local net.IP) bool {
	isLocal := func(a net.Addr) bool {
		prefix, ok := a.(*net.IPNet)
		return ok && prefix.IP.Equal(local)
	}
	interfaces, _ := net.Interfaces()
	return slices.ContainsFunc(interfaces, func(i net.Interface) bool {
		if i.Flags&net.FlagRunning != 0 {
			return false
		}
		addrs, _ := i.Addrs()
		return slices.ContainsFunc(addrs, isLocal)
	})
}

// LocalNetworks identifies the networks that this machine is on by its addresses. It uses only the prefix of an IPv6
// address, because the rest changes daily.
func LocalNetworks() (all []netip.Prefix) {
	addrs, _ := net.InterfaceAddrs()
	for _, a := range addrs {
		if own, _ := netip.ParsePrefix(a.String()); own.Addr().IsGlobalUnicast() {
			all = append(all, netip.PrefixFrom(own.Addr(), min(own.Addr().BitLen(), 64)).Masked())
		}
	}
	return all
}
