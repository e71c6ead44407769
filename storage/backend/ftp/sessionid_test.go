package ftp

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"net"
	"net/http/httptest"
	"testing"
)

// TestResumeByID checks the details of crypto/tls that resumption by ID relies on. TestServers
// checks that ProFTPD accepts the session.
func TestResumeByID(t *testing.T) {
	server := httptest.NewUnstartedServer(nil)
	server.TLS = &tls.Config{MaxVersion: tls.VersionTLS12, SessionTicketsDisabled: true}
	server.StartTLS()
	defer server.Close()
	wire, err := net.Dial("tcp", server.Listener.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	defer wire.Close()
	record := &handshakeRecord{Conn: wire}
	base := &tls.Config{ServerName: "example.com", RootCAs: x509.NewCertPool()}
	base.RootCAs.AddCert(server.Certificate())
	first := base.Clone()
	first.KeyLogWriter = &record.keyLog
	control := tls.Client(record, first)
	if err := control.HandshakeContext(t.Context()); err != nil {
		t.Fatal(err)
	}
	if id, extended := parseServerHello(record.received); len(id) != 0 || !extended {
		t.Errorf("the session has the ID %x, extended = %v", id, extended)
	}
	if record.resumeByID(base, control.ConnectionState()) != nil {
		t.Error("a session without an ID is resumed")
	}

	id := bytes.Repeat([]byte{7}, sessionIDSize)
	record.received = serverHello(id)
	resume := record.resumeByID(base, control.ConnectionState())
	if resume == nil {
		t.Fatal("the session cannot be restored")
	}
	sent := &firstWrite{Conn: wire}
	_ = tls.Client(sent, resume()).HandshakeContext(t.Context())
	const random = 11 // after the headers of record and message, and the version
	if got := sent.bytes[random+32+1:][:sessionIDSize]; !bytes.Equal(got, id) || bytes.Equal(sent.bytes[random:][:32], id) {
		t.Errorf("the ClientHello is %x", sent.bytes)
	}
}

func serverHello(id []byte) []byte {
	hello := append(append(make([]byte, 2+32), byte(len(id))), id...)
	hello = append(hello, 0, 0, 0)
	return append([]byte{recordHandshake, 3, 3, 0, byte(len(hello) + 4), typeServerHello, 0, 0, byte(len(hello))}, hello...)
}

// firstWrite is a connection that records the first write and then fails.
type firstWrite struct {
	net.Conn
	bytes []byte
}

func (w *firstWrite) Write(p []byte) (int, error) {
	w.bytes = append(w.bytes, p...)
	return 0, net.ErrClosed
}

func FuzzServerHello(f *testing.F) {
	f.Add(serverHello(make([]byte, sessionIDSize)))
	f.Fuzz(func(t *testing.T, received []byte) {
		if id, _ := parseServerHello(received); !bytes.Contains(received, id) {
			t.Errorf("the ID %x is not in %x", id, received)
		}
	})
}
