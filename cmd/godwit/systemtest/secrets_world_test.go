//go:build integration || race

package systemtest

import (
	"bytes"
	"crypto/ed25519"
	"crypto/rand"
	"crypto/x509"
	"encoding/base64"
	"encoding/pem"
	"fmt"
	"io"
	"math/big"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/rogpeppe/go-internal/txtar"
	"golang.org/x/crypto/ssh"

	"godwit/storage/backend/ftp/ftptest"
	"godwit/storage/backend/s3/s3test"
	"godwit/storage/backend/sftp/sftptest"
)

// secretWorld has the servers and the environment of TestSecretsStaySecret.
type secretWorld struct {
	variables map[string]string
	// keys are files with generated secrets.
	keys []txtar.File
	// forms are the texts that must not be found.
	forms []string
	// requests holds everything that the web server has received. traces and events hold the bodies
	// of trace and event requests.
	requests, traces, events lockedBuffer
	// commands has the commands that were run.
	commands sync.Map
}

func newSecretWorld(t *testing.T) *secretWorld {
	w := &secretWorld{}
	w.forms = append(formsOf(secretMarker), formsOf(sftptest.Password)...)
	w.forms = append(w.forms, formsOf(sftptest.User+":"+sftptest.Password)...)
	web := httptest.NewServer(w)
	down := httptest.NewServer(nil)
	home := t.TempDir()
	t.Cleanup(web.Close)
	down.Close()
	netrc := filepath.Join(home, "netrc")
	for path, content := range map[string]string{
		filepath.Join(home, "f"): "content", netrc: "machine 127.0.0.1 login bob password " + plant("netrc"),
	} {
		if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	sftpServer := sftptest.New(t, home, w.makeKeys(t))
	w.variables = map[string]string{
		"WEB": web.Listener.Addr().String(), "DOWN": down.Listener.Addr().String(), "FTP": ftptest.New(t, home).Addr,
		"SFTP": sftpServer.Addr, "HOST_KEY": ssh.FingerprintSHA256(sftpServer.HostKey), "PASSWORD": sftptest.Password,
	}
	for name, value := range map[string]string{
		"HOME": home, "NETRC": netrc, "SSH_AUTH_SOCK": "", "AWS_PROFILE": "", "AWS_EC2_METADATA_DISABLED": "true",
		"AWS_ENDPOINT_URL": s3test.NewFake(t).Endpoint, "AWS_ENDPOINT_URL_S3": "", "AWS_CA_BUNDLE": "",
		"AWS_ACCESS_KEY_ID": plant("accesskey"), "AWS_SECRET_ACCESS_KEY": plant("secretkey"), "AWS_SESSION_TOKEN": plant("session"),
		"all_proxy":                   "socks5://joe:" + plant("allproxy") + "@" + down.Listener.Addr().String(),
		"OTEL_EXPORTER_OTLP_ENDPOINT": web.URL, "OTEL_EXPORTER_OTLP_HEADERS": "api-key=" + plant("otlp"),
	} {
		t.Setenv(name, value)
	}
	return w
}

// makeKeys creates a webhook secret and a private key for TLS and SSH. It returns the public key.
func (w *secretWorld) makeKeys(t *testing.T) ssh.PublicKey {
	check := func(err error) {
		if err != nil {
			t.Fatal(err)
		}
	}
	// Plant the secret in the seed, which both the TLS and the SSH form of the key contain.
	private := ed25519.NewKeyFromSeed(fmt.Appendf(nil, "%-32s", plant("privatekey")))
	template := &x509.Certificate{SerialNumber: big.NewInt(1)}
	certificate, err := x509.CreateCertificate(rand.Reader, template, template, private.Public(), private)
	check(err)
	tlsKey, err := x509.MarshalPKCS8PrivateKey(private)
	check(err)
	sshKey, err := ssh.MarshalPrivateKey(private, "")
	check(err)
	public, err := ssh.NewPublicKey(private.Public())
	check(err)
	w.keys = []txtar.File{
		{Name: "client.pem", Data: pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: certificate})},
		{Name: "client.key", Data: pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: tlsKey})},
		{Name: "ssh.key", Data: pem.EncodeToMemory(sshKey)},
		{Name: "whsec", Data: []byte("whsec_" + base64.StdEncoding.EncodeToString([]byte(plant("webhooksecret"))))},
	}
	w.forms = append(w.forms, formsOf("PRIVATE KEY-----")...)
	return public
}

// ServeHTTP acts as origin, upload server, proxy, webhook receiver, resolver and trace collector.
func (w *secretWorld) ServeHTTP(out http.ResponseWriter, r *http.Request) {
	head, _ := httputil.DumpRequest(r, false)
	body, _ := io.ReadAll(r.Body)
	_, _ = w.requests.Write(append(head, body...))
	if r.Header.Get("Webhook-Id") != "" {
		_, _ = w.events.Write(body)
	}
	out.Header().Set("Set-Cookie", "session="+plant("setbyserver"))
	first, _, _ := strings.Cut(strings.TrimPrefix(r.URL.Path, "/"), "/")
	switch first {
	case "v1":
		_, _ = w.traces.Write(body)
	case "ok":
		out.Header().Set("ETag", `"1"`)
		http.ServeContent(out, r, "", time.Unix(1e9, 0), strings.NewReader("content"))
	case "private":
		if r.Header.Get("Authorization") == "" {
			out.WriteHeader(http.StatusUnauthorized)
		}
	case "slow":
		<-r.Context().Done()
	case "moved":
		http.Redirect(out, r, strings.Replace(r.URL.Path, "moved", "ok", 1)+"/moved?sig="+plant("location"), http.StatusFound)
	case "resolve":
		fmt.Fprintf(out, `{"url": "http://%s/ok/r?sig=%s", "headers": [{"name": "X-Api-Key", "value": %q}]}`, r.Host, plant("resolved"), plant("resolvedheader"))
	case "list":
		fmt.Fprintf(out, "http://%[1]s/ok/one?sig=%[2]s\n  header=X-Token: %[3]s\nhttp://%[1]s/denied/two?sig=%[2]s\nhttp://bob:%[4]s@%[1]s/ok/three\n",
			r.Host, plant("warmitem"), plant("warmitemheader"), plant("warmitemuser"))
	default: // error pages often repeat the request
		http.Error(out, fmt.Sprintf("Cannot %s %s with key %s", r.Method, r.RequestURI, r.Header.Get("X-Api-Key")), http.StatusForbidden)
	}
}

// search fails the test if a text has a secret.
func (w *secretWorld) search(t *testing.T, where, text string) {
	t.Helper()
	if i := findSecret(text, w.forms); i >= 0 {
		t.Errorf("%s\n\tshows a secret: %q", where, text[max(0, i-120):min(len(text), i+60)])
	}
}

// lockedBuffer is a buffer that is safe for concurrent use.
type lockedBuffer struct {
	mu     sync.Mutex
	buffer bytes.Buffer
}

func (b *lockedBuffer) Write(p []byte) (int, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.buffer.Write(p)
}

func (b *lockedBuffer) String() string {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.buffer.String()
}
