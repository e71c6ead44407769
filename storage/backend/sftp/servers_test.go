package sftp_test

import (
	"encoding/base64"
	"fmt"
	"os"
	"os/exec"
	"os/user"
	"path/filepath"
	"testing"

	"golang.org/x/crypto/ssh"

	"godwit/internal/speedtest"
	"godwit/storage/backend"
	"godwit/storage/backend/backendtest"
	"godwit/storage/backend/sftp/sftptest"
	"godwit/transfer/place"
)

// TestOtherServers_Long runs the backend suite against further real servers.
func TestOtherServers_Long(t *testing.T) {
	speedtest.Long(t)
	for name, start := range map[string]func(s serverFiles, folder string) (addr, root string){
		"Dropbear": serverFiles.startDropbear,
		"ProFTPD":  serverFiles.startProFTPD,
		"AsyncSSH": serverFiles.startAsyncSSH,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := serverFiles{t: t, home: t.TempDir(), host: newIdentity(nil), user: newIdentity(nil)}
			folder := t.TempDir()
			addr, root := start(s, folder)
			runSuite(t, folder, addr, backend.Location{End: place.End{
				Place:   place.Of(root),
				Headers: login(sftptest.User, ""),
				Network: place.Network{Key: s.user.text, HostKey: ssh.FingerprintSHA256(s.host.PublicKey())},
			}})
		})
	}
}

// serverFiles holds the keys and settings of a server, in the home folder of its only user.
type serverFiles struct {
	t          *testing.T
	home       string
	host, user identity
}

func (s serverFiles) write(name, text string) (path string) {
	path = filepath.Join(s.home, name)
	checked(0, os.MkdirAll(filepath.Dir(path), 0o700))
	return write(s.t, path, []byte(text))
}

func (s serverFiles) writePasswd() (path string) {
	return s.write("passwd", fmt.Sprintf("%s:x:%d:%d::%s:/bin/sh\n", sftptest.User, os.Getuid(), os.Getgid(), s.home))
}

// startDropbear uses nss_wrapper, because Dropbear knows only the users of the system and their home folders.
func (s serverFiles) startDropbear(folder string) (addr, root string) {
	const preload = "LD_PRELOAD=libnss_wrapper.so"
	dropbear := speedtest.Program(s.t, "dropbear")
	if complaint, _ := exec.Command("env", preload, "true").CombinedOutput(); len(complaint) > 0 {
		speedtest.Missing(s.t, string(complaint))
	}
	key := filepath.Join(s.home, "converted")
	checked(exec.Command("dropbearconvert", "openssh", "dropbear", s.write("host", s.host.text), key).Output())
	checked(0, os.Chmod(s.home, 0o700))
	s.write(".ssh/authorized_keys", s.user.shown)
	groups := s.write("group", fmt.Sprintf("users:x:%d:\n", os.Getgid()))
	return backendtest.Serve(s.t, "env", func(port string) []string {
		return []string{
			preload, "NSS_WRAPPER_PASSWD=" + s.writePasswd(), "NSS_WRAPPER_GROUP=" + groups,
			dropbear, "-F", "-E", "-s", "-j", "-k", "-r", key, "-p", "127.0.0.1:" + port, "-P", filepath.Join(s.home, "pid"),
		}
	}), folder + "/"
}

const proftpdConfig = `LoadModule mod_sftp.c
ServerType standalone
DefaultAddress 127.0.0.1
SocketBindTight on
Port %[1]s
UseIPv6 off
UseReverseDNS off
PidFile %[2]s/pid
ScoreboardFile none
DelayEngine off
WtmpLog off
TransferLog none
SystemLog none
User %[3]s
RootLogin on
RequireValidShell off
AuthOrder mod_auth_file.c
AuthUserFile %[2]s/passwd
AllowOverwrite on
SFTPEngine on
SFTPAuthMethods publickey
SFTPHostKey %[2]s/host
SFTPAuthorizedUserKeys file:%[2]s/allowed
`

func (s serverFiles) startProFTPD(folder string) (addr, root string) {
	key := base64.StdEncoding.EncodeToString(s.user.PublicKey().Marshal())
	s.write("allowed", "---- BEGIN SSH2 PUBLIC KEY ----\n"+key+"\n---- END SSH2 PUBLIC KEY ----\n")
	s.write("host", s.host.text)
	s.writePasswd()
	return backendtest.Serve(s.t, "proftpd", func(port string) []string {
		config := fmt.Sprintf(proftpdConfig, port, s.home, checked(user.Current()).Username)
		return []string{"-n", "-c", s.write("config", config)}
	}), folder + "/"
}

func (s serverFiles) startAsyncSSH(folder string) (addr, root string) {
	const python = "/usr/bin/python3" // another one on the PATH would lack the packages of the system
	if output, err := exec.Command(python, "-c", "import asyncssh").CombinedOutput(); err != nil {
		speedtest.Missing(s.t, fmt.Sprintf("AsyncSSH: %v: %s", err, output))
	}
	return backendtest.Serve(s.t, python, func(port string) []string {
		return []string{"testdata/asyncssh_server.py", port, s.write("host", s.host.text), s.write("allowed", s.user.shown), folder}
	}), "/"
}
