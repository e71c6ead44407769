//go:build integration || race

package systemtest

import (
	"crypto/ed25519"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"io"
	"net"
	"net/http"
	"testing"
	"time"

	"godwit/internal/speedtest"
)

// disturbances returns a case for each kind of place over HTTP, each kind of outage, and each direction. Below the long
// tier, the outages that all places handle alike take turns.
func disturbances(t *testing.T) map[string]absence {
	outages := []struct {
		name string
		absence
	}{
		{"broken connections", absence{}},
		{"status 502", absence{portal: respondWith(http.StatusBadGateway)}},
		{"status 511", absence{portal: respondWith(http.StatusNetworkAuthenticationRequired)}},
		{"a page", absence{portal: portalPage}},
		{"a redirect", absence{portal: portalRedirect}},
		{"plain HTTP", absence{intruder: respondWithoutTLS}},
		{"a foreign certificate", absence{intruder: showForeignCertificate}},
	}
	cases := map[string]absence{}
	add := func(name string, c absence) {
		c.lasts = 15 * time.Minute
		direction := map[bool]string{false: "from", true: "to"}[c.upload]
		cases[fmt.Sprint(name, " ", direction, " ", c.scheme)] = c
	}
	ways := []absence{
		{scheme: "http"},
		{scheme: "webdav"},
		{scheme: "s3"},
		{scheme: "az"},
		{scheme: "gs"},
		{scheme: "hf"},
		{scheme: "put", upload: true},
		{scheme: "webdav", upload: true},
		{scheme: "s3", upload: true},
		{scheme: "az", upload: true},
		{scheme: "gs", upload: true},
	}
	stride := speedtest.Cases(t, len(outages), len(outages), 1)
	for i, c := range ways {
		for j, outage := range outages {
			c.portal = outage.portal
			c.intruder = outage.intruder
			always := j == len(outages)-1 && (c.scheme == "s3" || c.scheme == "az" || c.scheme == "gs")
			isPortal := outage.name == "a page" || outage.name == "a redirect"
			always = always || (isPortal && (c.scheme == "hf" || c.scheme == "put" || c.scheme == "s3"))
			if always || (i+j)%stride == 0 {
				add(outage.name, c)
			}
		}
	}
	// The hub has no TLS, because all tests of a process have the same endpoint.
	delete(cases, "plain HTTP from hf")
	delete(cases, "a foreign certificate from hf")
	expired := refuseAsS3(http.StatusBadRequest, "ExpiredToken")
	add("expired keys", absence{scheme: "s3", portal: expired})
	add("expired keys", absence{scheme: "s3", portal: expired, upload: true})
	add("expired keys of a copy", absence{scheme: "s3", portal: expired, relay: true})
	add("a skewed clock", absence{scheme: "s3", portal: refuseAsS3(http.StatusForbidden, "RequestTimeTooSkewed")})
	return cases
}

func refuseAsS3(status int, code string) http.HandlerFunc {
	return func(w http.ResponseWriter, _ *http.Request) {
		w.WriteHeader(status)
		_, _ = fmt.Fprintf(w, "<Error><Code>%s</Code></Error>", code)
	}
}

// abruptListener closes connections without TLS's closing alert. After that alert, a client may wait while it holds a
// mutex, which stops the virtual clock.
type abruptListener struct{ net.Listener }

type abruptConn struct {
	net.Conn
	socket net.Conn
}

func (l abruptListener) Accept() (net.Conn, error) {
	c, err := l.Listener.Accept()
	if secure, ok := c.(*tls.Conn); ok {
		c = abruptConn{secure, secure.NetConn()}
	}
	return c, err
}

func (c abruptConn) Close() error { return c.socket.Close() }

func respondWithoutTLS(c net.Conn) {
	defer c.Close()
	_, _ = io.WriteString(c, "HTTP/1.1 302 Found\r\nLocation: /login\r\n\r\n")
	_, _ = io.Copy(io.Discard, c)
}

func showForeignCertificate(c net.Conn) {
	defer c.Close()
	config, _ := selfSigned()
	_ = tls.Server(c, config).Handshake()
}

// selfSigned returns the configuration of a new server at 127.0.0.1, and its certificate in PEM form.
func selfSigned() (*tls.Config, string) {
	public, key, _ := ed25519.GenerateKey(rand.Reader)
	template := &x509.Certificate{IPAddresses: []net.IP{net.IPv4(127, 0, 0, 1)}, NotAfter: time.Now().AddDate(1, 0, 0)}
	der, err := x509.CreateCertificate(rand.Reader, template, template, public, key)
	if err != nil {
		panic(err)
	}
	config := &tls.Config{Certificates: []tls.Certificate{{Certificate: [][]byte{der}, PrivateKey: key}}}
	return config, string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der}))
}
