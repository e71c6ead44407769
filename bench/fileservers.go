package main

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"os/user"
	"strings"
)

// sshdConfig raises the limit on concurrent logins. The default would reject a tool that opens one connection for each
// of 64 workers.
const sshdConfig = `ListenAddress %s
HostKey %s
AuthorizedKeysFile %s.pub
PidFile none
StrictModes no
MaxStartups 256
MaxSessions 256
Subsystem sftp internal-sftp
`

// sftpDistant uses OpenSSH to serve this machine's file system to the current user, behind a proxy that adds latency.
func sftpDistant(ctx context.Context, s *stage, folder string) (*site, error) {
	if err := s.programs.require("sshd"); err != nil {
		return nil, err
	}
	key, hostKey, err := makeSSHKeys(ctx, s)
	if err != nil {
		return nil, err
	}
	if err := os.MkdirAll("/run/sshd", 0o755); err != nil && os.Geteuid() == 0 {
		return nil, fmt.Errorf("make what sshd needs: %w", err)
	}
	addr, err := s.serveConfigured(ctx, "sshd", []string{"-D", "-e", "-f"}, func(addr string) string {
		return fmt.Sprintf(sshdConfig, addr, hostKey, key)
	})
	if err != nil {
		return nil, err
	}
	return sshServer{addr: addr, key: key, hostKey: hostKey, path: folder}.distantSite(ctx, s, folder)
}

// rcloneDistant serves a folder with rclone's SFTP server, behind a proxy that adds latency.
func rcloneDistant(ctx context.Context, s *stage, folder string) (*site, error) {
	if err := s.programs.require("rclone"); err != nil {
		return nil, err
	}
	key, hostKey, err := makeSSHKeys(ctx, s)
	if err != nil {
		return nil, err
	}
	addr, err := freeAddr()
	if err != nil {
		return nil, err
	}
	argv := []string{
		s.programs["rclone"], "serve", "sftp", folder, "--config", s.path("rclone.conf"),
		"--addr", addr, "--key", hostKey, "--authorized-keys", key + ".pub",
	}
	if err := s.serve(ctx, "rclone", addr, command{argv: argv}); err != nil {
		return nil, err
	}
	return sshServer{addr: addr, key: key, hostKey: hostKey}.distantSite(ctx, s, folder)
}

// makeSSHKeys generates a user key and a host key and returns the paths of the private keys.
func makeSSHKeys(ctx context.Context, s *stage) (key, hostKey string, _ error) {
	key = s.path("ssh-key")
	hostKey = s.path("ssh-host-key")
	for _, file := range []string{key, hostKey} {
		if output, err := exec.CommandContext(ctx, "ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", file).CombinedOutput(); err != nil {
			return "", "", fmt.Errorf("make a key for SSH: %w: %s", err, output)
		}
	}
	return key, hostKey, nil
}

// sshServer is a running SFTP server.
type sshServer struct {
	addr, key, hostKey string
	// path is the path of the served folder in URLs.
	path string
}

// distantSite puts the server behind a proxy that adds latency.
func (server sshServer) distantSite(ctx context.Context, s *stage, folder string) (*site, error) {
	us, err := user.Current()
	if err != nil {
		return nil, fmt.Errorf("find out who we are: %w", err)
	}
	far, err := s.distant(ctx, server.addr)
	if err != nil {
		return nil, err
	}
	host, port, _ := net.SplitHostPort(far.addr())
	knownHosts := s.path("known-hosts")
	fingerprint, err := introduce(ctx, server.hostKey+".pub", knownHosts, "["+host+"]:"+port)
	if err != nil {
		return nil, fmt.Errorf("record the host key: %w", err)
	}
	ssh := []string{"-F", "none", "-i", server.key, "-o", "UserKnownHostsFile=" + knownHosts, "-o", "Port=" + port}
	return &site{
		folder: folder,
		url:    "sftp://" + us.Username + "@" + far.addr() + server.path + "/",
		rclone: ":sftp:" + server.path + "/",
		rsync:  us.Username + "@" + host + ":" + server.path + "/",
		relay:  far,
		flags: map[string][]string{
			"godwit": {"--key", server.key, "--host-key", fingerprint},
			"sftp":   ssh,
			"rsync":  {"--rsh", "ssh '" + strings.Join(ssh, "' '") + "'"},
			"rclone": {
				"--sftp-host", host, "--sftp-port", port, "--sftp-user", us.Username, "--sftp-key-file", server.key,
				"--sftp-known-hosts-file", knownHosts, "--sftp-shell-type", "none",
			},
		},
	}, nil
}

// introduce makes SSH clients trust a test server by writing its public key to a known_hosts file. It returns the key's
// fingerprint.
func introduce(ctx context.Context, publicKey, knownHosts, host string) (string, error) {
	key, err := os.ReadFile(publicKey)
	if err != nil {
		return "", err
	}
	shown, err := exec.CommandContext(ctx, "ssh-keygen", "-l", "-f", publicKey).Output()
	if err != nil {
		return "", err
	}
	return strings.Fields(string(shown))[1], os.WriteFile(knownHosts, fmt.Appendf(nil, "%s %s", host, key), 0o600)
}

const vsftpdConfig = `listen=YES
background=NO
listen_address=%s
listen_port=%s
anonymous_enable=YES
no_anon_password=YES
anon_root=%s
run_as_launching_user=YES
secure_chroot_dir=%s
seccomp_sandbox=NO
`

// ftp serves a folder to any client with vsftpd.
func ftp(ctx context.Context, s *stage, folder string) (*site, error) {
	empty := s.path("empty")
	if err := os.Mkdir(empty, 0o555); err != nil {
		return nil, fmt.Errorf("make what vsftpd needs: %w", err)
	}
	addr, err := s.serveConfigured(ctx, "vsftpd", nil, func(addr string) string {
		host, port, _ := net.SplitHostPort(addr)
		return fmt.Sprintf(vsftpdConfig, host, port, folder, empty)
	})
	if err != nil {
		return nil, err
	}
	return &site{folder: folder, url: "ftp://" + addr + "/"}, nil
}

// pureUser is the Pure-FTPd account "bob" with password "sesame". It is chrooted to a folder and writes as nobody.
const pureUser = "bob:$5$9vDT4KWQ6XAFDYrj$t2uuY/NAjnU/NWFkw5E00OLKsHQTLanokHJD7aSe9W.:65534:65534::%s/./::::::::::::\n"

// pureFTPd serves a folder with Pure-FTPd, which starts only as root. Other users must be able to reach the work folder.
func pureFTPd(ctx context.Context, s *stage, folder string) (*site, error) {
	if err := s.programs.require("pure-ftpd", "pure-pw"); err != nil {
		return nil, err
	}
	if os.Geteuid() != 0 {
		return nil, fmt.Errorf("%w: Pure-FTPd needs root", errSkipped)
	}
	users := s.path("pure-users")
	if err := errors.Join(os.WriteFile(users, fmt.Appendf(nil, pureUser, folder), 0o600), os.Chmod(folder, 0o777)); err != nil {
		return nil, fmt.Errorf("make what Pure-FTPd needs: %w", err)
	}
	if output, err := exec.CommandContext(ctx, s.programs["pure-pw"], "mkdb", users+".pdb", "-f", users).CombinedOutput(); err != nil {
		return nil, fmt.Errorf("make the users of Pure-FTPd: %w: %s", err, output)
	}
	addr, err := freeAddr()
	if err != nil {
		return nil, err
	}
	argv := []string{
		s.programs["pure-ftpd"], "--bind", strings.Replace(addr, ":", ",", 1), "--login", "puredb:" + users + ".pdb",
		"--pidfile", s.path("pure-pid"), "--noanonymous", "--dontresolve", "--syslogfacility", "none",
	}
	if err := s.serve(ctx, "pure-ftpd", addr, command{argv: argv}); err != nil {
		return nil, err
	}
	flags := map[string][]string{"godwit": {"-u", "bob:sesame"}, "lftp": {"-u", "bob,sesame"}}
	return &site{folder: folder, url: "ftp://" + addr + "/", flags: flags}, nil
}

// apacheConfig uses Debian's module paths. It keeps connections alive and allows one thread per connection.
const apacheConfig = `LoadModule mpm_event_module /usr/lib/apache2/modules/mod_mpm_event.so
LoadModule authz_core_module /usr/lib/apache2/modules/mod_authz_core.so
LoadModule dav_module /usr/lib/apache2/modules/mod_dav.so
LoadModule dav_fs_module /usr/lib/apache2/modules/mod_dav_fs.so
ServerName 127.0.0.1
Listen %[1]s
User #65534
Group #65534
PidFile "%[2]s/pid"
ErrorLog "%[2]s/errors"
DavLockDB "%[2]s/locks"
MaxKeepAliveRequests 0
KeepAliveTimeout 60
StartServers 1
ThreadLimit 256
ThreadsPerChild 256
MaxRequestWorkers 512
MaxSpareThreads 512
DocumentRoot %[3]q
<Directory %[3]q>
	Dav On
</Directory>
`

// webdavDistant serves a folder with Apache's mod_dav, behind a proxy that adds latency. Apache drops root privileges,
// so the work folder must be accessible to other users.
func webdavDistant(ctx context.Context, s *stage, folder string) (*site, error) {
	own := s.path("apache2")
	if err := errors.Join(makeEmpty(own), os.Chmod(own, 0o777), os.Chmod(folder, 0o777)); err != nil {
		return nil, fmt.Errorf("make what Apache needs: %w", err)
	}
	addr, err := s.serveConfigured(ctx, "apache2", []string{"-D", "FOREGROUND", "-d", own, "-f"}, func(addr string) string {
		return fmt.Sprintf(apacheConfig, addr, own, folder)
	})
	if err != nil {
		return nil, err
	}
	far, err := s.distant(ctx, addr)
	if err != nil {
		return nil, err
	}
	return &site{
		folder: folder,
		url:    "webdav://" + far.addr() + "/",
		rclone: ":webdav:",
		relay:  far,
		flags:  map[string][]string{"rclone": {"--webdav-url", "http://" + far.addr() + "/"}},
	}, nil
}
