package sftp_test

import (
	"crypto/ed25519"
	"encoding/pem"
	"fmt"
	"math/rand/v2"
	"net"
	"os"
	"os/exec"
	"os/user"
	"path/filepath"
	"sync"
	"sync/atomic"
	"testing"

	"golang.org/x/crypto/ssh"

	"godwit/storage/backend"
	"godwit/storage/backend/webtest"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
)

// openSSH is an OpenSSH server that gives the current user access to the whole machine, with key
// authentication.
type openSSH struct {
	*inetd
	user    string
	network place.Network
}

func newOpenSSH(t *testing.T) *openSSH {
	program, err := exec.LookPath("/usr/sbin/sshd")
	if err != nil {
		webtest.Missing(t, err)
	}
	if err := os.MkdirAll("/run/sshd", 0o755); err != nil && os.Geteuid() == 0 {
		t.Fatal(err)
	}
	us, err := user.Current()
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	host := newKey(t, dir, "host")
	own := newKey(t, dir, "own")
	write(t, filepath.Join(dir, "allowed"), ssh.MarshalAuthorizedKey(own.public))
	config := fmt.Sprintf("HostKey %s\nAuthorizedKeysFile %s\nPidFile none\nStrictModes no\nSubsystem sftp internal-sftp\n",
		filepath.Join(dir, "host"), filepath.Join(dir, "allowed"))
	write(t, filepath.Join(dir, "config"), []byte(config))
	return &openSSH{
		// Each process serves one connection, and then ends.
		inetd: serveEach(t, program, "-i", "-e", "-f", filepath.Join(dir, "config")),
		user:  us.Username, network: place.Network{Key: own.text, HostKey: ssh.FingerprintSHA256(host.public)},
	}
}

func TestOpenSSH(t *testing.T) {
	s := newOpenSSH(t)
	dir := t.TempDir()
	sent := make([]byte, 5<<20+3)
	write(t, filepath.Join(dir, "big file"), sent)
	c := newClient(t, "")
	req := backend.Request{
		URL: "sftp://" + s.addr + dir + "/big%20file", Headers: login(s.user, ""), Length: content.UnknownSize, Size: content.UnknownSize,
		Network: s.network,
	}
	for range 2 {
		if got := readAll(t, c, req); len(got) != len(sent) {
			t.Errorf("%d bytes", len(got))
		}
	}
	req.Offset = 1 << 20
	req.Length = 2 << 20
	if got := readAll(t, c, req); len(got) != 2<<20 {
		t.Errorf("%d bytes of a part", len(got))
	}
}

// TestUploadToOpenSSH breaks the connection halfway through the upload.
func TestUploadToOpenSSH(t *testing.T) {
	s := newOpenSSH(t)
	path := filepath.Join(t.TempDir(), "new", "file")
	sent := make([]byte, 20<<20+3)
	_, _ = rand.NewChaCha8([32]byte{}).Read(sent)
	up := newSending(newClient(t, ""), "sftp://"+s.addr+path, sent)
	up.Headers = login(s.user, "")
	up.Network = s.network
	var streams atomic.Int32
	up.Connected = func(n int) { streams.Store(max(streams.Load(), int32(n))) }
	var cut sync.Once
	up.Finishing = func() bool {
		if up.read.Load() > int64(len(sent)/2) {
			cut.Do(s.cut)
		}
		return false
	}
	if f := up.once(t); f == nil || f.Err.Code != errcode.Reset {
		t.Fatalf("%+v", f)
	}
	up.must(t, path, sent)
	if n := up.read.Load() - int64(len(sent)); n > 10<<20 {
		t.Errorf("%d bytes were sent twice", n)
	}
	if streams.Load() != 2 {
		t.Errorf("%d streams were used at a time", streams.Load())
	}
	again := newSending(up.client, up.URL, sent[:10])
	again.Headers = up.Headers
	again.Network = up.Network
	if f := again.once(t); f == nil || f.Err.Code != errcode.DestExists {
		t.Errorf("it exists: %+v", f)
	}
	again.Replace = true
	again.must(t, path, sent[:10])
}

// key is a key pair; text is the private key.
type key struct {
	public ssh.PublicKey
	text   string
}

func newKey(t *testing.T, dir, name string) key {
	t.Helper()
	public, private, err := ed25519.GenerateKey(nil)
	if err != nil {
		t.Fatal(err)
	}
	shown, err := ssh.NewPublicKey(public)
	if err != nil {
		t.Fatal(err)
	}
	block, err := ssh.MarshalPrivateKey(private, "")
	if err != nil {
		t.Fatal(err)
	}
	text := pem.EncodeToMemory(block)
	write(t, filepath.Join(dir, name), text)
	return key{shown, string(text)}
}

// inetd runs a program for each connection.
type inetd struct {
	addr string
	mu   sync.Mutex // guards what follows
	open []*net.TCPConn
}

// cut breaks all connections.
func (s *inetd) cut() {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, c := range s.open { // which the program has, too
		_ = c.CloseRead()
		_ = c.CloseWrite()
		_ = c.Close()
	}
	s.open = nil
}

func serveEach(t *testing.T, program string, args ...string) *inetd {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	s := &inetd{addr: l.Addr().String()}
	t.Cleanup(func() {
		_ = l.Close()
		s.cut()
	})
	go func() {
		for {
			c, err := l.Accept()
			if err != nil {
				return
			}
			f, err := c.(*net.TCPConn).File()
			if err != nil {
				return
			}
			s.mu.Lock()
			s.open = append(s.open, c.(*net.TCPConn))
			s.mu.Unlock()
			cmd := exec.CommandContext(t.Context(), program, args...)
			cmd.Stdin = f
			cmd.Stdout = f
			if err := cmd.Start(); err == nil {
				go func() { _ = cmd.Wait() }()
			}
			_ = f.Close()
		}
	}()
	return s
}
