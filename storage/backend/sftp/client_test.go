package sftp_test

import (
	"bytes"
	"crypto/ed25519"
	"encoding/base64"
	"encoding/pem"
	"errors"
	"io"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"golang.org/x/crypto/ssh"

	"godwit/internal/network"
	"godwit/storage/backend"
	"godwit/storage/backend/sftp"
	"godwit/storage/backend/sftp/sftptest"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
)

// site is a server with one file, and a client that knows its key.
type site struct {
	*sftptest.Server
	content []byte
	path    string
	client  *sftp.Client
}

func newSite(t *testing.T) *site {
	dir := t.TempDir()
	s := &site{Server: sftptest.New(t, dir, nil), content: make([]byte, 3<<20+17), path: filepath.Join(dir, "a b%.bin")}
	_, _ = rand.NewChaCha8([32]byte{}).Read(s.content)
	write(t, s.path, s.content)
	s.client = newClient(t, write(t, filepath.Join(t.TempDir(), "known_hosts"), []byte(s.KnownHost())))
	return s
}

func newClient(t *testing.T, knownHosts string) *sftp.Client {
	c := sftp.New(sftp.Config{
		Endpoint: network.Config{Policy: network.ForegroundPolicy()}, KnownHosts: []string{knownHosts},
	})
	t.Cleanup(c.Close)
	return c
}

func write(t *testing.T, path string, content []byte) string {
	t.Helper()
	if err := os.WriteFile(path, content, 0o600); err != nil {
		t.Fatal(err)
	}
	hourAgo := time.Now().Add(-time.Hour)
	if err := os.Chtimes(path, hourAgo, hourAgo); err != nil {
		t.Fatal(err)
	}
	return path
}

func login(name, password string) []place.Header {
	return []place.Header{{Name: "Authorization", Value: "Basic " + base64.StdEncoding.EncodeToString([]byte(name+":"+password))}}
}

// all asks for the whole file.
func (s *site) all() backend.Request {
	return backend.Request{
		URL: "sftp://" + s.Addr + "/~/a%20b%25.bin", Headers: login(sftptest.User, sftptest.Password),
		Length: content.UnknownSize, Size: content.UnknownSize,
	}
}

// readAll reads a file, and fails the test on an error.
func readAll(t *testing.T, c *sftp.Client, req backend.Request) []byte {
	t.Helper()
	r, err := c.Open(t.Context(), req)
	if err != nil {
		t.Fatal(err)
	}
	defer r.Body.Close()
	got, err := io.ReadAll(r.Body)
	if err != nil {
		t.Fatal(err)
	}
	return got
}

// codeOf returns the code of err, and fails the test if there is no error.
func codeOf(t *testing.T, err error) errcode.Code {
	t.Helper()
	e, ok := errors.AsType[*errcode.Error](err)
	if !ok {
		t.Fatalf("the error is %v", err)
	}
	return e.Code
}

func TestOpenReadsRanges(t *testing.T) {
	s := newSite(t)
	first, err := s.client.Open(t.Context(), s.all())
	if err != nil {
		t.Fatal(err)
	}
	got, err := io.ReadAll(first.Body)
	if err != nil || !bytes.Equal(got, s.content) {
		t.Fatalf("%d bytes, %v", len(got), err)
	}
	if err := first.Body.Close(); err != nil {
		t.Error(err)
	}
	if !first.Ranges || !first.Validator.Strong() || first.Size != int64(len(s.content)) {
		t.Errorf("the answer is %+v", first)
	}
	part := s.all()
	part.Offset = 1<<20 + 5
	part.Length = 1 << 20
	part.Size = first.Size
	part.Validator = first.Validator
	second, err := s.client.Open(t.Context(), part)
	if err != nil {
		t.Fatal(err)
	}
	defer second.Body.Close()
	got, err = io.ReadAll(second.Body)
	if err != nil || !bytes.Equal(got, s.content[part.Offset:part.Offset+part.Length]) {
		t.Fatalf("%d bytes of a part, %v", len(got), err)
	}
	if n := s.Accepted.Load(); n != 1 {
		t.Errorf("%d connections", n)
	}
}

// The test needs virtual time, because a session is reused only if its outstanding responses arrive within a second.
func TestOpenGivesUpRest(t *testing.T) {
	withDistant(t, false, func(d *distant) {
		write(d.t, filepath.Join(d.dir, "a"), make([]byte, 3<<20))
		for range 3 {
			r, err := d.client.Open(d.t.Context(), d.at("a").Request())
			if err != nil {
				d.t.Fatal(err)
			}
			if _, err := io.ReadFull(r.Body, make([]byte, 100)); err != nil {
				d.t.Error(err)
			}
			if err := r.Body.Close(); err != nil {
				d.t.Error(err)
			}
		}
		if n := d.Accepted.Load(); n != 1 {
			d.t.Errorf("%d connections", n)
		}
	})
}

func TestOpenNoticesChange(t *testing.T) {
	s := newSite(t)
	r, err := s.client.Open(t.Context(), s.all())
	if err != nil {
		t.Fatal(err)
	}
	defer r.Body.Close()
	write(t, s.path, append(s.content, 'x'))
	if _, err := io.ReadAll(r.Body); codeOf(t, err) != errcode.SourceChanged {
		t.Errorf("a file that grows while it is read: %v", err)
	}
	again := s.all()
	again.Size = r.Size
	again.Validator = r.Validator
	if _, err := s.client.Open(t.Context(), again); codeOf(t, err) != errcode.SourceChanged {
		t.Errorf("another size: %v", err)
	}
}

func TestOpenAfterConnectionBroke(t *testing.T) {
	s := newSite(t)
	s.CutAfter.Store(1 << 20)
	r, err := s.client.Open(t.Context(), s.all())
	if err != nil {
		t.Fatal(err)
	}
	if _, err := io.ReadAll(r.Body); codeOf(t, err) != errcode.Reset {
		t.Errorf("a connection that breaks: %v", err)
	}
	_ = r.Body.Close()
	s.CutAfter.Store(0)
	for range 2 { // the second time one is kept that has ended
		if r, err = s.client.Open(t.Context(), s.all()); err != nil {
			t.Fatal(err)
		}
		_ = r.Body.Close()
		s.Cut()
	}
}

func TestOpenRefuses(t *testing.T) {
	s := newSite(t)
	for name, tt := range map[string]struct {
		change func(*backend.Request)
		want   errcode.Code
	}{
		"no file":        {func(r *backend.Request) { r.URL = "sftp://" + s.Addr + "/~/none" }, errcode.SourceMissing},
		"folder":         {func(r *backend.Request) { r.URL = "sftp://" + s.Addr + "/tmp" }, errcode.Status},
		"wrong password": {func(r *backend.Request) { r.Headers = login(sftptest.User, "guess") }, errcode.Login},
		"nobody":         {func(r *backend.Request) { r.Headers = nil }, errcode.Login},
		"other origin":   {func(r *backend.Request) { r.Home = "https://example.com/a" }, errcode.Login},
		"wrong pin":      {func(r *backend.Request) { r.Network.HostKey = "SHA256:abc" }, errcode.HostKey},
		"no key":         {func(r *backend.Request) { r.Network.Key = "no key" }, errcode.Network},
	} {
		t.Run(name, func(t *testing.T) {
			req := s.all()
			tt.change(&req)
			if _, err := s.client.Open(t.Context(), req); codeOf(t, err) != tt.want {
				t.Errorf("got %v, want %s", err, tt.want)
			}
		})
	}
}

func TestHostKeys(t *testing.T) {
	s := newSite(t)
	file := filepath.Join(t.TempDir(), "known_hosts")
	c := newClient(t, file)
	open := func(pin string) error {
		req := s.all()
		req.Network.HostKey = pin
		r, err := c.Open(t.Context(), req)
		if err == nil {
			_ = r.Body.Close()
		}
		return err
	}
	err := open("")
	if codeOf(t, err) != errcode.HostKey || !strings.Contains(err.Error(), strings.TrimSpace(s.KnownHost())) || !strings.Contains(err.Error(), file) {
		t.Errorf("the message does not say which line to add: %v", err)
	}
	if err := open("SHA256:abc, " + ssh.FingerprintSHA256(s.HostKey)); err != nil {
		t.Errorf("a pinned key: %v", err)
	}
	other := sftptest.New(t, t.TempDir(), nil)
	write(t, file, []byte(strings.ReplaceAll(other.KnownHost(), other.Addr[len("127.0.0.1:"):], s.Addr[len("127.0.0.1:"):])))
	if err := open(""); codeOf(t, err) != errcode.HostKey || !strings.Contains(err.Error(), "line 1") {
		t.Errorf("another key than the known one: %v", err)
	}
	write(t, file, []byte(s.KnownHost()))
	if err := open(""); err != nil {
		t.Errorf("the line was added: %v", err)
	}
}

func TestLogins(t *testing.T) {
	s := newSite(t)
	s.AskForPassword.Store(true)
	asked := s.all()
	asked.Network.SSHConfig = preferInteractive
	r, err := s.client.Open(t.Context(), asked)
	if err != nil {
		t.Fatalf("a password that is asked for: %v", err)
	}
	_ = r.Body.Close()

	_, private, err := ed25519.GenerateKey(nil)
	if err != nil {
		t.Fatal(err)
	}
	signer, err := ssh.NewSignerFromKey(private)
	if err != nil {
		t.Fatal(err)
	}
	block, err := ssh.MarshalPrivateKey(private, "")
	if err != nil {
		t.Fatal(err)
	}
	keyed := sftptest.New(t, filepath.Dir(s.path), signer.PublicKey())
	req := s.all()
	req.URL = "sftp://" + keyed.Addr + "/~/a%20b%25.bin"
	req.Headers = login("joe", "")
	req.Network = place.Network{Key: string(pem.EncodeToMemory(block)), HostKey: ssh.FingerprintSHA256(keyed.HostKey)}
	if r, err = s.client.Open(t.Context(), req); err != nil {
		t.Fatalf("a key: %v", err)
	}
	_ = r.Body.Close()
}

func TestServicePolicyHolds(t *testing.T) {
	s := newSite(t)
	c := sftp.New(sftp.Config{})
	defer c.Close()
	if _, err := c.Open(t.Context(), s.all()); codeOf(t, err) != errcode.Egress {
		t.Errorf("a loopback address: %v", err)
	}
	if n := s.Accepted.Load(); n != 0 {
		t.Errorf("%d connections", n)
	}
}
