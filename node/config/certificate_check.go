package config

import (
	"crypto/tls"
	"crypto/x509"
	"net"
	"slices"
	"time"
)

// expiryNotice is how long before its expiry a certificate causes a warning.
const expiryNotice = 30 * 24 * time.Hour

// Expiry returns when the certificate expires, or its CA if that is earlier.
func (c *Certificate) Expiry() time.Time { return *c.expiry.Load() }

// Check returns an error if no other node can accept the certificate: it has expired, or does not name
// the advertised host.
func (c *Certificate) Check() error {
	if time.Now().After(c.Expiry()) {
		return c.expiryError("expired")
	}
	host, _, _ := net.SplitHostPort(c.cfg.AdvertisedAddr(c.cfg.RemoteAddr))
	if err := c.Current().Leaf.VerifyHostname(host); err != nil && c.servesNodes() {
		return Errorf("tls-cert", "other nodes reach this one at %s: create a certificate for that host, or correct advertise (%s)", host, err)
	}
	return nil
}

// Warning is like Check, but also returns an error if the certificate expires soon, or if other nodes
// with the clock and the CA of this node would refuse it.
func (c *Certificate) Warning() error {
	if err := c.Check(); err != nil {
		return err
	}
	if start := c.Current().Leaf.NotBefore; time.Now().Before(start) {
		return Errorf("tls-cert", "the certificate is not valid before %s: check the clock", start.UTC().Format(time.RFC3339))
	}
	if c.servesNodes() {
		for _, usage := range []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth} {
			if _, err := c.verify(c.Current(), usage); err != nil {
				return Errorf("tls-cert", "a node needs a certificate for serverAuth and clientAuth from a valid CA in tls-ca")
			}
		}
	}
	if time.Until(c.Expiry()) < expiryNotice {
		return c.expiryError("expires")
	}
	return nil
}

// servesNodes reports whether the certificate is meant for connections between nodes.
func (c *Certificate) servesNodes() bool { return c.authorities != nil && !c.cfg.Standalone() }

func (c *Certificate) expiryError(verb string) error {
	when := c.Expiry().UTC().Format(time.RFC3339)
	if c.Expiry().Before(c.Current().Leaf.NotAfter) {
		return Errorf("tls-ca", "the certificate of the CA %s at %s: renew it, and restart the node", verb, when)
	}
	return Errorf("tls-cert", "the certificate %s at %s: renew it", verb, when)
}

// expiryOf returns the end of a certificate's longest-lived chain to tls-ca, or its own end if it has no
// such chain.
func (c *Certificate) expiryOf(pair *tls.Certificate) time.Time {
	if c.authorities == nil {
		return pair.Leaf.NotAfter
	}
	chains, err := c.verify(pair, x509.ExtKeyUsageAny)
	if err != nil {
		return pair.Leaf.NotAfter
	}
	var ends []time.Time
	for _, chain := range chains {
		first := slices.MinFunc(chain, func(a, b *x509.Certificate) int { return a.NotAfter.Compare(b.NotAfter) })
		ends = append(ends, first.NotAfter)
	}
	return slices.MaxFunc(ends, time.Time.Compare)
}

// verify returns the valid chains from a certificate to tls-ca.
func (c *Certificate) verify(pair *tls.Certificate, usage x509.ExtKeyUsage) ([][]*x509.Certificate, error) {
	opts := x509.VerifyOptions{Roots: c.authorities, Intermediates: x509.NewCertPool(), KeyUsages: []x509.ExtKeyUsage{usage}}
	for _, der := range pair.Certificate[1:] {
		if intermediate, err := x509.ParseCertificate(der); err == nil {
			opts.Intermediates.AddCert(intermediate)
		}
	}
	return pair.Leaf.Verify(opts)
}
