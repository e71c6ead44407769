package sftp_test

import (
	"path/filepath"
	"testing"

	"golang.org/x/crypto/ssh"

	"godwit/storage/backend"
	"godwit/storage/backend/backendtest"
	"godwit/storage/backend/sftp/sftptest"
	"godwit/transfer/place"
)

func TestSuite(t *testing.T) {
	// Each function returns the address of a server, and the location of the folder without that
	// address.
	for name, start := range map[string]func(t *testing.T, folder string) (string, backend.Location){
		"in process": func(t *testing.T, folder string) (string, backend.Location) {
			s := sftptest.New(t, folder, nil)
			return s.Addr, backend.Location{End: place.End{
				Place:   place.Of("/~/"),
				Headers: login(sftptest.User, sftptest.Password),
				Network: place.Network{HostKey: ssh.FingerprintSHA256(s.HostKey)},
			}}
		},
		"OpenSSH": func(t *testing.T, folder string) (string, backend.Location) {
			s := newOpenSSH(t)
			return s.Addr, backend.Location{End: place.End{
				Place:   place.Of(folder + "/"),
				Headers: login(s.User, ""),
				Network: s.network,
			}}
		},
		"rclone": func(t *testing.T, folder string) (string, backend.Location) {
			keys := t.TempDir()
			host, _, err := sftptest.WriteKey(filepath.Join(keys, "host"))
			if err != nil {
				t.Fatal(err)
			}
			addr := backendtest.Rclone(t, "sftp", folder, "--user", "bob", "--pass", "sesame", "--key", filepath.Join(keys, "host"), "--authorized-keys", "")
			return addr, backend.Location{End: place.End{
				Place:   place.Of("/"),
				Headers: login("bob", "sesame"),
				Network: place.Network{HostKey: ssh.FingerprintSHA256(host)},
			}}
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			folder := t.TempDir()
			addr, root := start(t, folder)
			runSuite(t, folder, addr, root)
		})
	}
}

// runSuite tests the server at an address, on which a folder has the location root.
func runSuite(t *testing.T, folder, addr string, root backend.Location) {
	relay := backendtest.NewRelay(t, addr)
	root.Place = place.Of("sftp://" + relay.Addr + root.URL())
	backendtest.Run(t, backendtest.Place{Backend: newClient(t, ""), Root: root, Files: backendtest.Folder(folder), Relay: relay})
}
