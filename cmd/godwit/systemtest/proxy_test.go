//go:build integration || race

package systemtest

import (
	"bytes"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"golang.org/x/crypto/ssh"

	"godwit/internal/speedtest"
	"godwit/storage/backend/ftp/ftptest"
	"godwit/storage/backend/s3/s3test"
	"godwit/storage/backend/sftp/sftptest"
	"godwit/storage/backend/webtest"
	"godwit/transfer/place"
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
	origin := webtest.New(t, webtest.Options{Size: 10})
	served := t.TempDir()
	mustWrite(t, filepath.Join(served, "a"), "served")
	files := "ftp://" + ftptest.User + ":" + ftptest.Password + "@" + ftptest.New(t, served).Addr + "/"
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
		{"cp", "http://files.invalid" + origin.URL("/f")[len("http://127.0.0.1"):], bucket + "from-web"},
		{"cp", files + "a", bucket + "from-ftp"},
		{"cp", bucket + "one", files + "from-bucket"},
		{"sync", files, bucket + "mirror/"},
		{"check", files, bucket + "mirror/"},
		{"sync", bucket + "folder/", files + "back/"},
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
	w.cp(t, 0, origin.URL("/f"), bucket+"f", "--source-proxy", proxy.URL)
	w.cp(t, 0, bucket+"f", "excluded", "--proxy", proxy.URL, "--no-proxy", "127.0.0.1")
	for _, r := range proxy.Requests() {
		if r.Host != origin.Addr() {
			t.Errorf("the proxy has got a request for %s", r.Host)
		}
	}
}

func TestRetryUsesTheCurrentProxyVariables(t *testing.T) {
	if speedtest.Fork(t) {
		return
	}
	var missing atomic.Bool
	proxy := strings.TrimPrefix(site(t, func(w http.ResponseWriter, r *http.Request) {
		switch {
		case r.Header.Get("Proxy-Authorization") != place.LoginHeader("bob:new").Value:
			w.WriteHeader(http.StatusProxyAuthRequired)
		case missing.Load():
			w.WriteHeader(http.StatusNotFound)
		}
	}), "http://")
	w := newCopyWorld(t)
	t.Setenv("no_proxy", "")
	t.Setenv("NO_PROXY", "")
	right := "bob:new@" + proxy
	wrong := "bob:old@" + proxy
	refusing := func(status int) string {
		return site(t, func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(status) })
	}
	for id, tc := range map[string]struct {
		// before and after are the values of the variable.
		before, after string
		flags         []string
		missing       bool
		first, retry  int
	}{
		"password-has-changed": {before: wrong, after: right, first: 3},
		"proxy-has-gone":       {before: "127.0.0.1:1", after: right, first: 1},
		"proxy-has-forbidden":  {before: refusing(http.StatusForbidden), after: right, first: 1},
		"proxy-was-busy":       {before: refusing(http.StatusServiceUnavailable), after: right, first: 1},
		"variable-was-invalid": {before: "socks4://" + proxy, after: right, first: 2},
		"flag-stays":           {before: wrong, after: right, flags: []string{"--proxy", wrong}, first: 3, retry: 3},
		"working-proxy-stays":  {before: right, after: wrong, missing: true, first: 1},
	} {
		t.Run(id, func(t *testing.T) {
			t.Setenv("http_proxy", tc.before)
			t.Setenv("HTTP_PROXY", tc.before)
			missing.Store(tc.missing)
			w.exits(t, tc.first, append([]string{"get", "http://files.invalid/f", id, "--id", id, "--retries", "0"}, tc.flags...)...)
			t.Setenv("http_proxy", tc.after)
			t.Setenv("HTTP_PROXY", tc.after)
			missing.Store(false)
			w.exits(t, tc.retry, "transfer", "retry", id)
		})
	}
}

func TestSyncTakesTheCurrentProxyVariables(t *testing.T) {
	if speedtest.Fork(t) {
		return
	}
	served := t.TempDir()
	mustWrite(t, filepath.Join(served, "a"), "content")
	files := http.FileServer(http.Dir(served))
	proxy := strings.TrimPrefix(site(t, func(w http.ResponseWriter, r *http.Request) {
		if r.Header.Get("Proxy-Authorization") != place.LoginHeader("bob:new").Value {
			w.WriteHeader(http.StatusProxyAuthRequired)
			return
		}
		files.ServeHTTP(w, r)
	}), "http://")
	w := newCopyWorld(t)
	t.Setenv("no_proxy", "")
	t.Setenv("NO_PROXY", "")
	t.Chdir(t.TempDir())
	use := func(value string) {
		t.Setenv("http_proxy", value)
		t.Setenv("HTTP_PROXY", value)
	}
	for _, step := range []string{"resume", "run"} {
		use("bob:old@" + proxy)
		w.syncExits(t, 0, "create", step, "http://files.invalid/", step+"/")
		w.syncExits(t, 3, "run", step)
		use("")
		w.syncExits(t, 3, "run", step) // as from cron
		use("bob:new@" + proxy)
		w.syncExits(t, 0, step, step)
		use("")
		w.syncExits(t, 0, "run", step)
		use("bob:old@" + proxy)
		w.syncExits(t, 0, "run", step) // a proxy that works stays
	}
}

func (w *copyWorld) syncExits(t *testing.T, code int, args ...string) {
	t.Helper()
	var out lockedBuffer
	args = slices.Concat([]string{"sync"}, args, []string{"--data-dir", w.data})
	if got := run(t.Context(), args, strings.NewReader(""), &out, &out); got != code {
		t.Errorf("%s: exit code %d, want %d\n%s", args, got, code, out.String())
	}
}
