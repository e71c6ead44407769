package webtest

import (
	"bufio"
	"context"
	"net"
	"net/http"
	"net/netip"
	"sync"
	"testing"
	"time"
)

// Pipe connects a client to serve in memory, so that both use the fake clock of the test's synctest bubble. The
// returned lookup function resolves any name, and dial connects to serve regardless of the address.
func Pipe(t testing.TB, serve func(net.Conn, *http.Request)) (lookup func(context.Context, string) ([]netip.Addr, error), dial func(context.Context, string, string) (net.Conn, error)) {
	t.Helper()
	var servers sync.WaitGroup
	t.Cleanup(servers.Wait)
	lookup = func(context.Context, string) ([]netip.Addr, error) {
		return []netip.Addr{netip.MustParseAddr("8.8.8.8")}, nil
	}
	dial = func(context.Context, string, string) (net.Conn, error) {
		near, far := net.Pipe()
		servers.Go(func() {
			defer far.Close()
			r, err := http.ReadRequest(bufio.NewReader(far))
			if err == nil {
				serve(far, r)
			}
		})
		return near, nil
	}
	return lookup, dial
}

// Trickle writes n bytes, one every interval.
func Trickle(c net.Conn, n int, every time.Duration) {
	for range n {
		time.Sleep(every)
		if _, err := c.Write([]byte{'x'}); err != nil {
			return
		}
	}
}
