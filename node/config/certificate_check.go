package config

import (
	"crypto/x509"
	"net"
	"slices"
	"time"
)

// overdueAt returns when to start warning about a certificate's expiry: in the last tenth of its lifetime, but at most
// 30 days before it expires. Renewal tools act earlier, usually when a third of the lifetime is left.
func overdueAt(c *x509.Certificate) time.Time {
	return c.NotAfter.Add(-min(c.NotAfter.Sub(c.NotBefore)/10, 30*24*time.Hour))
}

func byExpiry(a, b *x509.Certificate) int  { return a.NotAfter.Compare(b.NotAfter) }
func byOverdue(a, b *x509.Certificate) int { return overdueAt(a).Compare(overdueAt(b)) }

// Overdue returns when the renewal of the certificate or its CA becomes overdue.
func (c *Certificate) Overdue() time.Time {
	return overdueAt(slices.MinFunc(c.loaded.Load().chain, byOverdue))
}

// Expiry returns when the certificate expires, or its CA if that is earlier.
func (c *Certificate) Expiry() time.Time { return c.loaded.Load().expiry() }

func (c *credentials) expiry() time.Time { return slices.MinFunc(c.chain, byExpiry).NotAfter }

// Check returns an error if no other node can accept the certificate: it has expired, or does not name
// the advertised host.
func (c *Certificate) Check() error { return c.loaded.Load().check() }

func (c *credentials) check() error {
	if time.Now().After(c.expiry()) {
		return c.expiryError("expired", slices.MinFunc(c.chain, byExpiry))
	}
	host, _, _ := net.SplitHostPort(c.cfg.AdvertisedAddr(c.cfg.RemoteAddr))
	if err := c.pair.Leaf.VerifyHostname(host); err != nil && c.servesNodes() {
		return Errorf("tls-cert", "certificate is not valid for advertised host %s: create one for that host, or fix advertise (%s)", host, err)
	}
	return nil
}

// Warning is like Check, but also returns an error if the certificate expires soon or fails verification against this
// node's own clock and CAs.
func (c *Certificate) Warning() error {
	now := c.loaded.Load()
	if err := now.checkUsable(); err != nil || !time.Now().After(c.Overdue()) {
		return err
	}
	return now.expiryError("expires", slices.MinFunc(now.chain, byOverdue))
}

// checkUsable returns an error if the certificate fails verification against this node's own clock and CAs.
func (c *credentials) checkUsable() error {
	if err := c.check(); err != nil {
		return err
	}
	if start := c.pair.Leaf.NotBefore; time.Now().Before(start) {
		return Errorf("tls-cert", "certificate is not valid before %s: check the system clock", start.UTC().Format(time.RFC3339))
	}
	if c.servesNodes() {
		for _, usage := range []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth} {
			if _, err := c.verify(usage); err != nil {
				return Errorf("tls-cert", "certificate must allow serverAuth and clientAuth and be signed by a valid CA in tls-ca")
			}
		}
	}
	return nil
}

// servesNodes reports whether the certificate is meant for connections between nodes.
func (c *credentials) servesNodes() bool { return c.authorities != nil && !c.cfg.Standalone() }

func (c *credentials) expiryError(verb string, of *x509.Certificate) error {
	when := of.NotAfter.UTC().Format(time.RFC3339)
	if !of.Equal(c.pair.Leaf) {
		return Errorf("tls-ca", "CA certificate %s at %s: renew it", verb, when)
	}
	return Errorf("tls-cert", "certificate %s at %s: renew it", verb, when)
}

// findChain returns the certificate's longest-lived chain to tls-ca, or the certificate alone if it has no
// such chain.
func (c *credentials) findChain() []*x509.Certificate {
	if c.authorities == nil {
		return []*x509.Certificate{c.pair.Leaf}
	}
	chains, err := c.verify(x509.ExtKeyUsageAny)
	if err != nil {
		return []*x509.Certificate{c.pair.Leaf}
	}
	return slices.MaxFunc(chains, func(a, b []*x509.Certificate) int {
		return byExpiry(slices.MinFunc(a, byExpiry), slices.MinFunc(b, byExpiry))
	})
}

// verify returns the valid chains from the certificate to tls-ca.
func (c *credentials) verify(usage x509.ExtKeyUsage) ([][]*x509.Certificate, error) {
	opts := x509.VerifyOptions{Roots: c.authorities, Intermediates: x509.NewCertPool(), KeyUsages: []x509.ExtKeyUsage{usage}}
	for _, der := range c.pair.Certificate[1:] {
		if intermediate, err := x509.ParseCertificate(der); err == nil {
			opts.Intermediates.AddCert(intermediate)
		}
	}
	return c.pair.Leaf.Verify(opts)
}
