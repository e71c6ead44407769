package network

import (
	"context"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"net/http/httptrace"
	"net/url"
	"testing"

	"godwit/transfer/place"
)

func TestProxyOf(t *testing.T) {
	everything := place.Network{Proxy: "http://p:3128"}
	environment := place.Network{HTTPProxy: "plain:1", HTTPSProxy: "socks5h://s", NoProxy: ".corp.example, 10.0.0.0/8"}
	for _, tc := range []struct {
		network   place.Network
		url, want string
	}{
		{place.Network{}, "http://a.example/", ""},
		{everything, "http://a.example/", "http://p:3128"},
		{everything, "https://a.example/", "http://p:3128"},
		{everything, "http://localhost/", "http://p:3128"},
		{everything, "http://127.0.0.1:8000/", "http://p:3128"},
		{place.Network{Proxy: "p", NoProxy: "127.0.0.1"}, "http://127.0.0.1/", ""},
		{place.Network{Proxy: "p", NoProxy: "*"}, "http://localhost/", ""},
		{place.Network{Proxy: "p", NoProxy: "*"}, "http://a.example/", ""},
		{place.Network{Proxy: "http://u:p%40@p"}, "http://a.example/", "http://u:p%40@p"},
		{environment, "http://a.example/", "http://plain:1"},
		{environment, "https://a.example/", "socks5://s"},
		{environment, "http://a.corp.example/", ""},
		{environment, "http://10.1.2.3/", ""},
		{environment, "http://127.0.0.1/", ""},
		{environment, "https://localhost/", ""},
	} {
		u, err := url.Parse(tc.url)
		if err != nil {
			t.Fatal(err)
		}
		got := ""
		proxy, e := proxyOf(tc.network, u)
		if proxy != nil {
			got = proxy.String()
		}
		if e != nil || got != tc.want {
			t.Errorf("%+v, %s: %q, %v, want %q", tc.network, tc.url, got, e, tc.want)
		}
	}
}

// TestIdleConnectionsAreBounded sends requests to many hosts, all served by one server. The
// connection to the last host is kept, but not the connection to the first.
func TestIdleConnectionsAreBounded(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
	defer server.Close()
	const maxIdle = 32
	transport := Config{OpenFiles: 256}.transport(httpDialer{}, false)
	defer transport.CloseIdleConnections()
	dials := 0
	transport.DialContext = func(ctx context.Context, network, _ string) (net.Conn, error) {
		dials++
		return new(net.Dialer).DialContext(ctx, network, server.Listener.Addr().String())
	}
	// On a busy machine the transport may discard a connection instead of keeping it.
	var kept []int
	connects := func(host int) bool {
		before := dials
		ctx := httptrace.WithClientTrace(t.Context(), &httptrace.ClientTrace{PutIdleConn: func(err error) {
			if err == nil {
				kept = append(kept, host)
			}
		}})
		req := &http.Request{URL: &url.URL{Scheme: "http", Host: fmt.Sprint("h", host, ".example")}, Header: http.Header{}}
		res, err := transport.RoundTrip(req.WithContext(ctx))
		if err != nil {
			t.Fatal(err)
		}
		defer res.Body.Close()
		return dials > before
	}
	for host := 0; len(kept) <= maxIdle; host++ {
		if host > 2*maxIdle {
			t.Fatalf("only %d of %d connections were kept", len(kept), host)
		}
		connects(host)
	}
	last := connects(kept[maxIdle])
	first := connects(kept[0])
	if last || !first {
		t.Errorf("a new connection to the last host: %v, to the first: %v", last, first)
	}
}
