package secret

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"errors"
	"fmt"
	"net/netip"
	"path/filepath"
	"time"

	"godwit/internal/textfile"
)

// Validity periods, in days, of the CA certificate and of the certificates that the CA signs. Some
// systems reject a signed certificate that is valid for more than 825 days.
const (
	authorityDays = 3650
	leafDays      = 730
)

// clockSkew is how far the clock of a node may be behind the clock of the CA.
const clockSkew = time.Hour

const day = 24 * time.Hour

// authority is a CA that signs certificates.
type authority struct {
	cert *x509.Certificate
	// certPEM is the content of the certificate file.
	certPEM []byte
	key     *ecdsa.PrivateKey
}

// newAuthority returns a new CA and its key in PEM form.
func newAuthority(now time.Time) (*authority, []byte, error) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return nil, nil, fmt.Errorf("generate CA key: %w", err)
	}
	template := &x509.Certificate{
		// The random suffix distinguishes the CAs of different folders.
		Subject:               pkix.Name{Organization: []string{"godwit"}, CommonName: "godwit CA " + rand.Text()[:8]},
		NotBefore:             now.Add(-clockSkew),
		NotAfter:              now.Add(authorityDays * day),
		KeyUsage:              x509.KeyUsageCertSign | x509.KeyUsageCRLSign,
		IsCA:                  true,
		BasicConstraintsValid: true,
		MaxPathLenZero:        true,
	}
	der, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	if err != nil {
		return nil, nil, fmt.Errorf("sign CA certificate: %w", err)
	}
	cert, err := x509.ParseCertificate(der)
	if err != nil {
		return nil, nil, fmt.Errorf("parse CA certificate: %w", err)
	}
	keyPEM, err := encodeKey(key)
	return &authority{cert: cert, certPEM: encodeCert(der), key: key}, keyPEM, err
}

// ErrAuthority is wrapped by errors about an unusable CA.
var ErrAuthority = errors.New("invalid CA")

// loadAuthority reads the CA of a folder.
func loadAuthority(dir string) (*authority, error) {
	a, err := readAuthority(dir)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrAuthority, err)
	}
	return a, nil
}

func readAuthority(dir string) (*authority, error) {
	certPath := filepath.Join(dir, AuthorityCert)
	keyPath := filepath.Join(dir, authorityKey)
	certPEM, err := textfile.ReadFile(certPath)
	if err != nil {
		return nil, err
	}
	keyPEM, err := readPrivate(keyPath)
	if err != nil {
		return nil, err
	}
	// X509KeyPair also checks that the key matches the certificate.
	pair, err := tls.X509KeyPair(certPEM, keyPEM)
	if err != nil {
		return nil, fmt.Errorf("read %s and %s: %w", certPath, keyPath, err)
	}
	key, ok := pair.PrivateKey.(*ecdsa.PrivateKey)
	switch {
	case !pair.Leaf.IsCA:
		return nil, fmt.Errorf("read %s: not a CA certificate", certPath)
	case !ok:
		return nil, fmt.Errorf("read %s: not an elliptic curve key", keyPath)
	}
	return &authority{cert: pair.Leaf, certPEM: certPEM, key: key}, nil
}

// subject holds a certificate's name and hosts. Hosts are DNS names or IP addresses; a certificate without hosts is for
// clients only.
type subject struct {
	name  string
	hosts []string
}

// sign returns a certificate and its key in PEM form, and its expiry.
func (a *authority) sign(subject subject, now time.Time) (certPEM, keyPEM []byte, until time.Time, err error) {
	until = a.cert.NotAfter
	if usual := now.Add(leafDays * day); usual.Before(until) {
		until = usual
	}
	if !until.After(now) {
		return nil, nil, until, fmt.Errorf("%w: certificate expired on %s", ErrAuthority, a.cert.NotAfter.Format(time.DateOnly))
	}
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return nil, nil, until, fmt.Errorf("generate key for %s: %w", subject.name, err)
	}
	template := &x509.Certificate{
		Subject:               pkix.Name{Organization: []string{"godwit"}, CommonName: subject.name},
		NotBefore:             now.Add(-clockSkew),
		NotAfter:              until,
		KeyUsage:              x509.KeyUsageDigitalSignature,
		BasicConstraintsValid: true,
		ExtKeyUsage:           []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth},
	}
	if len(subject.hosts) > 0 {
		// Nodes connect to each other, so a node certificate must be valid for both server and client authentication.
		template.ExtKeyUsage = append(template.ExtKeyUsage, x509.ExtKeyUsageServerAuth)
	}
	for _, host := range subject.hosts {
		if addr, err := netip.ParseAddr(host); err == nil {
			template.IPAddresses = append(template.IPAddresses, addr.AsSlice())
		} else {
			template.DNSNames = append(template.DNSNames, host)
		}
	}
	der, err := x509.CreateCertificate(rand.Reader, template, a.cert, key.Public(), a.key)
	if err != nil {
		return nil, nil, until, fmt.Errorf("sign certificate for %s: %w", subject.name, err)
	}
	keyPEM, err = encodeKey(key)
	return encodeCert(der), keyPEM, until, err
}

func encodeCert(der []byte) []byte {
	return pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der})
}

func encodeKey(key *ecdsa.PrivateKey) ([]byte, error) {
	der, err := x509.MarshalPKCS8PrivateKey(key)
	if err != nil {
		return nil, fmt.Errorf("encode key: %w", err)
	}
	return pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: der}), nil
}

// errReadable is wrapped by the error for a key that others can read.
var errReadable = errors.New("file is readable by other users")
