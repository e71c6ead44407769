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
		transport := newTransport(Config{Endpoint: endpoint, proxy: n, Dial: toProxy})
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
