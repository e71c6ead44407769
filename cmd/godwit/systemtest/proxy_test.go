//go:build integration || race

package systemtest

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"golang.org/x/crypto/ssh"

	"godwit/internal/speedtest"
	"godwit/storage/backend/ftp/ftptest"
	"godwit/storage/backend/s3/s3test"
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

// The S3 server has a name that only the proxy can resolve.
func TestS3ThroughTheProxyOfTheCommand(t *testing.T) {
	if speedtest.Fork(t) {
		return
	}
	w := newCopyWorld(t)
	t.Setenv("AWS_ENDPOINT_URL", strings.Replace(w.s3.Endpoint, "127.0.0.1", "s3.invalid", 1))
	proxy := webtest.NewProxy(t, false)
	bucket := "s3://" + s3test.Bucket + "/"
	t.Chdir(t.TempDir())
	if err := os.Mkdir("in", 0o700); err != nil {
		t.Fatal(err)
	}
	mustWrite(t, "in/a", "content")
	mustWrite(t, "in/large", string(noise(1, 20<<20)))
	for _, args := range [][]string{
		{"cp", "in/a", bucket + "one"},
		{"put", "in/a", bucket + "put/"},
		{"cp", bucket + "one", bucket + "two"},
		{"mv", bucket + "two", bucket + "three"},
		{"get", bucket + "three", "got"},
		{"sync", "in/", bucket + "folder/"},
		{"check", "in/", bucket + "folder/"},
		{"cp", "-r", bucket + "folder/", "out/"},
		{"cp", bucket + "folder/a*", "matches/"},
		{"ls", bucket},
		{"rm", bucket + "one"},
	} {
		before := len(proxy.Requests())
		out := w.exits(t, 0, append(args, "--proxy", proxy.URL)...)
		if len(proxy.Requests()) == before || strings.Contains(out, "no effect") {
			t.Errorf("%v has not used the proxy: %s", args, out)
		}
	}
	w.exits(t, 0, "check", "in/", "out/", "--content")
}

// A store in the local network is reached as before.
func TestS3WithoutTheProxy(t *testing.T) {
	if speedtest.Fork(t) {
		return
	}
	w := newCopyWorld(t)
	proxy := webtest.NewProxy(t, false)
	origin := webtest.New(t, webtest.Options{Size: 10})
	t.Chdir(t.TempDir())
	bucket := "s3://" + s3test.Bucket + "/"
	w.cp(t, 0, origin.URL("/f"), bucket+"f", "--proxy", proxy.URL)
	w.cp(t, 0, bucket+"f", "excluded", "--proxy", proxy.URL, "--no-proxy", "127.0.0.1")
	for _, r := range proxy.Requests() {
		if r.Host != origin.Addr() {
			t.Errorf("the proxy has got a request for %s", r.Host)
		}
	}
}
