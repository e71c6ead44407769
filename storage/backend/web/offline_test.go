package web

import (
	"context"
	"net"
	"net/netip"
	"os"
	"syscall"
	"testing"

	"godwit/internal/network"
	"godwit/storage/backend/webtest"
	"godwit/transfer/errcode"
)

// TestNoNetwork distinguishes a missing network from a server that does not respond, and from a
// single address family without a route.
func TestNoNetwork(t *testing.T) {
	v4 := netip.MustParseAddr("8.8.8.8")
	v6 := netip.MustParseAddr("2001:4860:4860::8888")
	for name, tc := range map[string]struct {
		errs map[netip.Addr]syscall.Errno
		want errcode.Code
	}{
		"no route":             {map[netip.Addr]syscall.Errno{v4: syscall.ENETUNREACH}, errcode.Offline},
		"network down":         {map[netip.Addr]syscall.Errno{v4: syscall.ENETDOWN}, errcode.Offline},
		"no route to the host": {map[netip.Addr]syscall.Errno{v4: syscall.EHOSTUNREACH}, errcode.Offline},
		"refused":              {map[netip.Addr]syscall.Errno{v4: syscall.ECONNREFUSED}, errcode.Connect},
		"no IPv6, refused":     {map[netip.Addr]syscall.Errno{v6: syscall.ENETUNREACH, v4: syscall.ECONNREFUSED}, errcode.Connect},
		"refused, no IPv6":     {map[netip.Addr]syscall.Errno{v4: syscall.ECONNREFUSED, v6: syscall.ENETUNREACH}, errcode.Connect},
		"neither":              {map[netip.Addr]syscall.Errno{v6: syscall.ENETUNREACH, v4: syscall.ENETUNREACH}, errcode.Offline},
	} {
		o := webtest.New(t, webtest.Options{Size: 10})
		c := newClient(t, o, func(c *network.Config) {
			c.Policy = network.ServerPolicy(nil, nil)
			c.Lookup = func(context.Context, string) ([]netip.Addr, error) {
				var out []netip.Addr
				for _, a := range []netip.Addr{v6, v4} {
					if _, ok := tc.errs[a]; ok {
						out = append(out, a)
					}
				}
				return out, nil
			}
			c.Dial = func(_ context.Context, network, address string) (net.Conn, error) {
				errno := tc.errs[netip.MustParseAddrPort(address).Addr()]
				return nil, &net.OpError{Op: "dial", Net: network, Err: os.NewSyscallError("connect", errno)}
			}
		})
		if _, _, err := fetch(t, c, first("http://name.example/f")); code(err) != tc.want {
			t.Errorf("%s: %v, want %q", name, err, tc.want)
		}
	}
}
