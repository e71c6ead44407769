package webtest

import (
	"crypto/tls"
	"encoding/pem"
	"io"
	"log"
	"net"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"slices"
	"strings"
	"sync"
	"testing"
)

// Proxy is an HTTP proxy that resolves every host name to 127.0.0.1. It refuses hosts whose name
// begins with "forbidden".
type Proxy struct {
	// URL is the proxy's URL. CA is its certificate in PEM form, or "" without TLS.
	URL, CA string

	mu   sync.Mutex
	seen []ProxyRequest
}

// ProxyRequest records a request received by a Proxy.
type ProxyRequest struct {
	// Method and Host are copied from the request. Authorization is the value of its Proxy-Authorization header.
	Method, Host, Authorization string
	// ClientCertificate reports whether the client presented a TLS certificate.
	ClientCertificate bool
}

// NewProxy starts a proxy that is closed when the test ends. If withTLS is set, it serves TLS and requests a client
// certificate.
func NewProxy(tb testing.TB, withTLS bool) *Proxy {
	tb.Helper()
	p := &Proxy{}
	server := httptest.NewUnstartedServer(p)
	server.Config.ErrorLog = log.New(io.Discard, "", 0)
	tb.Cleanup(server.Close)
	if withTLS {
		cert, leaf, err := certificate(CertValid)
		if err != nil {
			tb.Fatal(err)
		}
		p.CA = string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: leaf.Raw}))
		server.TLS = &tls.Config{
			Certificates: []tls.Certificate{cert},
			ClientAuth:   tls.RequestClientCert,
			MinVersion:   tls.VersionTLS12,
		}
		server.StartTLS()
	} else {
		server.Start()
	}
	p.URL = server.URL
	return p
}

// Requests returns the requests received so far.
func (p *Proxy) Requests() []ProxyRequest {
	p.mu.Lock()
	defer p.mu.Unlock()
	return slices.Clone(p.seen)
}

// ServeHTTP implements http.Handler.
func (p *Proxy) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	p.mu.Lock()
	p.seen = append(p.seen, ProxyRequest{
		Method:            r.Method,
		Host:              r.Host,
		Authorization:     r.Header.Get("Proxy-Authorization"),
		ClientCertificate: r.TLS != nil && len(r.TLS.PeerCertificates) > 0,
	})
	p.mu.Unlock()
	address := net.JoinHostPort("127.0.0.1", r.URL.Port())
	switch {
	case strings.HasPrefix(r.Host, "forbidden"):
		w.WriteHeader(http.StatusForbidden)
	case r.Method == http.MethodConnect:
		tunnel(w, r, address)
	default:
		forward := httputil.ReverseProxy{
			Rewrite:   func(r *httputil.ProxyRequest) { r.Out.URL.Host = address },
			Transport: &http.Transport{DisableKeepAlives: true},
			ErrorLog:  log.New(io.Discard, "", 0),
		}
		forward.ServeHTTP(w, r)
	}
}

// tunnel relays data between the client and address until either side closes the connection.
func tunnel(w http.ResponseWriter, r *http.Request, address string) {
	server, err := new(net.Dialer).DialContext(r.Context(), "tcp", address)
	if err != nil {
		w.WriteHeader(http.StatusBadGateway)
		return
	}
	defer func() { _ = server.Close() }()
	client, _, err := http.NewResponseController(w).Hijack()
	if err != nil {
		return
	}
	defer func() { _ = client.Close() }()
	// Ignore errors, which the client sees as a broken connection.
	_, _ = io.WriteString(client, "HTTP/1.1 200 OK\r\n\r\n")
	go func() {
		_, _ = io.Copy(server, client)
		_ = server.Close()
	}()
	_, _ = io.Copy(client, server)
}
