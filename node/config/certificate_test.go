package config

import (
	"context"
	"crypto/tls"
	"errors"
	"log/slog"
	"net"
	"testing"

	"godwit/node/internal/peers"
	"godwit/node/secret"
)

// peerConfigOf returns the TLS configuration with which a node with these files talks to other
// nodes.
func peerConfigOf(t *testing.T, made secret.Bundle, cert, key string) func() *tls.Config {
	t.Helper()
	c, err := LoadCertificate(Config{TLSCert: made.Path(cert), TLSKey: made.Path(key), TLSCA: made.Path(secret.AuthorityCert)})
	if err != nil {
		t.Fatal(err)
	}
	return c.ForNodes()
}

// TestNodesKnowEachOtherByCertificate calls a node as other nodes would.
func TestNodesKnowEachOtherByCertificate(t *testing.T) {
	ours := t.TempDir() + "/ours"
	theirs := t.TempDir() + "/theirs"
	configs := map[string]func() *tls.Config{}
	for _, dir := range []string{ours, theirs} {
		if _, err := secret.InitAuthority(dir); err != nil {
			t.Fatal(err)
		}
		node, err := secret.IssueNode(dir, "n1", []string{"10.0.0.1"}) // and this machine
		if err != nil {
			t.Fatal(err)
		}
		caller, err := secret.IssueClient(dir, "me")
		if err != nil {
			t.Fatal(err)
		}
		configs[dir] = peerConfigOf(t, node, secret.NodeCert, secret.NodeKey)
		configs[dir+" caller"] = peerConfigOf(t, caller, secret.ClientCert, secret.ClientKey)
	}
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	server := peers.Serve(listener, configs[ours], nil, "1", func(context.Context, string, string, []byte) ([]byte, error) { return nil, nil }, slog.New(slog.DiscardHandler))
	defer server.Close()

	with := func(change func(*tls.Config)) func() *tls.Config {
		config := configs[ours]()
		change(config)
		return config.Clone
	}
	for name, tc := range map[string]struct {
		config   func() *tls.Config
		answered bool
	}{
		"a node":                    {configs[ours], true},
		"plaintext":                 {nil, false},
		"a caller's certificate":    {configs[ours+" caller"], false},
		"another authority":         {configs[theirs], false},
		"a foreign certificate":     {with(func(c *tls.Config) { c.GetClientCertificate = configs[theirs]().GetClientCertificate }), false},
		"a node of their authority": {with(func(c *tls.Config) { c.RootCAs = configs[theirs]().RootCAs }), false},
		"an older version": {with(func(c *tls.Config) {
			c.MinVersion = tls.VersionTLS12
			c.MaxVersion = tls.VersionTLS12
		}), false},
		"no certificate": {with(func(c *tls.Config) {
			c.GetClientCertificate = func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return new(tls.Certificate), nil }
		}), false},
	} {
		client := peers.NewClient("n2", tc.config, nil)
		_, err := client.Call(t.Context(), listener.Addr().String(), "1", "kind", nil)
		client.Close()
		if (err == nil) != tc.answered || (err != nil && !errors.Is(err, peers.ErrNotCarriedOut)) {
			t.Errorf("%s: Call: %v, want a response: %t, and otherwise ErrNotCarriedOut", name, err, tc.answered)
		}
	}
}
