package config

import (
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"sync/atomic"
	"time"

	"godwit/internal/textfile"
	"godwit/node/secret"
)

// caOverlap is how long a node keeps trusting the previous CA after its certificate switches to a new one.
const caOverlap = 15 * time.Minute

// Certificate holds a node's certificate and CAs, which can be reloaded while the node is running.
//
// During a CA rotation, nodes receive the new files at different times. For caOverlap, a node therefore also trusts the
// previous CA on connections between nodes, and presents its previous certificate to nodes that have not switched. A
// client announces its certificate's CA in an extra ALPN protocol. A server's CA is evident from its certificate.
type Certificate struct {
	cfg    Config
	loaded atomic.Pointer[credentials]
}

// credentials is an immutable snapshot of the tls-cert, tls-key and tls-ca files.
type credentials struct {
	cfg  *Config
	pair *tls.Certificate
	// authorities has the certificates of tls-ca, or is nil.
	authorities *x509.CertPool
	// chain is the certificate chain, starting with the leaf; see findChain.
	chain   []*x509.Certificate
	overlap overlap
}

// overlap holds the previous certificate and a pool of the current and previous CAs, for use during a CA rotation.
type overlap struct {
	pair        *tls.Certificate
	authorities *x509.CertPool
	end         time.Time
}

// LoadCertificate loads the certificate of a configuration. It returns nil if the configuration has none.
func LoadCertificate(cfg Config) (*Certificate, error) {
	if cfg.TLSCert == "" {
		return nil, nil
	}
	c := &Certificate{cfg: cfg}
	return c, c.Reload()
}

// Current returns the certificate in use.
func (c *Certificate) Current() *tls.Certificate { return c.loaded.Load().pair }

// Reload reads the certificate and the CAs again. After an error, both are unchanged. It refuses to replace a
// certificate that other nodes accept with one that they would reject.
func (c *Certificate) Reload() error {
	if err := secret.Check(c.cfg.TLSKey, secret.OtherBits); err != nil {
		return &Error{Key: "tls-key", Message: "cannot load private key", Err: err}
	}
	pair, err := loadKeyPair(c.cfg.TLSCert, c.cfg.TLSKey)
	if err != nil {
		return &Error{Key: "tls-cert", Message: "cannot load certificate", Err: err}
	}
	next := &credentials{cfg: &c.cfg, pair: &pair}
	if next.authorities, err = loadAuthorities(c.cfg.TLSCA); err != nil {
		return err
	}
	next.chain = next.findChain()
	switch last := c.loaded.Load(); {
	case last == nil || last.checkUsable() != nil:
	case next.checkUsable() != nil:
		return next.checkUsable()
	case next.servesNodes() && !rootOf(next.chain).Equal(rootOf(last.chain)):
		next.overlap = overlap{last.pair, next.authorities.Clone(), time.Now().Add(min(caOverlap, time.Until(last.expiry())))}
		next.overlap.authorities.AddCert(rootOf(last.chain))
	case next.authorities.Equal(last.authorities): // a further change of tls-ca ends the overlap
		next.overlap = last.overlap
	}
	c.loaded.Store(next)
	return nil
}

func rootOf(chain []*x509.Certificate) *x509.Certificate { return chain[len(chain)-1] }

// ForCallers returns the TLS configuration of the API, which requires TLS 1.2 or newer. If clients need certificates,
// any certificate that a client presents must come from a CA in tls-ca. The handshake also succeeds without a
// certificate, because health probes have none; the API rejects calls that lack one. Otherwise clients are not asked
// for a certificate, so that browsers do not prompt for one.
func (c *Certificate) ForCallers() *tls.Config { return &tls.Config{GetConfigForClient: c.forCaller} }

func (c *Certificate) forCaller(*tls.ClientHelloInfo) (*tls.Config, error) {
	now := c.loaded.Load()
	out := &tls.Config{MinVersion: tls.VersionTLS12, Certificates: []tls.Certificate{*now.pair}, NextProtos: []string{"h2", "http/1.1"}}
	if c.cfg.RequiresClientCerts() {
		out.ClientCAs = now.authorities
		out.ClientAuth = tls.VerifyClientCertIfGiven
	}
	return out, nil
}

// CloseUntrusted closes an API connection after the current request if the client's CA was removed from tls-ca.
func (c *Certificate) CloseUntrusted(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		verified := r.TLS != nil && len(r.TLS.VerifiedChains) > 0
		if verified && checkRoot(r.TLS, c.loaded.Load().authorities) != nil {
			w.Header().Set("Connection", "close")
		}
		next.ServeHTTP(w, r)
	})
}

// checkRoot returns an error if the root CA of the peer's verified chain is not trusted by authorities.
func checkRoot(s *tls.ConnectionState, authorities *x509.CertPool) error {
	_, err := rootOf(s.VerifiedChains[0]).Verify(x509.VerifyOptions{Roots: authorities, KeyUsages: []x509.ExtKeyUsage{x509.ExtKeyUsageAny}})
	return err
}

// loadAuthorities returns nil if path is empty.
func loadAuthorities(path string) (*x509.CertPool, error) {
	if path == "" {
		return nil, nil
	}
	pem, err := textfile.ReadFile(path)
	if err != nil {
		return nil, &Error{Key: "tls-ca", Message: "cannot read file", Err: err}
	}
	pool := x509.NewCertPool()
	if !pool.AppendCertsFromPEM(textfile.PEM(pem)) {
		return nil, Errorf("tls-ca", "contains no PEM certificate")
	}
	return pool, nil
}

// ForNodes returns a function that creates the mutual TLS configuration for one connection between nodes, for either
// side. Without a CA it returns nil, and connections are not encrypted.
func (c *Certificate) ForNodes() func() *tls.Config {
	if c == nil || c.cfg.TLSCA == "" {
		return nil
	}
	return func() *tls.Config { return c.loaded.Load().forNode() }
}

func (c *credentials) forNode() *tls.Config {
	pair := c.pair
	authorities := c.authorities
	if time.Now().Before(c.overlap.end) {
		pair = c.overlap.pair // until the peer shows that it has switched
		authorities = c.overlap.authorities
	}
	ownCA := fmt.Sprintf("godwit-ca-%x", sha256.Sum256(rootOf(c.chain).Raw))
	return &tls.Config{
		RootCAs:    authorities,
		ClientCAs:  authorities,
		ClientAuth: tls.RequireAndVerifyClientCert,
		MinVersion: tls.VersionTLS13,
		NextProtos: []string{"h2", ownCA},
		GetCertificate: func(hello *tls.ClientHelloInfo) (*tls.Certificate, error) {
			if slices.Contains(hello.SupportedProtos, ownCA) {
				return c.pair, nil
			}
			return pair, nil
		},
		// On the client side, crypto/tls calls VerifyConnection before GetClientCertificate, so pair already matches
		// the server's CA by then.
		GetClientCertificate: func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return pair, nil },
		VerifyConnection: func(s tls.ConnectionState) error {
			if !isNode(s.PeerCertificates[0]) {
				return errors.New("expected a node certificate, got an API client certificate")
			}
			if rootOf(s.VerifiedChains[0]).Equal(rootOf(c.chain)) {
				pair = c.pair
			}
			return checkRoot(&s, authorities)
		},
	}
}

// isNode reports whether a certificate belongs to a node, not to an API client. Both come from the
// same CA, but a node's certificate is valid for both sides of a connection.
func isNode(c *x509.Certificate) bool {
	unrestricted := len(c.ExtKeyUsage)+len(c.UnknownExtKeyUsage) == 0
	forServers := slices.Contains(c.ExtKeyUsage, x509.ExtKeyUsageServerAuth) || slices.Contains(c.ExtKeyUsage, x509.ExtKeyUsageAny)
	return unrestricted || forServers
}

// loadKeyPair is like [tls.LoadX509KeyPair], but accepts files in any text encoding.
func loadKeyPair(certFile, keyFile string) (tls.Certificate, error) {
	certificate, err := textfile.ReadFile(certFile)
	if err != nil {
		return tls.Certificate{}, err
	}
	key, err := textfile.ReadFile(keyFile)
	if err != nil {
		return tls.Certificate{}, err
	}
	return tls.X509KeyPair(textfile.PEM(certificate), textfile.PEM(key))
}
