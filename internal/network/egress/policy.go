package egress

import (
	"cmp"
	"net"
	"net/netip"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"godwit/internal/network/location"
	"godwit/transfer/errcode"
	"godwit/transfer/locator"
)

// Policy says which addresses may be connected to. It is a value and never
// changes. The zero value is ServerPolicy(nil, nil).
type Policy struct {
	foreground bool
	// named denies what allow does not contain, public addresses too.
	named bool
	allow []netip.Prefix
	self  []netip.AddrPort
	// port is allowed besides those of web servers, 0 for none; allPorts allows any.
	port     uint16
	allPorts bool
}

// For returns the policy for URLs of a scheme, which also allows the port of its own.
func (p Policy) For(scheme string) Policy {
	s := locator.SchemeNamed(scheme)
	p.port = uint16(cmp.Or(s.PlainPort, s.Port))
	return p
}

// AnyPort returns the policy for connections on which nothing is sent that a service
// could take for a command.
func (p Policy) AnyPort() Policy {
	p.allPorts = true
	return p
}

// deniesPort tells whether a port is that of another kind of server.
func (p Policy) deniesPort(port uint16) bool {
	return port != p.port && !p.allPorts && deniedPort(port)
}

// ForegroundPolicy is for a person at a terminal, who may reach with us what
// they may reach without: it denies nothing.
func ForegroundPolicy() Policy { return Policy{foreground: true} }

// ServerPolicy is for a service that fetches what others name. It denies every
// address that is not public, the metadata services of clouds, the ports of
// services that are not HTTP, and self, the service's own listeners (one with an
// unspecified address stands for all addresses of the machine).
//
// What allow contains is open, on every port; a metadata address only if allow
// names exactly that address; self never.
func ServerPolicy(allow []netip.Prefix, self []netip.AddrPort) Policy {
	p := Policy{allow: slices.Clone(allow), self: slices.Clone(self)}
	for i, a := range p.allow {
		if a.Addr().Is4In6() && a.Bits() >= 96 {
			p.allow[i] = netip.PrefixFrom(a.Addr().Unmap(), a.Bits()-96)
		}
	}
	return p
}

// Allowing returns the policy of the same service with other allowed networks.
func (p Policy) Allowing(allow []netip.Prefix) Policy { return ServerPolicy(allow, p.self) }

// deniedPort tells whether a port is that of a service that takes commands as
// lines of text, which a request can forge, or that holds a cluster's secrets.
func deniedPort(port uint16) bool {
	switch port {
	case 0, 1, 7, 9, 11, 13, 15, 17, 19, 20, 21, 22, 23, 25, 37, 42, 43, 53, 69, 79, // the early services
		110, 111, 113, 119, 123, 135, 137, 139, 143, 161, 179, 389, 445, 465, // mail, files, directories
		512, 513, 514, 515, 587, 636, 873, 993, 995, 2049, 3389, 5900, 6000,
		2375, 2376, 2379, 2380, 4369, 6443, 7946, 10250, // cluster planes
		3306, 5432, 5672, 6379, 9042, 9200, 9300, 11211, 27017: // databases, caches, queues
		return true
	}
	return false
}

// CheckAddr denies a connection with an error of code egress.denied.
func (p Policy) CheckAddr(a netip.AddrPort) error {
	if p.foreground {
		return nil
	}
	addr := effective(a.Addr())
	if p.own(addr, a.Port()) {
		return refusal(a.String(), a.String()+" is an address of this service; choose another server")
	}
	class := classify(addr)
	if p.allowed(addr, class == classMetadata) {
		return nil
	}
	if p.named {
		return p.needsHTTPS(a.String())
	}
	if class != classPublic {
		return refusal(a.String(), a.Addr().String()+" is "+string(class)+" address"+p.notAllowed())
	}
	if p.deniesPort(a.Port()) {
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
		return s.Port() == port && (effective(s.Addr()) == a || s.Addr().IsUnspecified() && local(a))
	})
}

// local tells that an address is one of this machine's.
func local(a netip.Addr) bool {
	if a.IsLoopback() || a.IsUnspecified() {
		return true
	}
	all, err := net.InterfaceAddrs()
	if err != nil {
		return true // what cannot be excluded is denied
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

// CheckURL refuses early what can be seen from an http or https URL alone: a
// literal address, however it is written, or a name that always means this
// machine or its metadata service. A URL that passes is checked again, resolved,
// at every dial. Its errors are *errcode.Error, those of
// [locator.NormalizeURL] or egress.denied.
func (p Policy) CheckURL(raw string) error {
	u, e := location.Parse(raw)
	if e != nil {
		return e
	}
	return p.Check(u, false)
}

// OnlyNamed returns a policy that denies all addresses but those that allow
// contains: for requests without protection that carry what is worth some. The
// policy of a person at a terminal stays as it is.
func (p Policy) OnlyNamed() Policy {
	p.named = true
	return p
}

// CheckWebhook is CheckURL for the URL of a webhook, which must be https unless
// it may lie at an address that the operator has named.
func (p Policy) CheckWebhook(raw string) error {
	u, e := location.Parse(raw)
	if e != nil {
		return e
	}
	if u.Scheme == "https" || p.foreground {
		return p.Check(u, false)
	}
	if len(p.allow) == 0 {
		return &errcode.Error{
			Code: errcode.URLScheme, Op: "check", Subject: u.Host,
			Message: "the webhook at " + u.Host + " needs https, unless the operator allows its address with --egress-allow",
		}
	}
	return p.OnlyNamed().Check(u, false)
}

// Check is CheckURL for a URL in canonical form. Behind a proxy there is no
// dial of ours that would judge again: what allow opens is addresses, and a name
// is none.
func (p Policy) Check(u *url.URL, proxied bool) error {
	if p.foreground {
		return nil
	}
	port, err := strconv.ParseUint(portOf(u), 10, 16)
	if err != nil {
		return errcode.Errorf(errcode.URLHost, "the URL has an invalid port")
	}
	at := func(a netip.Addr) error { return p.CheckAddr(netip.AddrPortFrom(a, uint16(port))) }
	host := u.Hostname()
	if a, err := netip.ParseAddr(host); err == nil {
		return at(a)
	}
	switch {
	case p.named && proxied:
		// No address of ours will be judged.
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
	return cmp.Or(u.Port(), strconv.Itoa(locator.SchemeNamed(u.Scheme).Port))
}

func refusal(address, message string) *errcode.Error {
	return &errcode.Error{Code: errcode.Egress, Op: "connect", Subject: address, Message: message}
}

// notAllowed completes the message of a refusal with the networks that are allowed.
func (p Policy) notAllowed() string {
	if len(p.allow) == 0 {
		return ", and no additional network is allowed"
	}
	networks := make([]string, len(p.allow))
	for i, network := range p.allow {
		networks[i] = network.String()
	}
	return ", and not in the allowed networks: " + strings.Join(networks, ", ")
}

func (p Policy) needsHTTPS(address string) *errcode.Error {
	return refusal(address, address+" is not reached over https"+p.notAllowed())
}

func (p Policy) portDenied(address string) *errcode.Error {
	return refusal(address, address+" is on a port that is reserved for another protocol"+p.notAllowed())
}
