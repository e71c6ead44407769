//go:build integration || race

package systemtest

import (
	"bytes"
	"crypto/ed25519"
	"encoding/pem"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"golang.org/x/crypto/ssh"

	"godwit/internal/faulttest"
	"godwit/internal/speedtest"
	"godwit/storage/backend/sftp/sftptest"
)

// sshHome is the home folder of a user who runs commands there.
type sshHome struct {
	*testing.T
	dir string
}

func newSSHHome(t *testing.T) sshHome {
	h := sshHome{t, t.TempDir()}
	t.Setenv("HOME", h.dir)
	t.Setenv("SSH_AUTH_SOCK", "")
	t.Setenv("GODWIT_DATA_DIR", t.TempDir())
	t.Chdir(h.dir)
	return h
}

func (h sshHome) write(name, text string) {
	h.Helper()
	if err := os.MkdirAll(filepath.Dir(name), 0o700); err != nil {
		h.Fatal(err)
	}
	if err := os.WriteFile(name, []byte(text), 0o600); err != nil {
		h.Fatal(err)
	}
}

// run runs a command whose arguments have no spaces.
func (h sshHome) run(command string, code int, says string) {
	h.Helper()
	var out bytes.Buffer
	if got := run(h.Context(), strings.Fields(command), strings.NewReader(""), &out, &out); got != code || !strings.Contains(out.String(), says) {
		h.Errorf("godwit %s: exit %d, want %d and %q:\n%s", command, got, code, says, &out)
	}
}

func TestSSHConfiguration(t *testing.T) {
	if speedtest.Fork(t) {
		return
	}
	h := newSSHHome(t)
	public, private, _ := ed25519.GenerateKey(nil)
	allowed, _ := ssh.NewPublicKey(public)
	plain, _ := ssh.MarshalPrivateKey(private, "")
	locked, err := ssh.MarshalPrivateKeyWithPassphrase(private, "", []byte("open"))
	if err != nil {
		t.Fatal(err)
	}
	jump := sftptest.New(t, t.TempDir(), allowed)
	server := sftptest.New(t, h.dir, allowed)
	host, port, _ := net.SplitHostPort(server.Addr)
	h.write(".ssh/known_hosts", jump.KnownHost()+server.KnownHost())
	h.write(".ssh/plain", string(pem.EncodeToMemory(plain)))
	h.write(".ssh/locked", string(pem.EncodeToMemory(locked)))
	h.write(".ssh/config", "Include hosts\nHost *\n User bob\nHost !safe *\n IdentityFile ~/.ssh/plain\n")
	h.write(".ssh/hosts", fmt.Sprintf("Host box safe\n HostName %s\n Port %s\nHost box\n ProxyJump %s\nHost safe\n IdentityFile ~/.ssh/locked\n", host, port, jump.Addr))
	h.write("served/a", "content")
	h.write("passphrase", "open\n")
	for command, result := range map[string]string{
		"get box:served/a got": "got", "put served/a box:sent": "sent", "cp box:served/a sftp://box/~/copied": "copied",
		"sync box:served/ synced/": "synced/a", "get -r box:served/ folder/": "folder/a", "ls box:served/": "served/a",
	} {
		before := jump.Forwarded.Load()
		h.run(command, 0, "")
		if got, _ := os.ReadFile(result); string(got) != "content" || jump.Forwarded.Load() == before {
			t.Errorf("godwit %s: %q, %d connections through the jump host", command, got, jump.Forwarded.Load()-before)
		}
	}
	h.run("ls safe:served/", 3, "locked requires a passphrase")
	h.run("ls safe:served/ --pass-file passphrase", 0, " a\n")
	h.run("ls safe:served/ --key .ssh/locked", 2, "passphrase-protected")
	h.run("ls box:served/ --ssh-option ProxyCommand=nc", 2, "ProxyCommand is not supported")
	h.run("ls sftp://bob@"+server.Addr+"/~/ --ssh-config none", 3, "no key to try")
	h.write(".ssh/config", "Include config\n")
	h.run("ls sftp://bob@"+server.Addr+"/~/", 2, "may include itself")
	h.run("cp served/a local", 0, "")
}

func TestSyncToRestrictedServer(t *testing.T) {
	h := newSSHHome(t)
	server := sftptest.New(t, h.dir, nil)
	server.Intercept(func(r sftptest.Request, serve func()) sftptest.Status {
		if strings.HasSuffix(r.Type, "stat") || strings.HasSuffix(r.Type, "rename") {
			return sftptest.Denied
		}
		serve()
		return sftptest.OK
	})
	h.write(".ssh/known_hosts", server.KnownHost())
	h.write("out/d/a", "content")
	h.write("in/extra", "old")
	sync := "sync out/ sftp://bob:sesame@" + server.Addr + "/~/in/ -o json"
	h.run(sync, 7, "")
	h.run(sync+" --inplace --delete=all", 0, "")
	got, _ := os.ReadFile("in/d/a")
	if _, err := os.Stat("in/extra"); err == nil || string(got) != "content" {
		t.Errorf("got %q, and for the extra file %v", got, err)
	}
	server.Intercept(faulttest.Optional(t, func(r sftptest.Request, serve func()) sftptest.Status {
		if r.Writes {
			t.Errorf("%s is sent again", r.Path)
		}
		serve()
		return sftptest.OK
	}))
	h.run(sync+" --inplace", 0, "")
	h.run("sync out/ local/ --inplace", 2, "--inplace")
}

// TestFileThatGrows appends to the source whenever the server opens or describes a file.
func TestFileThatGrows(t *testing.T) {
	h := newSSHHome(t)
	server := sftptest.New(t, h.dir, nil)
	start := strings.Repeat("line\n", 1000)
	h.write(".ssh/known_hosts", server.KnownHost())
	h.write("logs/a", start)
	log, err := os.OpenFile("logs/a", os.O_WRONLY|os.O_APPEND, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer log.Close()
	server.Intercept(func(r sftptest.Request, serve func()) sftptest.Status {
		serve()
		if r.Type == "fstat" || r.Type == "open" {
			faulttest.Hit(t)
			_, _ = log.WriteString("more\n") // the commands without --ignore-size show that this works
		}
		return sftptest.OK
	})
	home := "sftp://bob:sesame@" + server.Addr + "/~/"
	h.run("put logs/a "+home+"refused", 1, "--ignore-size")
	h.run("get "+home+"logs/a refused --retries 0", 1, "--ignore-size")
	for command, result := range map[string]string{
		"get " + home + "logs/a got": "got", "put logs/a " + home + "sent": "sent", "cp " + home + "logs/a " + home + "copied": "copied",
		"sync " + home + "logs/ synced/": "synced/a",
	} {
		h.run(command+" --ignore-size", 0, "")
		all, _ := os.ReadFile("logs/a")
		if got, _ := os.ReadFile(result); len(got) < len(start) || !bytes.HasPrefix(all, got) {
			t.Errorf("godwit %s: %d bytes", command, len(got))
		}
	}
}

func TestWrongPasswordIsSentOnce(t *testing.T) {
	h := newSSHHome(t)
	server := sftptest.New(t, h.dir, nil)
	h.write(".ssh/known_hosts", server.KnownHost())
	var list strings.Builder
	for n := range 12 {
		h.write(fmt.Sprint("served/", n), "content")
		fmt.Fprintf(&list, "sftp://%s/~/served/%d\n", server.Addr, n)
	}
	h.write("list", list.String())
	for _, command := range []string{"get -i list out/", "put served sftp://" + server.Addr + "/~/in/", "sync served/ sftp://" + server.Addr + "/~/synced/"} {
		before := server.Accepted.Load()
		var out bytes.Buffer
		code := run(t.Context(), strings.Fields(command+" -u bob:old"), strings.NewReader(""), &out, &out)
		if n := server.Accepted.Load() - before; code == 0 || n != 1 {
			t.Errorf("godwit %s: exit %d after %d logins:\n%s", command, code, n, &out)
		}
		h.run(command+" -u bob:"+sftptest.Password, 0, "")
	}
}
