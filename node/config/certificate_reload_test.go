package config

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"godwit/node/internal/peers"
	"godwit/node/secret"
)

// keyFiles are the contents of tls-cert, tls-key and tls-ca.
type keyFiles struct{ cert, key, ca string }

// issueFiles creates a CA, and returns a function that issues a node's files for a host.
func issueFiles(t *testing.T) func(name, host string) keyFiles {
	t.Helper()
	dir := filepath.Join(t.TempDir(), "ca")
	if _, err := secret.InitAuthority(dir); err != nil {
		t.Fatal(err)
	}
	return func(name, host string) keyFiles {
		made, err := secret.IssueNode(dir, name, []string{host})
		if err != nil {
			t.Fatal(err)
		}
		read := func(name string) string {
			content, err := os.ReadFile(made.Path(name))
			if err != nil {
				t.Fatal(err)
			}
			return string(content)
		}
		return keyFiles{read(secret.NodeCert), read(secret.NodeKey), read(secret.AuthorityCert)}
	}
}

func (f keyFiles) withCA(ca string) keyFiles { return keyFiles{f.cert, f.key, ca} }

func (f keyFiles) write(t *testing.T, cfg *Config) {
	t.Helper()
	for path, content := range map[string]string{cfg.TLSCert: f.cert, cfg.TLSKey: f.key, cfg.TLSCA: f.ca} {
		if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
	}
}

// loadFiles returns the certificate of a node that started with the first files and then reloaded the others.
func loadFiles(t *testing.T, advertise string, history ...keyFiles) *Certificate {
	t.Helper()
	dir := t.TempDir()
	cfg := Config{Advertise: advertise, RemoteAddr: DefaultRemoteAddr, TLSCert: dir + "/cert", TLSKey: dir + "/key", TLSCA: dir + "/ca"}
	history[0].write(t, &cfg)
	c, err := LoadCertificate(cfg)
	for _, files := range history[1:] {
		files.write(t, &cfg)
		err = errors.Join(err, c.Reload())
	}
	if err != nil {
		t.Fatal(err)
	}
	return c
}

func endOverlap(c *Certificate) *Certificate {
	later := *c.loaded.Load()
	later.overlap.end = time.Now()
	c.loaded.Store(&later)
	return c
}

// connectNodes returns a function that sends a request from one node to another, and keeps the connection.
func connectNodes(t *testing.T, from, to *Certificate) func() error {
	t.Helper()
	return connectByName(t, from, to, "127.0.0.1")
}

// connectByName is like connectNodes, for a host name that leads to the other node.
func connectByName(t *testing.T, from, to *Certificate, host string) func() error {
	t.Helper()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	respond := func(context.Context, string, string, []byte) ([]byte, error) { return nil, nil }
	t.Cleanup(peers.Serve(listener, to.ForNodes(), nil, "1", respond, slog.New(slog.DiscardHandler)).Close)
	client := peers.NewClient("n2", from.ForNodes(), func(ctx context.Context, _ string) (net.Conn, error) {
		return new(net.Dialer).DialContext(ctx, "tcp", listener.Addr().String())
	})
	t.Cleanup(client.Close)
	return func() error {
		_, err := client.Call(t.Context(), host+":1", "1", "kind", nil)
		return err
	}
}

func TestNodesConnectWhileCAChanges(t *testing.T) {
	const host = "127.0.0.1"
	old := issueFiles(t)("n1", host)
	next := issueFiles(t)("n1", host)
	bundle := old.ca + next.ca
	node := func(history ...keyFiles) *Certificate { return loadFiles(t, host, history...) }
	for name, tc := range map[string]struct {
		a, b    *Certificate
		connect bool
	}{
		"one switched":                   {node(old, next), node(old), true},
		"one switched, reloaded again":   {node(old, next, next), node(old), true},
		"both switched":                  {node(old, next), node(old, next), true},
		"one restarted":                  {node(old, next), node(next), true},
		"one switched long ago":          {node(old, next), endOverlap(node(old, next)), true},
		"one switched back":              {node(old, next, old), node(old, next), true},
		"one switched with a bundle":     {node(old, next.withCA(bundle)), node(old), true},
		"bundle, first step":             {node(old, old.withCA(bundle)), node(old), true},
		"bundle, second step":            {node(next.withCA(bundle)), node(old, old.withCA(bundle)), true},
		"bundle, third step":             {node(old, next.withCA(bundle), next), node(old, next.withCA(bundle)), true},
		"one never switched":             {endOverlap(node(old, next)), node(old), false},
		"old CA removed from the bundle": {node(old, next.withCA(bundle), next), node(old.withCA(bundle)), false},
	} {
		for _, err := range []error{connectNodes(t, tc.a, tc.b)(), connectNodes(t, tc.b, tc.a)()} {
			if (err == nil) != tc.connect {
				t.Errorf("%s: Call: %v, want a response: %t", name, err, tc.connect)
			}
		}
	}
}

func TestNodeWithAnotherHostNameIsRefused(t *testing.T) {
	const host = "n1.test"
	old := issueFiles(t)("n1", host)
	next := issueFiles(t)("n1", host)
	for name, history := range map[string][]keyFiles{"same CA": {old}, "while the CA changes": {old, next}} {
		err := connectByName(t, loadFiles(t, host, old), loadFiles(t, host, history...), "n2.test")()
		if err == nil || !strings.Contains(err.Error(), "not n2.test") {
			t.Errorf("%s: Call: %v, want an error about the host name", name, err)
		}
	}
}

func TestRemovedCALosesOpenConnections(t *testing.T) {
	const host = "127.0.0.1"
	old := issueFiles(t)("n1", host)
	next := issueFiles(t)("n1", host)
	bundle := old.ca + next.ca
	server := loadFiles(t, host, next.withCA(bundle))
	client := loadFiles(t, host, old.withCA(bundle))

	api := httptest.NewUnstartedServer(server.CloseUntrusted(http.NotFoundHandler()))
	api.TLS = server.ForCallers()
	api.EnableHTTP2 = true
	api.Config.ErrorLog = slog.NewLogLogger(slog.DiscardHandler, slog.LevelDebug)
	api.StartTLS()
	defer api.Close()
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM([]byte(bundle))
	present := func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return client.Current(), nil }
	transport := &http.Transport{ForceAttemptHTTP2: true, TLSClientConfig: &tls.Config{RootCAs: roots, GetClientCertificate: present}}
	defer transport.CloseIdleConnections()
	calls := map[string]func() error{
		"node": connectNodes(t, client, server),
		"API client": func() error {
			resp, err := (&http.Client{Transport: transport}).Get(api.URL)
			if err != nil {
				return err
			}
			return resp.Body.Close()
		},
	}
	for name, call := range calls {
		if err := call(); err != nil {
			t.Fatalf("%s with the bundle: %v", name, err)
		}
	}
	next.write(t, &server.cfg)
	if err := server.Reload(); err != nil {
		t.Fatal(err)
	}
	for name, call := range calls {
		last := call()
		if after := call(); last != nil || after == nil {
			t.Errorf("%s without its CA: got %v and then %v, want one more response and then an error", name, last, after)
		}
	}
}

func TestReloadKeepsUsableCertificate(t *testing.T) {
	const host = "10.0.0.1"
	issue := issueFiles(t)
	old := issue("n1", host)
	renewed := issue("n2", host)
	misnamed := issue("n3", "10.0.0.9")
	foreign := issueFiles(t)("n1", host)
	for name, tc := range map[string]struct {
		advertise string
		from, to  keyFiles
		adopted   bool
	}{
		"certificate before its CA":    {host, old, foreign.withCA(old.ca), false},
		"CA before its certificate":    {host, old, old.withCA(foreign.ca), false},
		"another host":                 {host, old, misnamed, false},
		"empty CA":                     {host, old, renewed.withCA(""), false},
		"renewal":                      {host, old, renewed, true},
		"new CA":                       {host, old, foreign, true},
		"no cluster, public issuer":    {"", old, foreign.withCA(old.ca), true},
		"no cluster, new client CA":    {"", old, old.withCA(foreign.ca), true},
		"lone node with public issuer": {host, old.withCA(foreign.ca), renewed.withCA(foreign.ca), true},
	} {
		c := loadFiles(t, tc.advertise, tc.from)
		before := c.loaded.Load()
		tc.to.write(t, &c.cfg)
		err := c.Reload()
		if adopted := c.loaded.Load() != before; adopted != tc.adopted || (err == nil) != tc.adopted {
			t.Errorf("%s: Reload: %v, adopted: %t; want adopted: %t", name, err, adopted, tc.adopted)
		}
	}
}
