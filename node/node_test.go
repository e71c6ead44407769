package node

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"fmt"
	"math/big"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"connectrpc.com/connect/v2"

	"godwit/internal/speedtest"
	"godwit/node/api/rpctest"
	"godwit/node/config"
	"godwit/node/nodetest"
	pb "godwit/protos/godwit/v1"
	"godwit/protos/godwit/v1/godwitv1connect"
	"godwit/storage/backend/webtest"
	"godwit/transfer/errcode"
)

func TestNodeDownloadsAFile(t *testing.T) {
	origin := webtest.New(t, webtest.Options{Seed: 1, Size: 3<<20 + 17})
	root := t.TempDir()
	n := startNode(t, config.Config{FileRoots: []string{root}, EgressAllow: []string{"127.0.0.0/8"}})
	client := nodetest.RPC(n)
	dest := filepath.Join(root, "f")
	_, err := client.CreateTransfer(t.Context(), &pb.CreateTransferRequest{Transfer: &pb.Transfer{
		Id: "t1", Source: &pb.Endpoint{Url: origin.URL("/f?token=CANARY")}, Destination: &pb.Endpoint{Url: "file://" + dest},
		Headers:   []*pb.Header{{Name: "Authorization", Value: "Bearer CANARY"}},
		Checksums: &pb.Checksums{Sha256: origin.SHA256()},
	}})
	if err != nil {
		t.Fatal(err)
	}
	got := nodetest.Await(t, client)
	if got.GetStatus() != pb.Transfer_COMPLETED || got.GetChecksums().GetSha256() != origin.SHA256() {
		t.Fatalf("the download ended as %v, want COMPLETED with the SHA-256 %s", got, origin.SHA256())
	}
	nodetest.CheckContent(t, dest, origin)
	checkRead(t, client, "t1", origin)
	checkMetrics(t, n)
	nodetest.NoCanary(t, n.cfg.DataDir)
}

func checkRead(t *testing.T, client godwitv1connect.TransferServiceClient, id string, origin *webtest.Origin) {
	t.Helper()
	const offset = 1 << 20
	stream, err := client.ReadTransfer(t.Context(), &pb.ReadTransferRequest{Id: id, Offset: offset})
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = stream.Close() }()
	var n int64
	for response, err := range rpctest.Messages(stream) {
		if err != nil {
			t.Fatal(err)
		}
		n += int64(len(response.GetData()))
	}
	if n != origin.Content().Size-offset {
		t.Fatalf("read %d bytes", n)
	}
}

func checkMetrics(t *testing.T, n *Node) {
	t.Helper()
	text := nodetest.Get(t, http.DefaultClient, "http://"+n.Addr()+"/metrics", http.StatusOK)
	for _, want := range []string{
		`godwit_transfers{direction="DOWNLOAD",state="COMPLETED"} 1`, `godwit_transfers{direction="DOWNLOAD",state="RUNNING"} 0`, `godwit_transfer_bytes_total{direction="DOWNLOAD"} `,
		`godwit_state_writes_total{op=`, `godwit_cluster_members{state="ALIVE"} 1`, `godwit_fenced_writes_total 0`,
		`godwit_transfers_ended_total{direction="DOWNLOAD",state="COMPLETED"} 1`, `godwit_transfer_seconds_count{direction="DOWNLOAD"} 1`,
		`godwit_api_seconds_count{method="CreateTransfer"} 1`, `godwit_slots 32`, `godwit_disk_size_bytes{folder="` + n.cfg.DataDir + `"} `, `godwit_disk_free_bytes{folder="` + n.cfg.DataDir + `"} `, `godwit_memory_in_use_bytes 0`,
		`godwit_state_write_seconds_count{op="create"} `, `godwit_queue_seconds_count{priority="DEFAULT"} 1`, `godwit_takeover_seconds_count `, `godwit_build_info{`,
	} {
		if !strings.Contains(text, want) {
			t.Errorf("metrics lack %s:\n%s", want, text)
		}
	}
	if line := regexp.MustCompile(`.*(CANARY|t1).*`).FindString(text); line != "" {
		t.Errorf("metrics name a URL or a transfer: %s", line)
	}
}

func TestNodeRefusesWhatItNeverRuns(t *testing.T) {
	nodetest.InVirtualTime(t, func(t *testing.T) {
		root := t.TempDir()
		n := startNode(t, config.Config{FileRoots: []string{root}, EgressAllow: []string{"10.0.0.0/8"}})
		inside := "file://" + filepath.Join(root, "f")
		for name, tt := range map[string]struct {
			source, mirror, destination string
			code                        errcode.Code
		}{
			"loopback":        {"http://127.0.0.1/", "", inside, errcode.Egress},
			"loopback v6":     {"http://[::1]/", "", inside, errcode.Egress},
			"metadata":        {"http://169.254.169.254/", "", inside, errcode.Egress},
			"itself":          {"http://" + n.Addr() + "/", "", inside, errcode.Egress},
			"mirror":          {"http://10.0.0.1/", "http://192.168.0.1/", inside, errcode.Egress},
			"outside":         {"http://10.0.0.1/", "", "file:///etc/passwd", errcode.PathDenied},
			"root itself":     {"http://10.0.0.1/", "", "file://" + root, errcode.PathDenied},
			"beside the root": {"http://10.0.0.1/", "", "file://" + root + "x/f", errcode.PathDenied},
		} {
			m := &pb.Transfer{Source: &pb.Endpoint{Url: tt.source}, Destination: &pb.Endpoint{Url: tt.destination}}
			if tt.mirror != "" {
				m.Mirrors = []*pb.Endpoint{{Url: tt.mirror}}
			}
			_, err := nodetest.RPC(n).CreateTransfer(t.Context(), &pb.CreateTransferRequest{Transfer: m})
			if connect.CodeOf(err) != connect.CodePermissionDenied || !strings.Contains(err.Error(), string(tt.code)) {
				t.Errorf("%s: %v, want %s", name, err, tt.code)
			}
		}
	})
}

func TestNodeNeedsASafeStart(t *testing.T) {
	_, err := New(config.Config{APIAddr: "0.0.0.0:0", DataDir: t.TempDir()})
	nodetest.WantConfigError(t, err, "api-addr")
	file := filepath.Join(t.TempDir(), "file")
	if err := os.WriteFile(file, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	_, err = New(config.Config{APIAddr: "127.0.0.1:0", DataDir: file})
	nodetest.WantConfigError(t, err, "data-dir")
	_, err = New(config.Config{APIAddr: "127.0.0.1:0", DataDir: t.TempDir(), APITokenFile: file})
	nodetest.WantConfigError(t, err, "api-token-file")
}

func TestMalformedHTTPIsRefused(t *testing.T) {
	speedtest.Slow(t)
	t.Parallel()
	n := startNode(t, config.Config{})
	const head = "POST /godwit.v1.TransferService/ListTransfers HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\nContent-Type: application/json\r\n"
	for name, tt := range map[string]struct{ request, status string }{
		"length and chunked":  {head + "Content-Length: 2\r\nTransfer-Encoding: chunked\r\n\r\n0\r\n\r\n", "400"},
		"two lengths":         {head + "Content-Length: 2\r\nContent-Length: 3\r\n\r\n{}", "400"},
		"negative length":     {head + "Content-Length: -2\r\n\r\n", "400"},
		"chunk size overflow": {head + "Transfer-Encoding: chunked\r\n\r\nfffffffffffffffff\r\n", "400"},
		"2 MiB of headers":    {head + "X-A: " + strings.Repeat("a", 2<<20) + "\r\n\r\n", "431"},
		"no host":             {"GET /livez HTTP/1.1\r\n\r\n", "400"},
		"TRACE":               {"TRACE /livez HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n", "404"},
	} {
		line, closed := nodetest.Raw(t, n, tt.request)
		if (line != "" && !strings.Contains(line, " "+tt.status+" ")) || !closed {
			t.Errorf("%s: %q, closed %v", name, line, closed)
		}
	}
	nodetest.Get(t, http.DefaultClient, "http://"+n.Addr()+"/livez", http.StatusOK)
}

func TestHTTP2WithoutTLS(t *testing.T) {
	n := startNode(t, config.Config{})
	tr := &http.Transport{Protocols: new(http.Protocols)}
	tr.Protocols.SetUnencryptedHTTP2(true)
	defer tr.CloseIdleConnections()
	resp, err := (&http.Client{Transport: tr}).Get("http://" + n.Addr() + "/readyz")
	if err != nil {
		t.Fatal(err)
	}
	_ = resp.Body.Close()
	if resp.StatusCode != http.StatusOK || resp.ProtoMajor != 2 {
		t.Fatalf("GET /readyz = %s over %s, want 200 over HTTP/2", resp.Status, resp.Proto)
	}
}

// writeCertificate creates a self-signed certificate for 127.0.0.1 that also serves as client
// certificate and CA.
func writeCertificate(t *testing.T, dir string) (cert, key string) {
	t.Helper()
	private, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	template := &x509.Certificate{
		SerialNumber: big.NewInt(time.Now().UnixNano()), Subject: pkix.Name{CommonName: "test"},
		NotBefore: time.Now().Add(-time.Hour), NotAfter: time.Now().Add(time.Hour), IsCA: true, BasicConstraintsValid: true,
		KeyUsage:    x509.KeyUsageDigitalSignature | x509.KeyUsageCertSign,
		ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth},
		IPAddresses: []net.IP{net.IPv4(127, 0, 0, 1)},
	}
	der, err := x509.CreateCertificate(rand.Reader, template, template, private.Public(), private)
	if err != nil {
		t.Fatal(err)
	}
	pkcs8, err := x509.MarshalPKCS8PrivateKey(private)
	if err != nil {
		t.Fatal(err)
	}
	cert = filepath.Join(dir, "cert.pem")
	key = filepath.Join(dir, "key.pem")
	for path, block := range map[string]*pem.Block{cert: {Type: "CERTIFICATE", Bytes: der}, key: {Type: "PRIVATE KEY", Bytes: pkcs8}} {
		if err := os.WriteFile(path, pem.EncodeToMemory(block), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	return cert, key
}

// tlsClient trusts a certificate file, and presents it when asked to.
func tlsClient(t *testing.T, cert, key string, present bool, maxVersion uint16) *http.Client {
	t.Helper()
	content, err := os.ReadFile(cert)
	if err != nil {
		t.Fatal(err)
	}
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(content)
	cfg := &tls.Config{RootCAs: roots, MaxVersion: maxVersion, MinVersion: tls.VersionTLS10}
	if present {
		pair, err := tls.LoadX509KeyPair(cert, key)
		if err != nil {
			t.Fatal(err)
		}
		cfg.Certificates = []tls.Certificate{pair}
	}
	tr := &http.Transport{TLSClientConfig: cfg, ForceAttemptHTTP2: true}
	t.Cleanup(tr.CloseIdleConnections)
	return &http.Client{Transport: tr}
}

func TestOptionalClientCertificates(t *testing.T) {
	dir := t.TempDir()
	cert, key := writeCertificate(t, dir)
	tokens := filepath.Join(dir, "tokens")
	if err := os.WriteFile(tokens, []byte("the-first-token-1234\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	n := startNode(t, config.Config{APIAddr: "127.0.0.1:0", TLSCert: cert, TLSKey: key, TLSCA: cert, APITokenFile: tokens, ClientCerts: "optional"})
	for _, withCertificate := range []bool{false, true} {
		for token, want := range map[string]int{"the-first-token-1234": http.StatusOK, "another-token-123456": http.StatusUnauthorized, "": http.StatusUnauthorized} {
			req, _ := http.NewRequestWithContext(t.Context(), http.MethodGet, "https://"+n.Addr()+"/openapi.yaml", nil)
			req.Header.Set("Authorization", "Bearer "+token)
			resp, err := tlsClient(t, cert, key, withCertificate, 0).Do(req)
			if err != nil {
				t.Fatal(err)
			}
			_ = resp.Body.Close()
			if resp.StatusCode != want {
				t.Errorf("token %q, certificate %t: status %d, want %d", token, withCertificate, resp.StatusCode, want)
			}
		}
	}
	if got := n.cert.ForNodes()().ClientAuth; got != tls.RequireAndVerifyClientCert {
		t.Errorf("ClientAuth for nodes = %v, want a required certificate", got)
	}
}

func TestTLSAndTokens(t *testing.T) {
	dir := t.TempDir()
	cert, key := writeCertificate(t, dir)
	tokens := filepath.Join(dir, "tokens")
	if err := os.WriteFile(tokens, []byte("the-first-token-1234\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	n := startNode(t, config.Config{APIAddr: "127.0.0.1:0", TLSCert: cert, TLSKey: key, TLSCA: cert, APITokenFile: tokens})
	url := "https://" + n.Addr() + "/openapi.yaml"
	call := func(client *http.Client, token string) (int, error) {
		req, _ := http.NewRequestWithContext(t.Context(), http.MethodGet, url, nil)
		req.Header.Set("Authorization", "Bearer "+token)
		resp, err := client.Do(req)
		if err != nil {
			return 0, err
		}
		return resp.StatusCode, resp.Body.Close()
	}
	good := tlsClient(t, cert, key, true, 0)
	if status, err := call(good, "the-first-token-1234"); status != http.StatusOK || err != nil {
		t.Fatalf("a call with the right token = %d, %v; want 200, nil", status, err)
	}
	if status, err := call(good, "another-token-123456"); status != http.StatusUnauthorized || err != nil {
		t.Fatalf("a call with a wrong token = %d, %v; want 401, nil", status, err)
	}
	bare := tlsClient(t, cert, key, false, 0)
	if status, err := call(bare, "the-first-token-1234"); status != http.StatusUnauthorized || err != nil {
		t.Errorf("a client without certificate: %d %v", status, err)
	}
	for _, path := range []string{"/livez", "/readyz"} {
		resp, err := bare.Get("https://" + n.Addr() + path)
		if err != nil || resp.StatusCode != http.StatusOK {
			t.Errorf("%s without certificate: %v %v", path, resp, err)
			continue
		}
		_ = resp.Body.Close()
	}
	strangers, strangersKey := writeCertificate(t, t.TempDir())
	stranger := tlsClient(t, cert, key, false, 0)
	pair, err := tls.LoadX509KeyPair(strangers, strangersKey)
	if err != nil {
		t.Fatal(err)
	}
	shown := func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return &pair, nil }
	stranger.Transport.(*http.Transport).TLSClientConfig.GetClientCertificate = shown
	if status, err := call(stranger, "the-first-token-1234"); err == nil {
		t.Errorf("a certificate of another authority: %d", status)
	}
	if _, err := call(tlsClient(t, cert, key, true, tls.VersionTLS11), "the-first-token-1234"); err == nil {
		t.Error("TLS 1.1 was spoken")
	}
	if err := os.WriteFile(tokens, []byte("the-second-token-123\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	if err := n.Reload(); err != nil {
		t.Fatal(err)
	}
	if status, _ := call(good, "the-first-token-1234"); status != http.StatusUnauthorized {
		t.Errorf("the old token: %d", status)
	}
	if status, _ := call(good, "the-second-token-123"); status != http.StatusOK {
		t.Errorf("the new token: %d", status)
	}
	if err := os.Chmod(tokens, 0o644); err != nil {
		t.Fatal(err)
	}
	nodetest.WantConfigError(t, n.Reload(), "api-token-file")
}

func TestStopLeavesNothingOwned(t *testing.T) {
	speedtest.Slow(t)
	nodetest.InVirtualTime(t, func(t *testing.T) {
		origin := nodetest.StartOrigin(t, webtest.Options{Seed: 2, Size: 16 << 20, Behavior: webtest.Behavior{Rate: 1 << 20}})
		root := t.TempDir()
		data := t.TempDir()
		cfg := config.Config{
			DataDir: data, FileRoots: []string{root}, EgressAllow: []string{"127.0.0.0/8"}, APIAddr: "127.0.0.1:0", RemoteAddr: "127.0.0.1:0", GossipAddr: "127.0.0.1:0",
			Name: "n1", Logger: nodetest.Logger(t), Host: nodetest.HostOf(t),
		}
		n, stop := nodetest.Run(t.Context(), t, New, cfg)
		defer stop()
		_, err := nodetest.RPC(n).CreateTransfer(t.Context(), &pb.CreateTransferRequest{Transfer: &pb.Transfer{
			Id: "t1", Source: &pb.Endpoint{Url: origin.URL("/f")}, Destination: &pb.Endpoint{Url: "file://" + filepath.Join(root, "f")},
		}})
		if err != nil {
			t.Fatal(err)
		}
		if err := origin.WaitServed(t.Context(), 1<<20); err != nil {
			t.Fatal(err)
		}
		stop()
		if _, err := nodetest.HostOf(t).Dial(t.Context(), n.Addr()); err == nil {
			t.Error("the API still listens")
		}
		origin.Set(func(b *webtest.Behavior) { b.Rate = 0 })
		again := startNode(t, config.Config{DataDir: data, FileRoots: cfg.FileRoots, EgressAllow: cfg.EgressAllow})
		if got := nodetest.Await(t, nodetest.RPC(again)); got.GetStatus() != pb.Transfer_COMPLETED {
			t.Fatalf("after the restart the transfer ended as %v, want COMPLETED", got)
		}
		nodetest.CheckContent(t, filepath.Join(root, "f"), origin)
	})
}

func TestNodeSaysWhyItIsNotReady(t *testing.T) {
	r := newReadiness()
	for _, step := range []struct {
		do   func()
		want error
	}{{func() {}, errStarting}, {r.ready, nil}, {r.ready, nil}, {r.stopping, errStopping}, {r.ready, errStopping}} {
		step.do()
		if got := r.check(); fmt.Sprint(got) != fmt.Sprint(step.want) {
			t.Errorf("%v, want %v", got, step.want)
		}
	}
}
