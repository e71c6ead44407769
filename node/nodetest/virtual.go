package nodetest

import (
	"net/http"
	"net/http/httptest"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"godwit/cluster/clustertest"
	"godwit/node/config"
	"godwit/storage/backend/webtest"
)

// virtualHosts has the *clustertest.Host of each *testing.T that runs in virtual time.
var virtualHosts sync.Map

// nodeHosts has the config.Host of each Node that [Run] has started, which is nil in real time.
var nodeHosts sync.Map

// InVirtualTime runs a test in a bubble, in parallel with other tests. The nodes, servers and
// clients that the test gets from this package share a simulated host at 127.0.0.1.
func InVirtualTime(t *testing.T, test func(*testing.T)) {
	t.Parallel()
	began := time.Now()
	synctest.Test(t, func(t *testing.T) {
		time.Sleep(time.Until(began.Add(time.Hour))) // files get the real time, which must be in the past
		host := clustertest.NewNetwork(t, 1).Host("127.0.0.1")
		SetHost(t, host)
		t.Cleanup(func() {
			virtualHosts.Delete(t)
			host.Kill()
			time.Sleep(time.Minute) // for the timers of libraries
		})
		test(t)
	})
}

// SetHost replaces the host of a test that runs in [InVirtualTime].
func SetHost(t *testing.T, host *clustertest.Host) { virtualHosts.Store(t, host) }

// HostOf returns the host for the nodes of a test, which is nil in real time.
func HostOf(t *testing.T) config.Host {
	found, _ := virtualHosts.Load(t)
	host, _ := found.(config.Host)
	return host
}

// StartOrigin runs an origin until the test ends.
func StartOrigin(t *testing.T, opts webtest.Options) *webtest.Origin {
	t.Helper()
	if host := HostOf(t); host != nil {
		opts.Listen = host.Listen
	}
	return webtest.New(t, opts)
}

// StartServer serves a handler until the test ends.
func StartServer(t *testing.T, handler http.Handler) *httptest.Server {
	t.Helper()
	listener, err := (&config.Config{Host: HostOf(t)}).Listen("127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	server := &httptest.Server{Listener: listener, Config: &http.Server{Handler: handler}}
	server.Start()
	t.Cleanup(server.Close)
	return server
}
