package config

import (
	"crypto/tls"
	"crypto/x509"
	"net"
	"slices"
	"time"
)

// overdueAt returns when a certificate begins to cause a warning: in the last tenth of its lifetime, but at most 30 days
// before its end. Programs that renew certificates do so earlier, most when a third is left.
func overdueAt(c *x509.Certificate) time.Time {
	return c.NotAfter.Add(-min(c.NotAfter.Sub(c.NotBefore)/10, 30*24*time.Hour))
}

func byExpiry(a, b *x509.Certificate) int  { return a.NotAfter.Compare(b.NotAfter) }
func byOverdue(a, b *x509.Certificate) int { return overdueAt(a).Compare(overdueAt(b)) }

// Overdue returns when the renewal of the certificate or its CA becomes overdue.
func (c *Certificate) Overdue() time.Time {
	return overdueAt(slices.MinFunc(*c.chain.Load(), byOverdue))
}

// Expiry returns when the certificate expires, or its CA if that is earlier.
func (c *Certificate) Expiry() time.Time { return slices.MinFunc(*c.chain.Load(), byExpiry).NotAfter }

// Check returns an error if no other node can accept the certificate: it has expired, or does not name
// the advertised host.
func (c *Certificate) Check() error {
	if time.Now().After(c.Expiry()) {
		return c.expiryError("expired", slices.MinFunc(*c.chain.Load(), byExpiry))
	}
	host, _, _ := net.SplitHostPort(c.cfg.AdvertisedAddr(c.cfg.RemoteAddr))
	if err := c.Current().Leaf.VerifyHostname(host); err != nil && c.servesNodes() {
		return Errorf("tls-cert", "certificate is not valid for advertised host %s: create one for that host, or fix advertise (%s)", host, err)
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
		return Errorf("tls-cert", "certificate is not valid before %s: check the system clock", start.UTC().Format(time.RFC3339))
	}
	if c.servesNodes() {
		for _, usage := range []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth} {
			if _, err := c.verify(c.Current(), usage); err != nil {
				return Errorf("tls-cert", "certificate must allow serverAuth and clientAuth and be signed by a valid CA in tls-ca")
			}
		}
	}
	if time.Now().After(c.Overdue()) {
		return c.expiryError("expires", slices.MinFunc(*c.chain.Load(), byOverdue))
	}
	return nil
}

// servesNodes reports whether the certificate is meant for connections between nodes.
func (c *Certificate) servesNodes() bool { return c.authorities != nil && !c.cfg.Standalone() }

func (c *Certificate) expiryError(verb string, of *x509.Certificate) error {
	when := of.NotAfter.UTC().Format(time.RFC3339)
	if !of.Equal(c.Current().Leaf) {
		return Errorf("tls-ca", "CA certificate %s at %s: renew it and restart the node", verb, when)
	}
	return Errorf("tls-cert", "certificate %s at %s: renew it", verb, when)
}

// chainOf returns a certificate's longest-lived chain to tls-ca, or the certificate alone if it has no
// such chain.
func (c *Certificate) chainOf(pair *tls.Certificate) []*x509.Certificate {
	if c.authorities == nil {
		return []*x509.Certificate{pair.Leaf}
	}
	chains, err := c.verify(pair, x509.ExtKeyUsageAny)
	if err != nil {
		return []*x509.Certificate{pair.Leaf}
	}
	return slices.MaxFunc(chains, func(a, b []*x509.Certificate) int {
		return byExpiry(slices.MinFunc(a, byExpiry), slices.MinFunc(b, byExpiry))
	})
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
