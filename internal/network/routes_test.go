package network

import (
	"context"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"net/http/httptrace"
	"net/url"
	"strings"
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
		{place.Network{Proxy: `CORP\bob:a^[b]@p:1`}, "http://a.example/", "http://CORP%5Cbob:a%5E%5Bb%5D@p:1"},
		{place.Network{Proxy: "http://u:100%@p/"}, "http://a.example/", "http://u:100%25@p"},
		{place.Network{Proxy: "http://u:%zz%41+@p"}, "http://a.example/", "http://u:%25zzA+@p"},
		{place.Network{Proxy: "socks5://u@corp:a:b@[::1]:1"}, "http://a.example/", "socks5://u%40corp:a%3Ab@[::1]:1"},
		{place.Network{Proxy: "http://token@p"}, "http://a.example/", "http://token@p"},
		{place.Network{HTTPSProxy: "socks4://p"}, "http://a.example/", ""},
		{place.Network{HTTPSProxy: "socks4://p", NoProxy: "a.example"}, "https://a.example/", ""},
		{place.Network{Proxy: "p", NoProxy: "b.example a.example"}, "http://a.example/", ""},
		{place.Network{Proxy: "p", NoProxy: "a.example. b.example."}, "http://a.example/", ""},
		{place.Network{Proxy: "p", NoProxy: "a.example."}, "http://a.example/", ""},
		{place.Network{Proxy: "p", NoProxy: "a.example."}, "http://a.example./", ""},
		{place.Network{Proxy: "p", NoProxy: "a.example 127.0.0.1"}, "http://127.0.0.1/", ""},
		{place.Network{Proxy: "p", NoProxy: "b.example. , ."}, "http://a.example/", "http://p"},
		{environment, "http://corp.example/", "http://plain:1"},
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

func TestProxyVariableIsCheckedWhereItIsUsed(t *testing.T) {
	n := place.Network{HTTPSProxy: "socks4://bob:CANARY@p"}
	if e := Check(n); e != nil {
		t.Errorf("Check = %v", e)
	}
	_, e := proxyOf(n, &url.URL{Scheme: "webdavs", Host: "a.example"})
	if e == nil || !strings.Contains(e.Message, "https_proxy") || strings.Contains(e.Message, "CANARY") {
		t.Errorf("error %v, want one that names the variable and not its value", e)
	}
}

// A route parses the canonical form of its proxy again, and must find the same login.
func FuzzParseProxy(f *testing.F) {
	for _, seed := range []string{"p:1", `http://CORP\bob:100%@p`, "socks5h://a@b:%41@[::1]/", "http://bob:a#b@p", "://@"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, raw string) {
		u, _ := parseProxy(raw)
		if u == nil {
			return
		}
		if _, login := cutProxyLogin(u.String()); login.String() != u.User.String() {
			t.Errorf("the login of %q is first %q, and then %q", raw, u.User, login)
		}
		if _, login := cutProxyLogin(ProxyWithoutLogin(raw)); login != nil {
			t.Errorf("the login of %q is not removed", raw)
		}
	})
}

// TestIdleConnectionsAreBounded sends requests to many hosts, all served by one server. The
// connection to the last host is kept, but not the connection to the first.
func TestIdleConnectionsAreBounded(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
	defer server.Close()
	const maxIdle = 32
	transport := Config{OpenFiles: 256}.transport(httpDialer{})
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
