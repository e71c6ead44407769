//go:build integration || race

package systemtest

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"golang.org/x/crypto/ssh"

	"godwit/storage/backend/ftp/ftptest"
	"godwit/storage/backend/sftp/sftptest"
	"godwit/storage/backend/webtest"
)

// The servers have names that only the proxy can resolve.
func TestFileServersThroughTheProxyOfTheEnvironment(t *testing.T) {
	served := t.TempDir()
	if err := os.WriteFile(filepath.Join(served, "f"), []byte("content"), 0o600); err != nil {
		t.Fatal(err)
	}
	named := func(addr string) string {
		return "bob:sesame@" + strings.Replace(addr, "127.0.0.1", "files.invalid", 1)
	}
	sftpServer := sftptest.New(t, served, nil)
	ftpURL := "ftp://" + named(ftptest.New(t, served).Addr)
	sftpURL := "sftp://" + named(sftpServer.Addr) + "/~"
	hostKey := "--host-key=" + ssh.FingerprintSHA256(sftpServer.HostKey)
	for _, tc := range []struct {
		variable    string
		tls         bool
		args        []string
		result      string
		connections int
	}{
		{"all_proxy", false, []string{"get", ftpURL + "/f"}, "f", 2},
		{"FTP_PROXY", true, []string{"get", ftpURL + "/f", "--proxy-insecure"}, "f", 2},
		{"ALL_PROXY", true, []string{"get", sftpURL + "/f", hostKey, "--proxy-insecure"}, "f", 1},
		{"all_proxy", false, []string{"put", filepath.Join(served, "f"), sftpURL + "/sent", hostKey}, filepath.Join(served, "sent"), 1},
	} {
		t.Run(tc.variable, func(t *testing.T) {
			proxy := webtest.NewProxy(t, tc.tls)
			for _, name := range []string{"all_proxy", "ftp_proxy", "sftp_proxy", "no_proxy"} {
				t.Setenv(name, "")
				t.Setenv(strings.ToUpper(name), "")
			}
			t.Setenv(tc.variable, proxy.URL)
			t.Setenv("GODWIT_DATA_DIR", t.TempDir())
			t.Chdir(t.TempDir())
			var out bytes.Buffer
			code := run(t.Context(), append(tc.args, "-q", "--retries", "0"), strings.NewReader(""), &out, &out)
			if got, _ := os.ReadFile(tc.result); code != 0 || string(got) != "content" || len(proxy.Requests()) < tc.connections {
				t.Errorf("exit %d, %q, through the proxy %v: %s", code, got, proxy.Requests(), &out)
			}
		})
	}
}
