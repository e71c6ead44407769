package network

import (
	"bytes"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"encoding/pem"
	"io"
	"math/big"
	"net"
	"net/http"
	"net/url"
	"strings"
	"testing"

	"godwit/storage/backend/webtest"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
)

func clientCertificate(t *testing.T) (certificate, key string) {
	t.Helper()
	private, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	template := &x509.Certificate{SerialNumber: big.NewInt(1)}
	der, err := x509.CreateCertificate(rand.Reader, template, template, &private.PublicKey, private)
	if err != nil {
		t.Fatal(err)
	}
	keyDER, err := x509.MarshalPKCS8PrivateKey(private)
	if err != nil {
		t.Fatal(err)
	}
	return string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der})), string(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: keyDER}))
}

// reachAll reaches a server in every way that exists, and returns the errors.
func reachAll(t *testing.T, configured, n place.Network, servers ...string) map[string]error {
	t.Helper()
	config := Config{Policy: ForegroundPolicy(), Network: configured}
	routes, err := New(config)
	if err != nil {
		t.Fatal(err)
	}
	defer routes.Close()
	results := map[string]error{}
	for _, server := range servers {
		u, _ := url.Parse(server)
		route, err := routes.Reach(n, u)
		if err != nil {
			t.Fatal(err)
		}
		for name, transport := range map[string]*http.Transport{"pooled": route.Pooled, "fresh": route.Fresh} {
			x := NewExchange(t.Context(), u.Host, route.Proxy)
			defer x.Cancel(nil)
			response, err := route.Send(x, transport, (&http.Request{URL: u, Header: http.Header{}}).WithContext(x.Context), &Auth{})
			results[u.Scheme+" "+name] = err
			if err == nil {
				_ = response.Body.Close()
			}
		}
		conn, err := NewTransport(config, "sftp").Dial(t.Context(), n, u.Host)
		results["tunnel"] = err
		if err == nil {
			_ = conn.Close()
		}
	}
	return results
}

func TestTLSSettingsOfProxyAndServerAreSeparate(t *testing.T) {
	secure := webtest.New(t, webtest.Options{TLS: true}).URL("/f")
	plain := webtest.New(t, webtest.Options{}).URL("/f")
	certificate, key := clientCertificate(t)
	for name, tc := range map[string]struct{ ca, proxyInsecure, ofNode, want bool }{
		"-k":                            {},
		"--cacert":                      {ca: true, want: true},
		"--proxy-insecure":              {proxyInsecure: true, want: true},
		"--proxy-insecure for the node": {proxyInsecure: true, ofNode: true},
	} {
		proxy := webtest.NewProxy(t, true)
		var configured place.Network
		n := place.Network{
			Proxy:       strings.Replace(proxy.URL, "://", "://bob:secret@", 1),
			InsecureTLS: true, ProxyInsecure: tc.proxyInsecure, Certificate: certificate, Key: key,
		}
		if tc.ca {
			n.Authorities = proxy.CA
		}
		if tc.ofNode {
			configured.Proxy = n.Proxy
			n.Proxy = ""
		}
		for way, err := range reachAll(t, configured, n, secure, plain) {
			if tc.want != (err == nil) || (err != nil && !strings.Contains(err.Error(), "the proxy's certificate")) {
				t.Errorf("%s, %s: connecting through the proxy returns %v, "+
					"want success: %t (a failure must name the proxy's certificate)", name, way, err, tc.want)
			}
		}
		if got := proxy.Requests(); tc.want != (len(got) > 0) {
			t.Errorf("%s: the proxy got %v", name, got)
		}
		for _, r := range proxy.Requests() {
			if r.ClientCertificate || r.Authorization != "Basic Ym9iOnNlY3JldA==" {
				t.Errorf("%s: the proxy got %+v", name, r)
			}
		}
	}
	n := place.Network{Proxy: webtest.NewProxy(t, true).URL, ProxyInsecure: true}
	if err := reachAll(t, place.Network{}, n, secure)["https pooled"]; err == nil || Describe(t.Context(), err, "").Code != errcode.TLSVerify {
		t.Errorf("--proxy-insecure and an unknown server: %v", err)
	}
}

func TestProxyOfEachScheme(t *testing.T) {
	node := Config{Network: place.Network{Proxy: "node"}}
	own := place.Network{HTTPProxy: "web", FTPProxy: "files", NoProxy: "direct.invalid"}
	for _, tc := range []struct {
		network   place.Network
		url, want string
	}{
		{own, "ftp://a.invalid:21", "http://files"},
		{own, "ftps://a.invalid:990", "http://files"},
		{own, "ftp://direct.invalid:21", ""},
		{own, "sftp://a.invalid:22", "http://node"},
		{own, "https://a.invalid", "http://node"},
		{place.Network{SFTPProxy: "socks5h://s"}, "sftp://a.invalid:22", "socks5://s"},
		{place.Network{Proxy: "all", SFTPProxy: "s"}, "sftp://a.invalid:22", "http://all"},
	} {
		u, _ := url.Parse(tc.url)
		if r, e := node.routeTo(tc.network, u); e != nil || r.proxy != tc.want {
			t.Errorf("%+v, %s: %q, %v, want %q", tc.network, tc.url, r.proxy, e, tc.want)
		}
	}
}

// A proxy that does not work is an error, although the server could be reached directly.
func TestNoTunnelNoConnection(t *testing.T) {
	server := webtest.New(t, webtest.Options{})
	_, port, _ := net.SplitHostPort(server.Addr())
	down := webtest.New(t, webtest.Options{})
	down.Close()
	transport := NewTransport(Config{Policy: ForegroundPolicy()}, "ftp")
	for _, tc := range []struct{ proxy, host, want string }{
		{webtest.NewProxy(t, false).URL, "forbidden.invalid", "rejected CONNECT to forbidden.invalid:"},
		{down.URL(""), "127.0.0.1", "the proxy " + down.Addr() + " cannot be reached"},
		{"socks5://" + down.Addr(), "127.0.0.1", "the proxy " + down.Addr() + " cannot be reached"},
		{"socks4://" + down.Addr(), "127.0.0.1", "http, https or socks5"},
	} {
		_, err := transport.Dial(t.Context(), place.Network{Proxy: tc.proxy}, net.JoinHostPort(tc.host, port))
		if err == nil || !strings.Contains(err.Error(), tc.want) {
			t.Errorf("%s: %v, want %q", tc.proxy, err, tc.want)
		}
	}
}

func TestUnknownNameOfAProxy(t *testing.T) {
	unknown := &net.DNSError{Name: "p.invalid", IsNotFound: true}
	for proxy, want := range map[string]string{"": "no such host: p.invalid", "p.invalid:1": "no such host: p.invalid (the proxy)"} {
		if got := (failure{err: unknown, proxy: proxy}).classify().Message; got != want {
			t.Errorf("the message is %q, want %q", got, want)
		}
	}
}

// The bytes after the header belong to the server.
func FuzzReadTunnelResponse(f *testing.F) {
	for _, seed := range []string{
		"HTTP/1.1 200 OK\r\n\r\n220 ready\r\n", "HTTP/1.0 200 Connection established\nVia: x\n\nSSH-2.0-x\r\n",
		"HTTP/1.1 200 OK\r\nContent-Length: 5\r\n\r\n220 ready\r\n", "220 ready\r\n", "HTTP/1.1 200",
	} {
		f.Add([]byte(seed))
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		r := bytes.NewReader(data)
		if _, _, err := readTunnelResponse(r); err != nil {
			return
		}
		rest, _ := io.ReadAll(r)
		header := strings.ReplaceAll(string(data[:len(data)-len(rest)]), "\r", "")
		if strings.Index(header, "\n\n") != len(header)-2 {
			t.Errorf("%q was read as the header", header)
		}
	})
}
