package network

import (
	"crypto/tls"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"godwit/transfer/errcode"
)

func TestServerWithOnlyRSAKeyExchange(t *testing.T) {
	server := httptest.NewUnstartedServer(http.NotFoundHandler())
	server.Config.ErrorLog = log.New(io.Discard, "", 0)
	server.TLS = &tls.Config{MaxVersion: tls.VersionTLS12, CipherSuites: []uint16{tls.TLS_RSA_WITH_AES_128_GCM_SHA256}}
	server.StartTLS()
	defer server.Close()
	_, err := new(tls.Dialer).DialContext(t.Context(), "tcp", server.Listener.Addr().String())
	if e := TLSError(err, "the server"); e == nil || e.Code != errcode.TLSHandshake || !strings.Contains(e.Message, "key exchange") {
		t.Errorf("got %v for %v", e, err)
	}
}

func TestServerWithOnlyX25519NeedsOneHello(t *testing.T) {
	server := httptest.NewUnstartedServer(http.NotFoundHandler())
	server.TLS = &tls.Config{CurvePreferences: []tls.CurveID{tls.X25519}}
	server.StartTLS()
	defer server.Close()
	resp, err := server.Client().Get(server.URL)
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()
	if resp.TLS.HelloRetryRequest {
		t.Error("the server asked for a second hello")
	}
}
