package ftp_test

import (
	"crypto/tls"
	"net"
	"net/textproto"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"godwit/internal/network"
	"godwit/storage/backend"
	"godwit/storage/backend/ftp"
)

func TestNoLoginWithoutTrustedTLS(t *testing.T) {
	dir := t.TempDir()
	newCertificate(t, dir)
	pair, err := tls.LoadX509KeyPair(filepath.Join(dir, "tls.pem"), filepath.Join(dir, "tls.pem"))
	if err != nil {
		t.Fatal(err)
	}
	for reply, want := range map[string]string{"234 proceed": "certificate", "502 unknown": "does not support TLS"} {
		listener, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		var served sync.WaitGroup
		served.Go(func() {
			for c, err := listener.Accept(); err == nil; c, err = listener.Accept() {
				text := textproto.NewConn(c)
				_ = text.PrintfLine("220 ready")
				for line, err := text.ReadLine(); err == nil; line, err = text.ReadLine() {
					if strings.HasPrefix(line, "USER ") || strings.HasPrefix(line, "PASS ") {
						t.Errorf("after %s, the server got %s", reply, line)
						break
					}
					if strings.HasPrefix(line, "AUTH ") && text.PrintfLine("%s", reply) == nil && want == "certificate" {
						text = textproto.NewConn(tls.Server(c, &tls.Config{Certificates: []tls.Certificate{pair}}))
					}
				}
				_ = c.Close()
			}
		})
		client := ftp.New(network.Config{Policy: network.ForegroundPolicy()})
		_, err = client.Stat(t.Context(), backend.At("ftps://"+listener.Addr().String()+"/a"))
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("after %s: got %v, want an error with %q", reply, err, want)
		}
		client.Close()
		_ = listener.Close()
		served.Wait()
	}
}
