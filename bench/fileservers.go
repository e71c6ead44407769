package main

import (
	"context"
	"fmt"
	"net"
	"os"
	"os/exec"
	"os/user"
	"path/filepath"
	"strings"
	"time"
)

// sshServer is a distant sshd with its login credentials.
type sshServer struct {
	*server
	relay *relay
	// user is the current user; key and knownHosts are file paths.
	user, key, knownHosts, fingerprint string
}

// startSSH serves this machine's file system to the current user, with the given round-trip time.
func startSSH(ctx context.Context, program, dir string, rtt time.Duration) (*sshServer, error) {
	addr, err := freeAddr()
	if err != nil {
		return nil, err
	}
	us, err := user.Current()
	if err != nil {
		return nil, fmt.Errorf("find out who we are: %w", err)
	}
	s := &sshServer{
		user:       us.Username,
		key:        filepath.Join(dir, "ssh-key"),
		knownHosts: filepath.Join(dir, "known-hosts"),
	}
	hostKey := filepath.Join(dir, "ssh-host-key")
	for _, file := range []string{s.key, hostKey} {
		if output, err := exec.CommandContext(ctx, "ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", file).CombinedOutput(); err != nil {
			return nil, fmt.Errorf("make a key for SSH: %w: %s", err, output)
		}
	}
	config := fmt.Sprintf("ListenAddress %s\nHostKey %s\nAuthorizedKeysFile %s.pub\nPidFile none\nStrictModes no\nSubsystem sftp internal-sftp\n", addr, hostKey, s.key)
	path := filepath.Join(dir, "sshd.conf")
	if err := os.WriteFile(path, []byte(config), 0o600); err != nil {
		return nil, fmt.Errorf("configure sshd: %w", err)
	}
	if err := os.MkdirAll("/run/sshd", 0o755); err != nil && os.Geteuid() == 0 {
		return nil, fmt.Errorf("make what sshd needs: %w", err)
	}
	if s.server, err = startServer(ctx, "sshd", addr, dir, command{argv: []string{program, "-D", "-e", "-f", path}}); err != nil {
		return nil, err
	}
	if s.relay, err = startRelay(ctx, addr, rtt); err != nil {
		s.server.stop()
		return nil, err
	}
	return s, s.introduce(ctx, hostKey+".pub")
}

// introduce records the server's host key.
func (s *sshServer) introduce(ctx context.Context, hostKey string) error {
	key, err := os.ReadFile(hostKey)
	if err != nil {
		return fmt.Errorf("read the host key: %w", err)
	}
	host, port, err := net.SplitHostPort(s.relay.addr())
	if err != nil {
		return fmt.Errorf("read the relay's address: %w", err)
	}
	shown, err := exec.CommandContext(ctx, "ssh-keygen", "-l", "-f", hostKey).Output()
	if err != nil {
		return fmt.Errorf("read the host key: %w", err)
	}
	s.fingerprint = strings.Fields(string(shown))[1]
	return os.WriteFile(s.knownHosts, fmt.Appendf(nil, "[%s]:%s %s", host, port, key), 0o600)
}

func (s *sshServer) stop() {
	s.relay.stop()
	s.server.stop()
}

// base is the URL of a folder of this machine.
func (s *sshServer) base(folder string) string {
	return "sftp://" + s.user + "@" + s.relay.addr() + folder + "/"
}

// ftpServer serves a folder to any client.
type ftpServer struct {
	*server
	addr string
}

func startFTP(ctx context.Context, program, dir, files string) (*ftpServer, error) {
	addr, err := freeAddr()
	if err != nil {
		return nil, err
	}
	host, port, err := net.SplitHostPort(addr)
	if err != nil {
		return nil, fmt.Errorf("read an address: %w", err)
	}
	empty := filepath.Join(dir, "empty")
	if err := os.Mkdir(empty, 0o555); err != nil {
		return nil, fmt.Errorf("make what vsftpd needs: %w", err)
	}
	config := fmt.Sprintf(`listen=YES
background=NO
listen_address=%s
listen_port=%s
anonymous_enable=YES
no_anon_password=YES
anon_root=%s
run_as_launching_user=YES
secure_chroot_dir=%s
seccomp_sandbox=NO
`, host, port, files, empty)
	path := filepath.Join(dir, "vsftpd.conf")
	if err := os.WriteFile(path, []byte(config), 0o600); err != nil {
		return nil, fmt.Errorf("configure vsftpd: %w", err)
	}
	s, err := startServer(ctx, "vsftpd", addr, dir, command{argv: []string{program, path}})
	return &ftpServer{s, addr}, err
}

// startFileServers starts the file servers that are installed and that the selected rows need.
func (s *stage) startFileServers(ctx context.Context, o options) (err error) {
	if program := s.programs["sshd"]; program != "" && wants(o.rows, "sftp", true) {
		if s.ssh, err = startSSH(ctx, program, s.path("logs"), o.rtt); err != nil {
			return err
		}
		s.closers = append(s.closers, s.ssh.stop)
	}
	if program := s.programs["vsftpd"]; program != "" && wants(o.rows, "ftp", true) {
		if s.ftp, err = startFTP(ctx, program, s.path("logs"), s.files); err != nil {
			return err
		}
		s.closers = append(s.closers, s.ftp.stop)
	}
	return nil
}

// fileServerRows returns the rows for protocols other than HTTP.
func fileServerRows() []row {
	return []row{
		{
			name:   "sftp",
			title:  "One file from a distant SFTP server",
			size:   gib,
			tools:  sftpTools,
			server: "sshd",
			base: func(s *stage) string {
				if s.ssh == nil {
					return ""
				}
				return s.ssh.base(s.files)
			},
		},
		{
			name:   "ftp",
			title:  "One file from an FTP server",
			size:   gib,
			server: "vsftpd",
			tools:  func() []tool { return fileTools()[:2] }, // godwit and curl
			base: func(s *stage) string {
				if s.ftp == nil {
					return ""
				}
				return "ftp://" + s.ftp.addr + "/"
			},
		},
	}
}

func sftpTools() []tool {
	return []tool{
		{"godwit get", []string{"godwit"}, func(p programs, j job) []string {
			return []string{p["godwit"], "get", "-q", "--data-dir", j.state, "--key", j.ssh.key, "--host-key", j.ssh.fingerprint, j.url, j.dest}
		}},
		{"sftp", []string{"sftp"}, func(p programs, j job) []string {
			return []string{p["sftp"], "-q", "-F", "none", "-i", j.ssh.key, "-o", "UserKnownHostsFile=" + j.ssh.knownHosts, j.ssh.base("") + j.source, j.dest}
		}},
		{"rclone copy", []string{"rclone"}, func(p programs, j job) []string {
			host, port, _ := net.SplitHostPort(j.ssh.relay.addr())
			return []string{
				p["rclone"], "copyto", "--sftp-host", host, "--sftp-port", port, "--sftp-user", j.ssh.user, "--sftp-key-file", j.ssh.key,
				"--sftp-known-hosts-file", j.ssh.knownHosts, "--sftp-shell-type", "none", ":sftp:" + j.source, j.dest,
			}
		}},
	}
}
