package network

import (
	"cmp"
	"net"
	"net/netip"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"godwit/transfer/errcode"
	"godwit/transfer/place"
)

// Policy decides which addresses may be connected to. It is an immutable value. The zero value is
// ServerPolicy(nil, nil).
type Policy struct {
	foreground bool
	// named is set if the policy denies every address outside allow, including public addresses.
	named bool
	allow []netip.Prefix
	self  []netip.AddrPort
	// port, if not 0, is allowed in addition to the web server ports. allPorts allows every port.
	port     uint16
	allPorts bool
}

// For returns a copy of p for URLs with the given scheme. The copy also allows the scheme's default port.
func (p Policy) For(scheme string) Policy {
	s := place.SchemeNamed(scheme)
	p.port = uint16(cmp.Or(s.PlainPort, s.Port))
	return p
}

// AnyPort returns a copy of p that allows all ports. It is safe only for connections that send nothing a service could
// interpret as a command.
func (p Policy) AnyPort() Policy {
	p.allPorts = true
	return p
}

// deniesPort reports whether a port belongs to a different kind of server.
func (p Policy) deniesPort(port uint16) bool {
	return port != p.port && !p.allPorts && deniedPort(port)
}

// ForegroundPolicy returns a policy that denies nothing. It is for a user at a terminal, who can
// reach the same addresses without godwit.
func ForegroundPolicy() Policy { return Policy{foreground: true} }

// ServerPolicy returns the policy for a service that fetches user-supplied URLs. It denies non-public addresses, cloud
// metadata services, the ports of non-HTTP services, and self, the service's own listeners. A listener with an
// unspecified address matches all of the machine's addresses.
//
// Addresses in allow are permitted on every port. A metadata address is permitted only if allow lists exactly that
// address, and self is never permitted.
func ServerPolicy(allow []netip.Prefix, self []netip.AddrPort) Policy {
	p := Policy{allow: slices.Clone(allow), self: slices.Clone(self)}
	for i, a := range p.allow {
		if a.Addr().Is4In6() && a.Bits() >= 96 {
			p.allow[i] = netip.PrefixFrom(a.Addr().Unmap(), a.Bits()-96)
		}
	}
	return p
}

// Allowing returns a server policy with allow as its list of allowed networks. Only the node's own listening addresses
// are carried over from p.
func (p Policy) Allowing(allow []netip.Prefix) Policy { return ServerPolicy(allow, p.self) }

// deniedPort reports whether a port belongs to a service that holds cluster secrets or that accepts text commands,
// which a crafted request could inject.
func deniedPort(port uint16) bool {
	switch port {
	case 0, 1, 7, 9, 11, 13, 15, 17, 19, 20, 21, 22, 23, 25, 37, 42, 43, 53, 69, 79, // classic Internet services
		110, 111, 113, 119, 123, 135, 137, 139, 143, 161, 179, 389, 445, 465, // mail, files, directories
		512, 513, 514, 515, 587, 636, 873, 993, 995, 2049, 3389, 5900, 6000,
		2375, 2376, 2379, 2380, 4369, 6443, 7946, 10250, // cluster control planes
		3306, 5432, 5672, 6379, 9042, 9200, 9300, 11211, 27017: // databases, caches, queues
		return true
	}
	return false
}

// CheckAddr returns an egress.denied error if the policy denies a connection to a.
func (p Policy) CheckAddr(a netip.AddrPort) error {
	if p.foreground {
		return nil
	}
	addr := effective(a.Addr())
	if p.own(addr, a.Port()) {
		return egressError(a.String(), a.String()+" is an address of this service; choose another server")
	}
	class := classifyAddress(addr)
	switch {
	case p.allowed(addr, class == classMetadata):
		return nil
	case p.named:
		return p.needsHTTPS(a.String())
	case class != classPublic:
		return egressError(a.String(), a.Addr().String()+" is "+string(class)+" address"+p.notAllowed())
	case p.deniesPort(a.Port()):
		return p.portDenied(a.String())
	}
	return nil
}

func (p Policy) allowed(a netip.Addr, exactly bool) bool {
	return slices.ContainsFunc(p.allow, func(x netip.Prefix) bool {
		return x.Contains(a) && (!exactly || x.IsSingleIP())
	})
}

func (p Policy) own(a netip.Addr, port uint16) bool {
	return slices.ContainsFunc(p.self, func(s netip.AddrPort) bool {
		return s.Port() == port && (effective(s.Addr()) == a || (s.Addr().IsUnspecified() && isOwnAddress(a)))
	})
}

// isOwnAddress reports whether an address belongs to this machine.
func isOwnAddress(a netip.Addr) bool {
	if a.IsLoopback() || a.IsUnspecified() {
		return true
	}
	all, err := net.InterfaceAddrs()
	if err != nil {
		return true // fail closed
	}
	return slices.ContainsFunc(all, func(x net.Addr) bool {
		n, ok := x.(*net.IPNet)
		if !ok {
			return false
		}
		ip, ok := netip.AddrFromSlice(n.IP)
		return ok && ip.Unmap() == a
	})
}

// CheckURL rejects an http or https URL if it is clear without a DNS lookup that its target is denied, because the host
// is a literal address in any notation or a name that always refers to this machine or its metadata service. A URL that
// passes is checked again on every dial, after its name is resolved. Errors are of type *errcode.Error, and either come
// from [place.NormalizeURL] or have the code egress.denied.
func (p Policy) CheckURL(raw string) error {
	u, e := ParseURL(raw)
	if e != nil {
		return e
	}
	return p.Check(u, false)
}

// OnlyNamed returns a policy that denies all addresses outside allow. It is for unencrypted
// requests that carry sensitive data. A foreground policy is returned unchanged.
func (p Policy) OnlyNamed() Policy {
	p.named = true
	return p
}

// CheckWebhook is like CheckURL, for the URL of a webhook. The URL must use https, unless its host
// may resolve to an address that the operator has allowed.
func (p Policy) CheckWebhook(raw string) error {
	u, e := ParseURL(raw)
	if e != nil {
		return e
	}
	if u.Scheme == "https" || p.foreground {
		return p.Check(u, false)
	}
	if len(p.allow) == 0 {
		return &errcode.Error{
			Code:    errcode.URLScheme,
			Op:      "check",
			Subject: u.Host,
			Message: "webhook at " + u.Host + " requires https unless the operator allows its address with --egress-allow",
		}
	}
	return p.OnlyNamed().Check(u, false)
}

// Check is like CheckURL, for a URL in canonical form. proxied must be set if the request goes
// through a proxy. In that case no local dial checks the resolved address, so the allowed networks
// apply only to literal addresses, not to names.
func (p Policy) Check(u *url.URL, proxied bool) error {
	if p.foreground {
		return nil
	}
	port, err := strconv.ParseUint(portOf(u), 10, 16)
	if err != nil {
		return errcode.Errorf(errcode.URLHost, "URL has an invalid port")
	}
	at := func(a netip.Addr) error { return p.CheckAddr(netip.AddrPortFrom(a, uint16(port))) }
	host := u.Hostname()
	if a, err := netip.ParseAddr(host); err == nil {
		return at(a)
	}
	switch {
	case p.named && proxied:
		// The proxy resolves the name, so there is no way to check that its address is allowed.
		return p.needsHTTPS(u.Host)
	case host == "localhost" || strings.HasSuffix(host, ".localhost"):
		return at(netip.AddrFrom4([4]byte{127, 0, 0, 1}))
	case host == "metadata.google.internal" || host == "instance-data.ec2.internal":
		return at(netip.AddrFrom4([4]byte{169, 254, 169, 254}))
	case p.deniesPort(uint16(port)) && (proxied || len(p.allow) == 0):
		return p.portDenied(u.Host)
	}
	return nil
}

// portOf returns the port of a URL, or the default of its scheme.
func portOf(u *url.URL) string {
	return cmp.Or(u.Port(), strconv.Itoa(place.SchemeNamed(u.Scheme).Port))
}

func egressError(address, message string) *errcode.Error {
	return &errcode.Error{Code: errcode.Egress, Op: "connect", Subject: address, Message: message}
}

// notAllowed returns the suffix for a denial message, which lists the allowed networks.
func (p Policy) notAllowed() string {
	if len(p.allow) == 0 {
		return ", and no additional networks are allowed"
	}
	networks := make([]string, len(p.allow))
	for i, network := range p.allow {
		networks[i] = network.String()
	}
	return ", and not in the allowed networks: " + strings.Join(networks, ", ")
}

func (p Policy) needsHTTPS(address string) *errcode.Error {
	return egressError(address, address+" does not use https"+p.notAllowed())
}

func (p Policy) portDenied(address string) *errcode.Error {
	return egressError(address, address+" uses a port reserved for another protocol"+p.notAllowed())
}
