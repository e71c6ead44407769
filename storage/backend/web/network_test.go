package web

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"io"
	"math/big"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"godwit/internal/network"
	"godwit/storage/backend/webtest"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
)

// The proxy of a request takes precedence over the proxy of the client.
func TestProxyOfTheRequest(t *testing.T) {
	ours := webtest.New(t, webtest.Options{Size: 10})
	theirs := webtest.New(t, webtest.Options{Size: 20})
	c := newClient(t, nil, func(c *network.Config) { c.Network = place.Network{Proxy: ours.URL(""), NoProxy: "direct.invalid"} })
	req := first("http://name.invalid/f")
	if _, data, err := fetch(t, c, req); err != nil || len(data) != 10 {
		t.Errorf("%d bytes, %v", len(data), err)
	}
	req.Network.Proxy = theirs.URL("")
	if _, data, err := fetch(t, c, req); err != nil || len(data) != 20 {
		t.Errorf("%d bytes, %v", len(data), err)
	}
	if _, _, err := fetch(t, c, first("http://direct.invalid/f")); err == nil {
		t.Error("a host that is reached directly went through the proxy")
	}
}

// A Host header that names a different host does not make the proxy connect to that host.
func TestHostHeaderThroughAProxy(t *testing.T) {
	var asked, named string
	proxy := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		asked = r.RequestURI
		named = r.Host
	}))
	t.Cleanup(proxy.Close)
	req := first("http://name.invalid/a%2Fb?c=d")
	req.Network.Proxy = proxy.URL
	req.Headers = []place.Header{{Name: "Host", Value: "other.invalid"}}
	if _, _, err := fetch(t, newClient(t, nil), req); err != nil || asked != "http://name.invalid/a%2Fb?c=d" {
		t.Errorf("the proxy was asked for %s at %s: %v", asked, named, err)
	}
}

func TestUnreachableIsNamed(t *testing.T) {
	closed := httptest.NewServer(nil)
	closed.Close()
	at := strings.TrimPrefix(closed.URL, "http://")
	for proxy, want := range map[string]string{
		"": "the server " + at, closed.URL: "the proxy " + at, "socks5://" + at: "the proxy " + at,
	} {
		req := first(closed.URL + "/f")
		req.Network.Proxy = proxy
		if proxy != "" {
			req.URL = "https://name.invalid/f"
		}
		if _, _, err := fetch(t, newClient(t, nil), req); code(err) != errcode.Connect || !strings.Contains(err.Error(), want+" cannot be reached") {
			t.Errorf(`fetch with the proxy %q: error %v, want the code %s and the text "%s cannot be reached"`,
				proxy, err, errcode.Connect, want)
		}
	}
}

func TestProxyThatWantsAPassword(t *testing.T) {
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		_, _ = io.Copy(io.Discard, r.Body)
		if user, password, ok := basic(r.Header.Get("Proxy-Authorization")); !ok || user != "bob" || password != "p@ss" {
			w.WriteHeader(http.StatusProxyAuthRequired)
		}
	}))
	t.Cleanup(proxy.Close)
	c := newClient(t, nil)
	for userinfo, want := range map[string]errcode.Code{"": errcode.ProxyAuth, "bob:wrong@": errcode.ProxyAuth, "bob:p%40ss@": ""} {
		network := place.Network{Proxy: strings.Replace(proxy.URL, "://", "://"+userinfo, 1)}
		req := first("http://name.invalid/f")
		req.Network = network
		if _, _, err := fetch(t, c, req); code(err) != want {
			t.Errorf("get, %q: %v", userinfo, err)
		}
	}
}

// basic reads a header of the Basic scheme.
func basic(header string) (user, password string, ok bool) {
	return (&http.Request{Header: http.Header{"Authorization": {header}}}).BasicAuth()
}

func TestCertificates(t *testing.T) {
	certificate, key := selfSigned(t)
	pool := x509.NewCertPool()
	pool.AppendCertsFromPEM([]byte(certificate))
	asks := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, "content") }))
	pair, err := tls.X509KeyPair([]byte(certificate), []byte(key))
	if err != nil {
		t.Fatal(err)
	}
	asks.TLS = &tls.Config{Certificates: []tls.Certificate{pair}, ClientCAs: pool, ClientAuth: tls.RequireAndVerifyClientCert}
	asks.StartTLS()
	t.Cleanup(asks.Close)
	c := newClient(t, nil)
	for name, tc := range map[string]struct {
		network place.Network
		want    bool
	}{
		"all":                {place.Network{Authorities: certificate, Certificate: certificate, Key: key}, true},
		"unverified":         {place.Network{InsecureTLS: true, Certificate: certificate, Key: key}, true},
		"no authority":       {place.Network{Certificate: certificate, Key: key}, false},
		"no own certificate": {place.Network{Authorities: certificate}, false},
	} {
		req := first(asks.URL + "/f")
		req.Network = tc.network
		if _, data, err := fetch(t, c, req); (err == nil) != tc.want || (tc.want && string(data) != "content") {
			t.Errorf(`%s: fetch = %q, %v; want success with the body "content": %t`, name, data, err, tc.want)
		}
	}
	for name, bad := range map[string]place.Network{
		"authorities": {Authorities: "none"}, "no key": {Certificate: certificate}, "no certificate": {Key: key},
	} {
		if e := network.Check(bad); e == nil || e.Code != errcode.Network {
			t.Errorf("%s: Check = %v, want the code %s", name, e, errcode.Network)
		}
	}
}

// selfSigned creates a self-signed certificate for this machine.
func selfSigned(t *testing.T) (certificate, key string) {
	t.Helper()
	private, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	template := &x509.Certificate{
		SerialNumber: big.NewInt(1), Subject: pkix.Name{CommonName: "test"}, IPAddresses: []net.IP{net.IPv4(127, 0, 0, 1)},
		NotBefore: time.Now().Add(-time.Hour), NotAfter: time.Now().Add(time.Hour),
		IsCA: true, BasicConstraintsValid: true, KeyUsage: x509.KeyUsageCertSign | x509.KeyUsageDigitalSignature,
		ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth},
	}
	der, err := x509.CreateCertificate(rand.Reader, template, template, private.Public(), private)
	if err != nil {
		t.Fatal(err)
	}
	secret, err := x509.MarshalPKCS8PrivateKey(private)
	if err != nil {
		t.Fatal(err)
	}
	encode := func(kind string, content []byte) string {
		return string(pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: content}))
	}
	return encode("CERTIFICATE", der), encode("PRIVATE KEY", secret)
}

func TestCacheOfAProxyHidesNoNewVersion(t *testing.T) {
	cache := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		version := "cached"
		if r.Header.Get("Cache-Control") == "max-age=0" {
			version = "current"
		}
		if r.URL.Path == "/latest" {
			http.Redirect(w, r, "http://storage.invalid/"+version, http.StatusFound)
			return
		}
		http.ServeContent(w, r, "", time.Time{}, strings.NewReader(r.URL.Path+" "+version))
	}))
	defer cache.Close()
	req := first("http://name.invalid/latest")
	req.Network.Proxy = cache.URL
	if _, got, err := fetch(t, newClient(t, nil), req); err != nil || string(got) != "/current current" {
		t.Errorf("got %q, %v; want the current content at the current target of the redirect", got, err)
	}
}
