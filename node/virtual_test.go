package node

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

// inVirtualTime runs a test in a bubble, in parallel with other tests. The nodes, servers and
// clients that the test gets from the functions below share a simulated host at 127.0.0.1.
func inVirtualTime(t *testing.T, test func(*testing.T)) {
	t.Parallel()
	began := time.Now()
	synctest.Test(t, func(t *testing.T) {
		time.Sleep(time.Until(began.Add(time.Hour))) // files get the real time, which must be in the past
		host := clustertest.NewNetwork(1).Host("127.0.0.1")
		virtualHosts.Store(t, host)
		t.Cleanup(func() {
			virtualHosts.Delete(t)
			host.Kill()
			time.Sleep(time.Minute) // for the timers of libraries
		})
		test(t)
	})
}

// hostOf returns the host for the nodes of a test, which is nil in real time.
func hostOf(t *testing.T) config.Host {
	found, _ := virtualHosts.Load(t)
	host, _ := found.(config.Host)
	return host
}

// httpClient returns a client on the host of a node.
func httpClient(n *Node) *http.Client {
	if host, ok := n.cfg.Host.(*clustertest.Host); ok {
		return &http.Client{Transport: delayed{host.Client().Transport}}
	}
	return &http.Client{Transport: http.DefaultTransport}
}

// delayed lets time pass before each request, so that no two calls have the same time.
type delayed struct{ next http.RoundTripper }

func (d delayed) RoundTrip(r *http.Request) (*http.Response, error) {
	time.Sleep(clustertest.Latency)
	return d.next.RoundTrip(r)
}

// startOrigin runs an origin until the test ends.
func startOrigin(t *testing.T, opts webtest.Options) *webtest.Origin {
	t.Helper()
	if host := hostOf(t); host != nil {
		opts.Listen = host.Listen
	}
	return webtest.New(t, opts)
}

// startServer serves a handler until the test ends.
func startServer(t *testing.T, handler http.Handler) *httptest.Server {
	t.Helper()
	listener, err := (&config.Config{Host: hostOf(t)}).Listen("127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	server := &httptest.Server{Listener: listener, Config: &http.Server{Handler: handler}}
	server.Start()
	t.Cleanup(server.Close)
	return server
}
