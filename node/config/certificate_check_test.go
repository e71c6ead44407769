package config

import (
	"crypto/ed25519"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"strings"
	"testing"
	"time"
)

func TestWarningFollowsLifetime(t *testing.T) {
	const day = 24 * time.Hour
	type period struct{ lifetime, left time.Duration }
	public, key, err := ed25519.GenerateKey(nil)
	if err != nil {
		t.Fatal(err)
	}
	sign := func(p period, issuer *x509.Certificate) *x509.Certificate {
		end := time.Now().Add(p.left)
		template := &x509.Certificate{NotBefore: end.Add(-p.lifetime), NotAfter: end, IsCA: issuer == nil, BasicConstraintsValid: true}
		if issuer == nil {
			template.Subject = pkix.Name{CommonName: "ca"}
			issuer = template
		}
		der, err := x509.CreateCertificate(rand.Reader, template, issuer, public, key)
		if err != nil {
			t.Fatal(err)
		}
		signed, err := x509.ParseCertificate(der)
		if err != nil {
			t.Fatal(err)
		}
		return signed
	}
	young := period{3650 * day, 3000 * day}
	for name, tc := range map[string]struct {
		own, ca period
		want    string
	}{
		"a fresh one for a day":             {period{day, day}, young, ""},
		"a fresh one for a week":            {period{7 * day, 7 * day}, young, ""},
		"the usual time of a renewal":       {period{90 * day, 29 * day}, young, ""},
		"the last hours of one for a day":   {period{day, 2 * time.Hour}, young, "tls-cert"},
		"two months of ten years":           {period{3650 * day, 60 * day}, young, ""},
		"a fresh one from a CA that is old": {period{day, day}, period{3650 * day, 20 * day}, "tls-ca"},
	} {
		ca := sign(tc.ca, nil)
		leaf := sign(tc.own, ca)
		pair := &tls.Certificate{Certificate: [][]byte{leaf.Raw}, Leaf: leaf}
		loaded := &credentials{cfg: new(Config), pair: pair, authorities: x509.NewCertPool()}
		loaded.authorities.AddCert(ca)
		loaded.chain = loaded.findChain()
		c := new(Certificate)
		c.loaded.Store(loaded)
		if err := c.Warning(); (err == nil) != (tc.want == "") || (err != nil && !strings.Contains(err.Error(), tc.want)) {
			t.Errorf("%s: Warning() = %v, want an error that names %q", name, err, tc.want)
		}
	}
}
