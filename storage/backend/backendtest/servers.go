package backendtest

import (
	"bufio"
	"encoding/base64"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"godwit/internal/speedtest"
	"godwit/storage/backend/webtest"
	"godwit/transfer/place"
)

// Login returns the Basic authentication header for the given user and password.
func Login(user, password string) []place.Header {
	return []place.Header{{
		Name:  "Authorization",
		Value: "Basic " + base64.StdEncoding.EncodeToString([]byte(user+":"+password)),
	}}
}

// Serve runs a server on a free port of 127.0.0.1 until the test ends, and returns its host:port.
// It finds the program with [speedtest.Program].
func Serve(t *testing.T, program string, args func(port string) []string) (addr string) {
	t.Helper()
	path := speedtest.Program(t, program)
	addr = webtest.FreeAddress()
	cmd := exec.CommandContext(t.Context(), path, args(strings.TrimPrefix(addr, "127.0.0.1:"))...)
	log, err := os.Create(filepath.Join(t.TempDir(), "log"))
	must(t, err)
	defer func() { _ = log.Close() }()
	cmd.Stdout = log
	cmd.Stderr = log
	must(t, cmd.Start())
	ended := make(chan struct{})
	go func() {
		_ = cmd.Wait() // the program is killed when the test ends
		close(ended)
	}()
	t.Cleanup(func() { <-ended })
	again := time.NewTicker(10 * time.Millisecond)
	defer again.Stop()
	for {
		if c, err := net.Dial("tcp", addr); err == nil {
			_ = c.SetReadDeadline(time.Now().Add(100 * time.Millisecond))
			_, err = bufio.NewReader(c).ReadString('\n') // some FTP servers fail if their greeting is not read
			_ = c.Close()
			// A child process forked by a parallel test inherits the listener that we used to find a free port and
			// holds it until exec, so a connection may succeed and then be reset.
			if !errors.Is(err, syscall.ECONNRESET) {
				return addr
			}
		}
		select {
		case <-ended:
			text, _ := os.ReadFile(log.Name())
			t.Fatalf("%s ended: %s", program, text)
		case <-again.C:
		}
	}
}

// Rclone serves folder over the given protocol using "rclone serve", and returns the server's host:port. The server is
// slow to recover from dropped connections, so the test is skipped unless GODWIT_TEST_LONG is set. It is also skipped
// if rclone was built without the protocol; Debian's package lacks ftp and s3.
func Rclone(t *testing.T, protocol, folder string, flags ...string) (addr string) {
	t.Helper()
	if speedtest.Current() < speedtest.TierLong {
		t.Skip("set GODWIT_TEST_LONG=1 to test against rclone")
	}
	if help, err := exec.Command("rclone", "serve", "--help").Output(); err == nil && !strings.Contains(string(help), "\n  "+protocol+" ") {
		t.Skipf("this rclone cannot serve %s", protocol)
	}
	own := t.TempDir()
	return Serve(t, "rclone", func(port string) []string {
		return append([]string{
			"serve", protocol, folder, "--addr", "127.0.0.1:" + port, "--dir-cache-time", "0",
			"--config", filepath.Join(own, "rclone.conf"), "--cache-dir", own,
		}, flags...)
	})
}

// Nginx serves a folder with index pages and PUT, and returns its host:port.
func Nginx(t *testing.T, folder string) (addr string) {
	t.Helper()
	own := t.TempDir()
	return Serve(t, "nginx", func(port string) []string {
		config := filepath.Join(own, "nginx.conf")
		must(t, os.WriteFile(config, fmt.Appendf(nil, `daemon off; master_process off; pid %[1]s/pid; error_log stderr;
events {}
http {
	access_log off;
	client_body_temp_path %[1]s/body; proxy_temp_path %[1]s/proxy; fastcgi_temp_path %[1]s/fastcgi;
	uwsgi_temp_path %[1]s/uwsgi; scgi_temp_path %[1]s/scgi;
	server {
		listen 127.0.0.1:%[2]s; root %[3]q; absolute_redirect off;
		autoindex on; charset utf-8; dav_methods PUT; create_full_put_path on;
	}
}
`, own, port, folder), 0o600))
		return []string{"-e", "stderr", "-p", own, "-c", config}
	})
}
