package web

import (
	"context"
	"errors"
	"maps"
	"net"
	"net/netip"
	"os"
	"regexp"
	"slices"
	"syscall"
	"testing"

	"godwit/internal/network"
	"godwit/storage/backend/webtest"
	"godwit/transfer/errcode"
)

// routeTable has the errors for the default routes of IPv4 and IPv6. An error is nil if the route works.
type routeTable struct{ v4, v6 error }

func (r routeTable) lookup(to netip.Addr) error {
	if to.Is4() {
		return r.v4
	}
	return r.v6
}

var (
	noRoutes  = routeTable{syscall.ENETUNREACH, syscall.ENETUNREACH}
	unplugged = routeTable{syscall.ENETDOWN, syscall.ENETDOWN}
	// macOS reports a missing IPv6 route like an unreachable host.
	noRoutesOnMac = routeTable{syscall.ENETUNREACH, syscall.EHOSTUNREACH}
	onlyIPv4      = routeTable{v6: syscall.ENETUNREACH}
	onlyIPv6      = routeTable{v4: syscall.ENETUNREACH}
	bothRoutes    = routeTable{}
)

// TestNoNetwork distinguishes a machine without a network from a host or an address family without a route.
func TestNoNetwork(t *testing.T) {
	const (
		noNet   = syscall.ENETUNREACH
		noHost  = syscall.EHOSTUNREACH
		refused = syscall.ECONNREFUSED
		noAddr  = syscall.EADDRNOTAVAIL
	)
	type outcome struct {
		code   errcode.Code
		reason errcode.Reason
		family string // named in the message
	}
	offline := outcome{code: errcode.Offline}
	failed := outcome{code: errcode.Connect}
	unreachable := outcome{code: errcode.Connect, reason: errcode.NoRoute}
	for name, tc := range map[string]struct {
		routes routeTable
		// v4 and v6 are the errors of the host's addresses, or 0 if it has none of that family.
		v4, v6 syscall.Errno
		want   outcome
	}{
		"no network":               {noRoutes, noNet, 0, offline},
		"no network, IPv6":         {noRoutes, 0, noNet, offline},
		"no network, both":         {noRoutes, noNet, noNet, offline},
		"no network, IPv6 is off":  {routeTable{noNet, noAddr}, noNet, 0, offline},
		"no network on macOS":      {noRoutesOnMac, noNet, noHost, offline},
		"interface is down":        {noRoutes, syscall.ENETDOWN, 0, offline},
		"cable is unplugged":       {unplugged, noHost, 0, offline},
		"cable is unplugged, IPv6": {unplugged, 0, noHost, offline},

		"host is off":                  {bothRoutes, noHost, 0, unreachable},
		"host is off, no IPv6":         {onlyIPv4, noHost, noNet, unreachable},
		"host is off, no IPv4":         {onlyIPv6, noNet, noHost, unreachable},
		"host is off, no gateway":      {noRoutes, noHost, 0, unreachable},
		"router lacks the route":       {bothRoutes, 0, noNet, unreachable},
		"IPv4 name on an IPv6 machine": {onlyIPv6, noNet, 0, outcome{errcode.Connect, errcode.NoRoute, "IPv4"}},
		"IPv6 name on an IPv4 machine": {onlyIPv4, 0, noNet, outcome{errcode.Connect, errcode.NoRoute, "IPv6"}},
		"IPv6 name, IPv6 is off":       {routeTable{v6: noAddr}, 0, noAddr, outcome{errcode.Connect, errcode.NoRoute, "IPv6"}},

		"refused":                   {noRoutes, refused, 0, failed},
		"refused, no IPv6":          {onlyIPv4, refused, noNet, failed},
		"refused, no IPv4":          {onlyIPv6, noNet, refused, failed},
		"refused, IPv6 unreachable": {bothRoutes, refused, noHost, failed},
		"refused, IPv4 unreachable": {bothRoutes, noHost, refused, failed},
		"no free port":              {bothRoutes, noAddr, 0, failed},
	} {
		errs := map[netip.Addr]syscall.Errno{netip.MustParseAddr("8.8.8.8"): tc.v4, netip.MustParseAddr("2001:4860:4860::8888"): tc.v6}
		maps.DeleteFunc(errs, func(_ netip.Addr, errno syscall.Errno) bool { return errno == 0 })
		c := newClient(t, webtest.New(t, webtest.Options{Size: 10}), func(c *network.Config) {
			c.Policy = network.ServerPolicy(nil, nil)
			c.Route = tc.routes.lookup
			c.Lookup = func(context.Context, string) ([]netip.Addr, error) {
				return slices.SortedFunc(maps.Keys(errs), netip.Addr.Compare), nil
			}
			c.Dial = func(_ context.Context, network, address string) (net.Conn, error) {
				errno := errs[netip.MustParseAddrPort(address).Addr()]
				return nil, &net.OpError{Op: "dial", Net: network, Err: os.NewSyscallError("connect", errno)}
			}
		})
		_, _, err := fetch(t, c, first("http://name.example/f"))
		e, ok := errors.AsType[*errcode.Error](err)
		if !ok {
			t.Fatalf("%s: %v, want a coded error", name, err)
		}
		if got := (outcome{e.Code, e.Reason, regexp.MustCompile("IPv.").FindString(e.Message)}); got != tc.want {
			t.Errorf("%s: %v is %v, want %v", name, err, got, tc.want)
		}
	}
}

func TestResolverWithoutARoute(t *testing.T) {
	for routes, want := range map[routeTable]errcode.Code{
		noRoutes:  errcode.Offline,
		unplugged: errcode.Offline,
		onlyIPv4:  errcode.DNSTemporary,
		onlyIPv6:  errcode.DNSTemporary,
	} {
		c := newClient(t, webtest.New(t, webtest.Options{Size: 10}), func(c *network.Config) {
			c.Route = routes.lookup
			c.Lookup = func(context.Context, string) ([]netip.Addr, error) {
				return nil, &net.DNSError{Err: "dial udp 192.0.2.53:53: connect: " + syscall.ENETUNREACH.Error()}
			}
		})
		if _, _, err := fetch(t, c, first("http://name.example/f")); code(err) != want {
			t.Errorf("routes %v: %v, want %q", routes, err, want)
		}
	}
}
