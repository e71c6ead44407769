package s3

import (
	"context"
	"errors"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"

	"godwit/internal/network"
	"godwit/storage/backend"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
)

func TestProxyIsForAWS(t *testing.T) {
	for _, name := range []string{"HTTP_PROXY", "http_proxy", "https_proxy", "NO_PROXY", "no_proxy"} {
		t.Setenv(name, "")
	}
	t.Setenv("HOME", t.TempDir())
	t.Setenv("AWS_PROFILE", "")
	t.Setenv("HTTPS_PROXY", "http://proxy.test")
	for endpoint, want := range map[string]bool{DefaultEndpoint: true, "https://minio.test": false} {
		req, err := http.NewRequest(http.MethodGet, endpoint, nil)
		if err != nil {
			t.Fatal(err)
		}
		cfg, err := Config{Endpoint: endpoint}.WithEnvironment()
		if err != nil {
			t.Fatal(err)
		}
		got := false
		if proxy := newTransport(cfg).Proxy; proxy != nil {
			u, err := proxy(req)
			got = err == nil && u != nil
		}
		if got != want {
			t.Errorf("%s: by way of the proxy: %v", endpoint, got)
		}
	}
}

func TestRefusedProxyPasswordIsSentOnce(t *testing.T) {
	var sent atomic.Int64
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		sent.Add(1)
		w.WriteHeader(http.StatusProxyAuthRequired)
	}))
	defer proxy.Close()
	login := `CORP\bob:100%@` + proxy.Listener.Addr().String()
	toProxy := func(ctx context.Context, _ string) (net.Conn, error) {
		return new(net.Dialer).DialContext(ctx, "tcp", proxy.Listener.Addr().String())
	}
	for endpoint, n := range map[string]place.Network{
		DefaultEndpoint:      {HTTPSProxy: login},
		"https://minio.test": {Proxy: login},
		"http://minio.test":  {Proxy: login},
	} {
		transport := newTransport(Config{Endpoint: endpoint, proxy: n, Dial: toProxy, holdsState: endpoint == DefaultEndpoint})
		for range 3 {
			req, _ := http.NewRequestWithContext(t.Context(), http.MethodGet, endpoint, nil)
			_, err := transport.RoundTrip(req)
			if e := network.Refusal(err); e == nil || e.Code != errcode.ProxyAuth {
				t.Errorf("%s: error %v, want the code %s", endpoint, err, errcode.ProxyAuth)
			}
		}
		if got := sent.Swap(0); got != 1 {
			t.Errorf("%s: the password was sent %d times", endpoint, got)
		}
	}
}

func TestUnreachableServerNamesTheProxyFlag(t *testing.T) {
	for variables, want := range map[place.Network]bool{
		{HTTPSProxy: "p:1"}:                        true,
		{HTTPSProxy: "p:1", NoProxy: "minio.test"}: false,
		{HTTPProxy: "p:1"}:                         false,
		{}:                                         false,
	} {
		dial := func(_ context.Context, address string) (net.Conn, error) { return nil, errors.New(address) }
		req, _ := http.NewRequestWithContext(t.Context(), http.MethodGet, "https://minio.test", nil)
		_, err := newTransport(Config{Endpoint: "https://minio.test", proxy: variables, Dial: dial}).RoundTrip(req)
		if err == nil || !strings.HasPrefix(err.Error(), "minio.test:443") || strings.Contains(err.Error(), "--proxy") != want {
			t.Errorf("%+v: error %v, want advice: %t", variables, err, want)
		}
	}
}

func TestServiceUsesTheProxyOfAClient(t *testing.T) {
	named := place.Account{S3: place.S3{Endpoint: "http://named.test"}}
	for name, c := range map[string]struct {
		own, noProxy string
		account      place.Account
		want         bool
	}{
		"the client's server":     {own: "http://own.test", account: named, want: true},
		"its own store":           {own: "https://own.test", want: true},
		"its own store, excluded": {own: "https://own.test", noProxy: "own.test"},
		"its own store, no TLS":   {own: "http://own.test"},
		"a remote":                {own: "https://own.test", account: place.Account{Remote: "r"}},
	} {
		refusal := errcode.Errorf(errcode.Egress, "refused")
		direct := func(context.Context, string) (net.Conn, error) { return nil, refusal }
		store, err := New(Config{Pool: backend.NewBufferPool(1 << 20), Endpoint: c.own, Dial: direct, Keys: Keys{ID: "id", Secret: "secret"}})
		if err != nil {
			t.Fatal(err)
		}
		var proxied atomic.Bool
		dial := func(_ context.Context, n place.Network, _ string) (net.Conn, error) {
			proxied.Store(n.Proxy != "")
			return nil, refusal
		}
		d := &driver{cfg: DriverConfig{Store: store, Dial: dial}, accounts: map[accountKey]*openAccount{}}
		at := backend.At("s3://bucket/key")
		at.Account = c.account
		at.Network = place.Network{Proxy: "p:1", NoProxy: c.noProxy}
		if _, err = d.account(at, nil).stat(t.Context(), "bucket/key"); !errcode.Has(err, errcode.Egress) || proxied.Load() != c.want {
			t.Errorf("%s: %v; through the proxy: %t", name, err, proxied.Load())
		}
	}
}
