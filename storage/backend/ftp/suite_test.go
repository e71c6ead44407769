package ftp_test

import (
	"cmp"
	"testing"

	"godwit/internal/network"
	"godwit/storage/backend"
	"godwit/storage/backend/backendtest"
	"godwit/storage/backend/ftp"
	"godwit/storage/backend/ftp/ftptest"
)

// eccentric starts a server that refuses FEAT and NOOP, and sends unusual codes of the right class.
func eccentric(t *testing.T, folder string) (addr string) {
	server := ftptest.New(t, folder)
	server.Refuse = func(command, _ string) string {
		return map[string]string{"FEAT": "500 what", "NOOP": "550 not permitted"}[command]
	}
	codes := map[string]string{
		"220": "120 soon\r\n220", "230": "230-welcome\r\nno code\r\n230", "150": "125", "226": "250", "250": "200", "257": "250", "213": "200",
	}
	server.Rewrite(func(reply string) string { return cmp.Or(codes[reply[:3]], reply[:3]) + reply[3:] })
	return server.Addr
}

func TestSuite(t *testing.T) {
	const anonymousWrites = "write_enable=YES\nanon_upload_enable=YES\nanon_mkdir_write_enable=YES\nanon_other_write_enable=YES\n"
	for name, start := range map[string]func(t *testing.T, folder string) (addr string){
		"in process": func(t *testing.T, folder string) string { return ftptest.New(t, folder).Addr },
		"eccentric":  eccentric,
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
			root := backend.At("ftp://" + relay.Addr + "/")
			if name != "vsftpd" {
				root.Headers = login(ftptest.User, ftptest.Password)
			}
			client := ftp.New(network.Config{Policy: network.ForegroundPolicy()})
			t.Cleanup(client.Close)
			backendtest.Run(t, backendtest.Place{Backend: client, Root: root, Files: backendtest.Folder(folder), Relay: relay})
		})
	}
}
