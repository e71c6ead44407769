package web

import (
	"bytes"
	"crypto/ed25519"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"io"
	"log"
	"math/big"
	"net"
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	"godwit/transfer/errcode"
)

// negativeSerial returns a self-signed certificate for this machine whose serial number is negative. Package x509
// creates none, so the number is changed afterwards and the certificate is signed again.
func negativeSerial(t *testing.T) tls.Certificate {
	t.Helper()
	public, private, err := ed25519.GenerateKey(rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	template := &x509.Certificate{
		SerialNumber: big.NewInt(0x11223344),
		NotAfter:     time.Now().Add(time.Hour),
		IPAddresses:  []net.IP{net.IPv4(127, 0, 0, 1)},
	}
	der, err := x509.CreateCertificate(rand.Reader, template, template, public, private)
	if err != nil {
		t.Fatal(err)
	}
	parsed, err := x509.ParseCertificate(der) // it shares the bytes of der
	if err != nil {
		t.Fatal(err)
	}
	der[bytes.Index(der, template.SerialNumber.Bytes())] |= 0x80
	copy(der[len(der)-ed25519.SignatureSize:], ed25519.Sign(private, parsed.RawTBSCertificate))
	return tls.Certificate{Certificate: [][]byte{der}, PrivateKey: private}
}

func TestCertificateWithANegativeSerialNumberIsVerified(t *testing.T) {
	certificate := negativeSerial(t)
	server := httptest.NewUnstartedServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
	server.Config.ErrorLog = log.New(io.Discard, "", 0)
	server.TLS = &tls.Config{Certificates: []tls.Certificate{certificate}}
	server.StartTLS()
	t.Cleanup(server.Close)
	trusted := string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: certificate.Certificate[0]}))
	for authorities, want := range map[string]errcode.Code{trusted: "", "": errcode.TLSVerify} {
		req := first(server.URL + "/f")
		req.Network.Authorities = authorities
		if _, _, err := fetch(t, newClient(t, nil), req); code(err) != want {
			t.Errorf("error %v, want the code %q", err, want)
		}
	}
}
