package web

import (
	"context"
	"net"
	"net/netip"
	"net/url"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"

	"godwit/internal/network"
	"godwit/storage/backend/webtest"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
)

func TestNamesAreJudgedWhenDialled(t *testing.T) {
	o := webtest.New(t, webtest.Options{Size: 10})
	port := o.Addr()[strings.LastIndexByte(o.Addr(), ':'):]
	loopback := netip.MustParseAddr("127.0.0.1")
	public := netip.MustParseAddr("8.8.8.8")
	for name, tc := range map[string]struct {
		addrs []netip.Addr
		allow []netip.Prefix
		err   error
		want  errcode.Code
	}{
		"private":      {addrs: []netip.Addr{loopback}, want: errcode.Egress},
		"mixed":        {addrs: []netip.Addr{public, loopback}, want: errcode.Egress},
		"allowed":      {addrs: []netip.Addr{loopback}, allow: webtest.Prefixes("127.0.0.1/32")}, //
		"none":         {want: errcode.DNS},
		"not found":    {err: &net.DNSError{Err: "no such host", Name: "x", IsNotFound: true}, want: errcode.DNS},      //
		"server fails": {err: &net.DNSError{Err: "server misbehaving", IsTemporary: true}, want: errcode.DNSTemporary}, //
		"time-out":     {err: &net.DNSError{Err: "i/o timeout", IsTimeout: true}, want: errcode.DNSTemporary},          //
		"too late":     {err: context.DeadlineExceeded, want: errcode.DNSTemporary},                                    //
		"many, mixed":  {addrs: append(make([]netip.Addr, 4000), loopback), want: errcode.Egress},
		"no route":     {err: &net.DNSError{Err: "dial udp 9.9.9.9:53: connect: network is unreachable"}, want: errcode.Offline},
		"no network":   {err: &net.DNSError{Err: "dial udp 9.9.9.9:53: connect: network is down"}, want: errcode.Offline},
		"other error":  {err: &net.DNSError{Err: "odd"}, want: errcode.DNSTemporary}, //
	} {
		c := newClient(t, o, func(c *network.Config) {
			c.Policy = network.ServerPolicy(tc.allow, nil)
			c.Route = func(netip.Addr) error { return syscall.ENETUNREACH }
			c.Lookup = func(context.Context, string) ([]netip.Addr, error) {
				for i, a := range tc.addrs {
					if !a.IsValid() {
						tc.addrs[i] = public
					}
				}
				return tc.addrs, tc.err
			}
		})
		_, _, err := fetch(t, c, first("http://name.example"+port+"/f?secret"))
		if code(err) != tc.want {
			t.Errorf("%s: %v, want %q", name, err, tc.want)
		}
	}
	if n := len(o.Requests()); n != 1 {
		t.Errorf("%d requests arrived", n)
	}
}

// The policy is checked when connecting, so it does not matter which address a name resolved to
// when the transfer was submitted.
func TestRebindingIsDeniedAtTheDial(t *testing.T) {
	o := webtest.New(t, webtest.Options{Size: 10})
	port := o.Addr()[strings.LastIndexByte(o.Addr(), ':'):]
	answers := []string{"8.8.8.8", "127.0.0.1"}
	var lookups atomic.Int32
	dialled := make(chan string, 2)
	c := newClient(t, o, func(c *network.Config) {
		c.Policy = network.ServerPolicy(nil, nil)
		c.Lookup = func(context.Context, string) ([]netip.Addr, error) {
			return []netip.Addr{netip.MustParseAddr(answers[lookups.Add(1)-1])}, nil
		}
		c.Dial = func(ctx context.Context, network, address string) (net.Conn, error) {
			dialled <- address
			return (&net.Dialer{}).DialContext(ctx, network, o.Addr())
		}
	})
	open := func() error {
		r, err := c.Open(t.Context(), first("http://name.example"+port+"/f"))
		if err == nil {
			_ = r.Body.Close()
		}
		c.routes.Close() // the next request has to dial
		return err
	}
	if err := open(); err != nil {
		t.Fatal(err)
	}
	if err := open(); code(err) != errcode.Egress {
		t.Error(err)
	}
	if n := len(dialled); n != 1 || <-dialled != "8.8.8.8"+port {
		t.Errorf("%d dials", n)
	}
}

func TestEnvironmentIsNotConsulted(t *testing.T) {
	o := webtest.New(t, webtest.Options{Size: 10})
	for _, name := range []string{"HTTP_PROXY", "http_proxy", "HTTPS_PROXY", "ALL_PROXY"} {
		t.Setenv(name, "http://127.0.0.1:1")
	}
	c := newClient(t, o, func(c *network.Config) {
		c.Lookup = func(context.Context, string) ([]netip.Addr, error) {
			return []netip.Addr{netip.MustParseAddr("127.0.0.1")}, nil
		}
	})
	port := o.Addr()[strings.LastIndexByte(o.Addr(), ':'):]
	if _, _, err := fetch(t, c, first("http://name.example"+port+"/f")); err != nil {
		t.Error(err)
	}
}

func TestProxyIsUsedAndJudged(t *testing.T) {
	// An origin can act as the proxy, because it accepts the absolute URLs that clients send to
	// proxies.
	proxy := webtest.New(t, webtest.Options{Size: 10})
	u, err := url.Parse(proxy.URL(""))
	if err != nil {
		t.Fatal(err)
	}
	for name, tc := range map[string]struct {
		policy network.Policy
		target string
		want   errcode.Code
	}{
		"used":           {network.ServerPolicy(webtest.Prefixes("127.0.0.1/32"), nil), "http://name.example/f", ""},
		"denied":         {network.ServerPolicy(nil, nil), "http://name.example/f", errcode.Egress},
		"literal target": {network.ServerPolicy(webtest.Prefixes("127.0.0.1/32"), nil), "http://10.0.0.1/f", errcode.Egress},
		"tunnel":         {network.ForegroundPolicy(), "https://name.example/f", errcode.ProxyAuth},
	} {
		proxy.Set(func(b *webtest.Behavior) {
			b.Status = 407
			b.StatusTimes = map[bool]int{true: 1}[name == "tunnel"]
		})
		c := newClient(t, nil, func(c *network.Config) {
			c.Policy = tc.policy
			c.Network.Proxy = u.String()
		})
		if _, _, err := fetch(t, c, first(tc.target)); code(err) != tc.want {
			t.Errorf("%s: fetch through the proxy returns the error %v, want the code %q", name, err, tc.want)
		}
	}
	// Behind a proxy, only the code that follows redirects can check where a redirect leads.
	proxy.Redirect("/r", 302, "http://169.254.169.254/latest")
	c := newClient(t, nil, func(c *network.Config) {
		c.Policy = network.ServerPolicy(webtest.Prefixes("127.0.0.1/32"), nil)
		c.Network.Proxy = u.String()
	})
	if _, _, err := fetch(t, c, first("http://name.example/r")); code(err) != errcode.Egress {
		t.Errorf("redirect behind a proxy: %v", err)
	}
	for _, bad := range []string{"ftp://h", "http://", "http://h:x"} {
		if _, err := network.New(network.Config{Network: place.Network{Proxy: bad}}); code(err) != errcode.Network {
			t.Errorf("%s is taken for a proxy: %v", bad, err)
		}
	}
}
