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

// virtualHosts maps each *testing.T that runs in virtual time to its *clustertest.Host.
var virtualHosts sync.Map

// nodeHosts maps each Node started by [Run] to its config.Host, which is nil outside a simulation.
var nodeHosts sync.Map

// InVirtualTime runs test in a synctest bubble, in parallel with other tests. All nodes, servers and clients created
// through this package share a simulated host at 127.0.0.1.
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

// HostOf returns the simulated host on which a test's nodes run, or nil if the test runs in real time.
func HostOf(t *testing.T) config.Host {
	found, _ := virtualHosts.Load(t)
	host, _ := found.(config.Host)
	return host
}

// StartOrigin starts a web server to download from. It is stopped when the test ends.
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
