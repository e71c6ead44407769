package sftptest

import (
	"crypto/ed25519"
	"encoding/pem"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"os/user"
	"path/filepath"
	"sync"

	"golang.org/x/crypto/ssh"
)

const (
	sshd       = "/usr/sbin/sshd"
	sshdConfig = `HostKey "%[1]s/host"
AuthorizedKeysFile "%[1]s/allowed"
AuthenticationMethods publickey
PidFile none
StrictModes no
Subsystem sftp internal-sftp
`
)

// ErrNoOpenSSH indicates that the OpenSSH server is not installed.
var ErrNoOpenSSH = errors.New(sshd + " is not installed")

// OpenSSH is an OpenSSH server listening on the loopback interface. It gives the current user access to the whole
// machine. Each connection is served by its own process, which exits when the connection closes.
type OpenSSH struct {
	// Addr is host:port, and HostKey is the fingerprint of the server's key.
	Addr, HostKey string
	// User is the login name, and Key is the private key to log in with.
	User, Key string

	listener net.Listener
	mu       sync.Mutex // guards open
	open     []*net.TCPConn
}

// StartOpenSSH starts a server that keeps its keys and settings in dir. The caller closes the server.
func StartOpenSSH(dir string) (*OpenSSH, error) {
	if _, err := exec.LookPath(sshd); err != nil {
		return nil, ErrNoOpenSSH
	}
	if err := os.MkdirAll("/run/sshd", 0o755); err != nil && os.Geteuid() == 0 {
		return nil, err
	}
	us, err := user.Current()
	if err != nil {
		return nil, err
	}
	host, _, err := WriteKey(filepath.Join(dir, "host"))
	if err != nil {
		return nil, err
	}
	allowed, key, err := WriteKey(filepath.Join(dir, "own"))
	if err != nil {
		return nil, err
	}
	if err := os.WriteFile(filepath.Join(dir, "allowed"), ssh.MarshalAuthorizedKey(allowed), 0o600); err != nil {
		return nil, err
	}
	config := filepath.Join(dir, "config")
	if err := os.WriteFile(config, fmt.Appendf(nil, sshdConfig, dir), 0o600); err != nil {
		return nil, err
	}
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return nil, err
	}
	s := &OpenSSH{Addr: l.Addr().String(), HostKey: ssh.FingerprintSHA256(host), User: us.Username, Key: key, listener: l}
	go s.accept(config)
	return s, nil
}

func (s *OpenSSH) accept(config string) {
	for {
		c, err := s.listener.Accept()
		if err != nil {
			return
		}
		s.mu.Lock()
		s.open = append(s.open, c.(*net.TCPConn))
		s.mu.Unlock()
		f, err := c.(*net.TCPConn).File()
		if err != nil {
			continue // it was cut
		}
		cmd := exec.Command(sshd, "-i", "-e", "-f", config)
		cmd.Stdin = f
		cmd.Stdout = f
		if err := cmd.Start(); err == nil {
			go func() { _ = cmd.Wait() }()
		}
		_ = f.Close()
	}
}

// Cut breaks all connections.
func (s *OpenSSH) Cut() {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, c := range s.open { // which a process has, too
		_ = c.CloseRead()
		_ = c.CloseWrite()
		_ = c.Close()
	}
	s.open = nil
}

// Close stops the server.
func (s *OpenSSH) Close() {
	s.listener.Close()
	s.Cut()
}

// WriteKey writes a new private key to a file, and returns the public key and the text of the file.
func WriteKey(path string) (ssh.PublicKey, string, error) {
	public, private, err := ed25519.GenerateKey(nil)
	if err != nil {
		return nil, "", err
	}
	shown, err := ssh.NewPublicKey(public)
	if err != nil {
		return nil, "", err
	}
	block, err := ssh.MarshalPrivateKey(private, "")
	if err != nil {
		return nil, "", err
	}
	text := pem.EncodeToMemory(block)
	return shown, string(text), os.WriteFile(path, text, 0o600)
}
