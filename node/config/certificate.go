package config

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"os"
	"slices"
	"sync/atomic"

	"godwit/internal/textfile"
	"godwit/node/secret"
)

// Certificate is the API's certificate; it may be loaded anew while the node
// serves.
type Certificate struct {
	cfg     Config
	current atomic.Pointer[tls.Certificate]
	// authorities has the certificates of tls-ca, or is nil.
	authorities *x509.CertPool
	// chain begins with the current certificate; see chainOf.
	chain atomic.Pointer[[]*x509.Certificate]
}

// LoadCertificate loads the certificate of a configuration. It returns nil if the configuration has none.
func LoadCertificate(cfg Config) (*Certificate, error) {
	if cfg.TLSCert == "" {
		return nil, nil
	}
	c := &Certificate{cfg: cfg}
	if cfg.TLSCA != "" {
		var err error
		if c.authorities, err = c.authority(); err != nil {
			return nil, err
		}
	}
	return c, c.Reload()
}

// Current is the certificate that was read last.
func (c *Certificate) Current() *tls.Certificate { return c.current.Load() }

// Reload reads the files again; on an error the certificate stays.
func (c *Certificate) Reload() error {
	if err := secret.Check(c.cfg.TLSKey, secret.OtherBits); err != nil {
		return &Error{Key: "tls-key", Message: "cannot load private key", Err: err}
	}
	pair, err := loadKeyPair(c.cfg.TLSCert, c.cfg.TLSKey)
	if err != nil {
		return &Error{Key: "tls-cert", Message: "cannot load certificate", Err: err}
	}
	c.chain.Store(new(c.chainOf(&pair)))
	c.current.Store(&pair)
	return nil
}

// ForCallers returns the TLS configuration of the API, which requires TLS 1.2 or newer. If there is
// a CA for clients, any certificate that a client presents must come from that CA. The handshake
// also succeeds without a certificate, because health probes have none; the API rejects calls that
// lack one.
func (c *Certificate) ForCallers() *tls.Config {
	out := &tls.Config{
		MinVersion: tls.VersionTLS12,
		GetCertificate: func(*tls.ClientHelloInfo) (*tls.Certificate, error) {
			return c.Current(), nil
		},
	}
	if c.authorities != nil {
		out.ClientCAs = c.authorities
		out.ClientAuth = tls.VerifyClientCertIfGiven
	}
	return out
}

func (c *Certificate) authority() (*x509.CertPool, error) {
	pem, err := os.ReadFile(c.cfg.TLSCA)
	if err != nil {
		return nil, &Error{Key: "tls-ca", Message: "cannot read file", Err: err}
	}
	pool := x509.NewCertPool()
	if !pool.AppendCertsFromPEM(textfile.PEM(pem)) {
		return nil, Errorf("tls-ca", "contains no PEM certificate")
	}
	return pool, nil
}

// ForNodes returns the TLS configuration for both sides of a connection between nodes, each of
// which presents a certificate from the CA. Without a CA it returns nil, and connections are not
// encrypted.
func (c *Certificate) ForNodes() *tls.Config {
	if c == nil || c.cfg.TLSCA == "" {
		return nil
	}
	return &tls.Config{
		RootCAs:              c.authorities,
		ClientCAs:            c.authorities,
		ClientAuth:           tls.RequireAndVerifyClientCert,
		MinVersion:           tls.VersionTLS13,
		GetCertificate:       func(*tls.ClientHelloInfo) (*tls.Certificate, error) { return c.Current(), nil },
		GetClientCertificate: func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return c.Current(), nil },
		VerifyConnection: func(s tls.ConnectionState) error {
			if !isNode(s.PeerCertificates[0]) {
				return errors.New("expected a node certificate, got an API client certificate")
			}
			return nil
		},
	}
}

// isNode reports whether a certificate belongs to a node, not to an API client. Both come from the
// same CA, but a node's certificate is valid for both sides of a connection.
func isNode(c *x509.Certificate) bool {
	return len(c.ExtKeyUsage)+len(c.UnknownExtKeyUsage) == 0 ||
		slices.Contains(c.ExtKeyUsage, x509.ExtKeyUsageServerAuth) || slices.Contains(c.ExtKeyUsage, x509.ExtKeyUsageAny)
}

// loadKeyPair is like [tls.LoadX509KeyPair], for files in any encoding.
func loadKeyPair(certFile, keyFile string) (tls.Certificate, error) {
	certificate, err := os.ReadFile(certFile)
	if err != nil {
		return tls.Certificate{}, err
	}
	key, err := os.ReadFile(keyFile)
	if err != nil {
		return tls.Certificate{}, err
	}
	return tls.X509KeyPair(textfile.PEM(certificate), textfile.PEM(key))
}
