package webdav_test

import (
	"fmt"
	"io/fs"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"testing"
	"time"

	dav "golang.org/x/net/webdav"

	"godwit/internal/network"
	"godwit/storage/backend"
	"godwit/storage/backend/backendtest"
	"godwit/storage/backend/webdav"
	"godwit/transfer/place"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func newClient(t *testing.T) *webdav.Client {
	routes, err := network.New(network.Config{Policy: network.ForegroundPolicy()})
	must(t, err)
	client := webdav.New(routes)
	t.Cleanup(client.Close)
	return client
}

// fault handles a request in place of the server, or before or after it.
type fault func(w http.ResponseWriter, r *http.Request, server http.Handler)

func noFault(w http.ResponseWriter, r *http.Request, server http.Handler) { server.ServeHTTP(w, r) }

// serve serves a folder below /dav/ to one user, and returns its host:port.
func serve(t *testing.T, folder string, handle fault) (addr string) {
	handler := &dav.Handler{Prefix: "/dav", FileSystem: dav.Dir(folder), LockSystem: dav.NewMemLS()}
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if name, password, _ := r.BasicAuth(); name != "ann" || password != "sesame" {
			w.WriteHeader(http.StatusUnauthorized)
			return
		}
		handle(w, r, handler)
	}))
	t.Cleanup(server.Close)
	return server.Listener.Addr().String()
}

func root(addr string) backend.Location {
	return backend.Location{End: place.End{
		Place:   place.Of("webdav://" + addr + "/dav/"),
		Headers: backendtest.Login("ann", "sesame"),
	}}
}

// serveApache serves a folder below /dav/ with mod_dav, as Debian installs it.
func serveApache(t *testing.T, folder string) (addr string) {
	own := t.TempDir()
	// Apache does not serve as root.
	for _, path := range []string{filepath.Dir(own), own, folder} {
		must(t, os.Chmod(path, 0o777))
	}
	return backendtest.Serve(t, "apache2", func(port string) []string {
		var config []byte
		for _, module := range []string{"mpm_event", "authz_core", "alias", "dir", "autoindex", "dav", "dav_fs"} {
			config = fmt.Appendf(config, "LoadModule %[1]s_module /usr/lib/apache2/modules/mod_%[1]s.so\n", module)
		}
		config = fmt.Appendf(config, `ServerName 127.0.0.1
Listen 127.0.0.1:%s
User #65534
Group #65534
PidFile pid
ErrorLog errors
DavLockDB locks
DocumentRoot %q
Alias /dav %[3]q
<Directory %[3]q>
	Dav On
	Options Indexes
</Directory>
`, port, own, folder)
		must(t, os.WriteFile(filepath.Join(own, "config"), config, 0o600))
		return []string{"-X", "-d", own, "-f", "config"}
	})
}

// sharedFolder is a folder that is writable for a server that runs as a different user.
type sharedFolder struct{ backendtest.Folder }

func (f sharedFolder) Put(t *testing.T, name string, content []byte, modified time.Time) {
	t.Helper()
	f.Folder.Put(t, name, content, modified)
	for dir := filepath.Dir(name); dir != "."; dir = filepath.Dir(dir) {
		must(t, os.Chmod(filepath.Join(string(f.Folder), dir), fs.ModePerm))
	}
}

func TestSuite(t *testing.T) {
	for name, start := range map[string]func(t *testing.T, folder string) string{
		"in process": func(t *testing.T, folder string) string { return serve(t, folder, noFault) },
		"Apache":     serveApache,
		"lighttpd":   func(t *testing.T, folder string) string { return backendtest.Lighttpd(t, folder, "") },
		"rclone": func(t *testing.T, folder string) string {
			return backendtest.Rclone(t, "webdav", folder, "--baseurl", "/dav", "--user", "ann", "--pass", "sesame")
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			folder := t.TempDir()
			relay := backendtest.NewRelay(t, start(t, folder))
			at := root(relay.Addr)
			if name == "Apache" || name == "lighttpd" {
				at.Headers = nil // it asks for no login
			}
			backendtest.Run(t, backendtest.Place{
				Backend: newClient(t), Root: at, Files: sharedFolder{backendtest.Folder(folder)}, Relay: relay,
			})
		})
	}
}
