package ftp_test

import (
	"testing"

	"godwit/internal/network"
	"godwit/internal/network/egress"
	"godwit/storage/backend"
	"godwit/storage/backend/backendtest"
	"godwit/storage/backend/ftp"
	"godwit/storage/backend/ftp/ftptest"
)

func TestSuite(t *testing.T) {
	const anonymousWrites = "write_enable=YES\nanon_upload_enable=YES\nanon_mkdir_write_enable=YES\nanon_other_write_enable=YES\n"
	for name, start := range map[string]func(t *testing.T, folder string) (addr string){
		"in process": func(t *testing.T, folder string) string { return ftptest.New(t, folder).Addr },
		"vsftpd":     func(t *testing.T, folder string) string { return vsftpd(t, folder, anonymousWrites) },
		"proftpd": func(t *testing.T, folder string) string {
			return proftpd(t, folder, "AllowOverwrite on\nAllowStoreRestart on\n")
		},
		"rclone": func(t *testing.T, folder string) string {
			return backendtest.Rclone(t, "ftp", folder, "--user", ftptest.User, "--pass", ftptest.Password)
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			folder := t.TempDir()
			relay := backendtest.NewRelay(t, start(t, folder))
			root := backend.Location{URL: "ftp://" + relay.Addr + "/"}
			if name != "vsftpd" {
				root.Headers = login(ftptest.User, ftptest.Password)
			}
			client := ftp.New(network.Config{Policy: egress.ForegroundPolicy()})
			t.Cleanup(client.Close)
			backendtest.Run(t, backendtest.Place{
				Backend: client, Root: root, Files: backendtest.Folder(folder), Relay: relay,
				NoVersions: name == "rclone", // it does not announce MDTM
			})
		})
	}
}
