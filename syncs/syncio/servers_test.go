package syncio_test

import (
	"crypto/ed25519"
	"encoding/pem"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"golang.org/x/crypto/ssh"

	"godwit/internal/speedtest"
	"godwit/storage/backend"
	"godwit/storage/backend/backendtest"
	"godwit/transfer/place"
)

func TestRealServers_Long(t *testing.T) {
	speedtest.Long(t)
	for _, server := range []string{"nginx", "vsftpd", "Pure-FTPd", "rclone sftp", "rclone webdav"} {
		if server != "Pure-FTPd" { // its user may not read the files of the test
			t.Run("from "+server, func(t *testing.T) {
				t.Parallel()
				newPair(t, server, "file").copyChangeDelete()
			})
		}
		if server != "nginx" {
			t.Run("to "+server, func(t *testing.T) {
				t.Parallel()
				newPair(t, "file", server).copyChangeDelete()
			})
		}
	}
}

func TestLighttpd(t *testing.T) {
	for _, ends := range [][2]string{{"file", "lighttpd"}, {"lighttpd", "file"}} {
		t.Run(ends[0]+" to "+ends[1], func(t *testing.T) {
			p := newPair(t, ends[0], ends[1])
			p.from.put("a.raw", "x")
			p.from.put("b.known", "y")
			p.from.put("gone.raw", "z")
			p.run("a.raw=new", "b.known=new", "gone.raw=new")
			p.from.remove("gone.raw")
			p.run("gone.raw=deleted")
			p.from.put("a.raw", "w")
			p.run("a.raw=changed")
			p.to.expect(p.from.files())
		})
	}
}

// realServer serves a folder with an installed program.
func realServer(t *testing.T, server, folder string) backend.Location {
	own := filepath.Join(t.TempDir(), "settings")
	switch server {
	case "nginx":
		return backend.At("http://" + backendtest.Nginx(t, folder) + "/")
	case "lighttpd":
		return backend.At("webdav://" + backendtest.Lighttpd(t, folder, ".known") + "/dav/")
	case "Pure-FTPd":
		at := backend.At("ftp://" + backendtest.PureFTPd(t, folder) + "/")
		at.Headers = backendtest.Login("bob", "sesame")
		return at
	case "rclone webdav":
		return backend.At("webdav://" + backendtest.Rclone(t, "webdav", folder) + "/")
	case "rclone sftp":
		key := ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize))
		block, err := ssh.MarshalPrivateKey(key, "")
		must(t, err)
		must(t, os.WriteFile(own, pem.EncodeToMemory(block), 0o600))
		public, err := ssh.NewPublicKey(key.Public())
		must(t, err)
		addr := backendtest.Rclone(t, "sftp", folder, "--user", "bob", "--pass", "sesame", "--key", own, "--authorized-keys", "")
		return backend.Location{End: place.End{
			Place:   place.Of("sftp://" + addr + "/"),
			Headers: backendtest.Login("bob", "sesame"),
			Network: place.Network{HostKey: ssh.FingerprintSHA256(public)},
		}}
	}
	addr := backendtest.Serve(t, "vsftpd", func(port string) []string {
		must(t, os.WriteFile(own, fmt.Appendf(nil, `listen=YES
background=NO
listen_address=127.0.0.1
listen_port=%s
anonymous_enable=YES
no_anon_password=YES
anon_root=%s
run_as_launching_user=YES
secure_chroot_dir=%s
seccomp_sandbox=NO
anon_world_readable_only=NO
write_enable=YES
anon_upload_enable=YES
anon_mkdir_write_enable=YES
anon_other_write_enable=YES
`, port, folder, t.TempDir()), 0o600))
		return []string{own}
	})
	return backend.At("ftp://" + addr + "/")
}
