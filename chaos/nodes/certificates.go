package nodes

import (
	"context"
	"crypto/ed25519"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"errors"
	"net"
	"os"
	"path/filepath"
	"syscall"
	"time"
)

const (
	// longValidity is a certificate lifetime that exceeds any test run or clock skew.
	longValidity = 365 * 24 * time.Hour
	// backdating is how far certificates are backdated, so that a node with a slow clock accepts them.
	backdating = 2 * time.Hour
	// shortValidity gives a node just enough time to load a certificate before it expires.
	shortValidity = 2 * time.Second
)

// authority is the CA for a test cluster that uses TLS. All certificates share one key, so that a node never reads a
// mismatched certificate and key during a renewal.
type authority struct {
	folder string
	key    ed25519.PrivateKey
	root   *x509.Certificate
}

// newAuthority creates a CA and writes its certificate and key to folder.
func newAuthority(folder string) (*authority, error) {
	_, key, err := ed25519.GenerateKey(nil)
	if err != nil {
		return nil, err
	}
	template := &x509.Certificate{IsCA: true, BasicConstraintsValid: true}
	a := &authority{folder: folder, key: key, root: template}
	if a.root, err = a.sign("ca", template, longValidity); err != nil {
		return nil, err
	}
	der, err := x509.MarshalPKCS8PrivateKey(key)
	if err != nil {
		return nil, err
	}
	return a, a.write("key", "PRIVATE KEY", der)
}

func (a *authority) path(name string) string { return filepath.Join(a.folder, name+".pem") }

func (a *authority) write(name, kind string, der []byte) error {
	return os.WriteFile(a.path(name), pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: der}), 0o600)
}

// sign fills in and signs a certificate template, and writes the certificate under the given name.
func (a *authority) sign(name string, template *x509.Certificate, validity time.Duration) (*x509.Certificate, error) {
	template.Subject = pkix.Name{CommonName: name}
	template.NotBefore = time.Now().Add(-backdating)
	template.NotAfter = time.Now().Add(validity)
	der, err := x509.CreateCertificate(rand.Reader, template, a.root, a.key.Public(), a.key)
	if err != nil {
		return nil, err
	}
	signed, err := x509.ParseCertificate(der)
	return signed, errors.Join(err, a.write(name, "CERTIFICATE", der))
}

// issue signs and writes a node's certificate.
func (a *authority) issue(n *Node, validity time.Duration) error {
	_, err := a.sign(n.Name, &x509.Certificate{IPAddresses: []net.IP{net.ParseIP(n.ip())}}, validity)
	return err
}

// forHarness returns the harness's TLS client configuration. It accepts certificates that expire during the run, so
// that the harness can still monitor those nodes.
func (a *authority) forHarness() (*tls.Config, error) {
	own, err := a.sign("harness", new(x509.Certificate), longValidity)
	if err != nil {
		return nil, err
	}
	roots := x509.NewCertPool()
	roots.AddCert(a.root)
	began := time.Now()
	return &tls.Config{
		RootCAs:      roots,
		Certificates: []tls.Certificate{{Certificate: [][]byte{own.Raw}, PrivateKey: a.key}},
		Time:         func() time.Time { return began },
	}, nil
}

// ExpireCertificate gives a running node a short-lived certificate and waits until it expires. It requires
// [Options.TLS].
func (c *Cluster) ExpireCertificate(ctx context.Context, n *Node) error {
	ctx, cancel := context.WithTimeout(ctx, StartTimeout)
	defer cancel()
	for { // retry: a slow node may load the certificate too late and reject it
		if err := c.replaceCertificate(n, shortValidity); err != nil {
			return err
		}
		if err := Idle(ctx, shortValidity+Glance); err != nil {
			return err
		}
		if expired, err := c.hasExpired(ctx, n); expired || err != nil {
			return err
		}
	}
}

// RenewCertificate gives a running node a valid certificate.
func (c *Cluster) RenewCertificate(n *Node) error { return c.replaceCertificate(n, longValidity) }

// ShortenCertificate gives a running node a new certificate with a short lifetime.
func (c *Cluster) ShortenCertificate(n *Node, lifetime time.Duration) error {
	return c.replaceCertificate(n, lifetime-backdating)
}

func (c *Cluster) replaceCertificate(n *Node, validity time.Duration) error {
	if err := c.authority.issue(n, validity); err != nil {
		return err
	}
	return n.Process().Signal(syscall.SIGHUP)
}

// hasExpired reports whether a node presents an expired certificate.
func (c *Cluster) hasExpired(ctx context.Context, n *Node) (bool, error) {
	conn, err := c.opts.Driver.Dial(ctx, "tcp", n.API)
	if err != nil {
		return false, err
	}
	defer conn.Close()
	config := c.tls.Clone()
	config.ServerName = n.ip()
	secured := tls.Client(conn, config)
	if err := secured.HandshakeContext(ctx); err != nil {
		return false, err
	}
	return time.Now().After(secured.ConnectionState().PeerCertificates[0].NotAfter), nil
}
