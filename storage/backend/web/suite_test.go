package web_test

import (
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"testing"

	"godwit/internal/network"
	"godwit/storage/backend"
	"godwit/storage/backend/backendtest"
	"godwit/storage/backend/web"
)

func placeAt(t *testing.T, addr, folder string) backendtest.Place {
	routes, err := network.New(network.Config{Policy: network.ForegroundPolicy()})
	if err != nil {
		t.Fatal(err)
	}
	relay := backendtest.NewRelay(t, addr)
	client := web.New(routes)
	t.Cleanup(client.Close)
	return backendtest.Place{Backend: client, Root: backend.At("http://" + relay.Addr + "/"), Files: backendtest.Folder(folder), Relay: relay}
}

// serveFolder is the file server of net/http with PUT. It refuses the given method.
func serveFolder(t *testing.T, folder, refused string) (addr string) {
	files := http.FileServer(http.Dir(folder))
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch r.Method {
		case refused:
			w.WriteHeader(http.StatusForbidden)
		case http.MethodPut:
			path := filepath.Join(folder, r.URL.Path)
			content, err := io.ReadAll(r.Body)
			if err != nil || os.MkdirAll(filepath.Dir(path), 0o700) != nil ||
				os.WriteFile(path+".new", content, 0o600) != nil || os.Rename(path+".new", path) != nil {
				w.WriteHeader(http.StatusInternalServerError)
			}
		default:
			files.ServeHTTP(w, r)
		}
	}))
	t.Cleanup(server.Close)
	return server.Listener.Addr().String()
}

func TestSuite(t *testing.T) {
	for name, start := range map[string]func(t *testing.T, folder string) string{
		"in process":   func(t *testing.T, folder string) string { return serveFolder(t, folder, http.MethodOptions) },
		"without HEAD": func(t *testing.T, folder string) string { return serveFolder(t, folder, http.MethodHead) },
		"nginx":        backendtest.Nginx,
		"rclone":       func(t *testing.T, folder string) string { return backendtest.Rclone(t, "http", folder) },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			folder := t.TempDir()
			p := placeAt(t, start(t, folder), folder)
			p.ReadOnly = name == "rclone"
			p.NoListing = name == "in process" || name == "without HEAD" // the pages of net/http do not say that they are indexes
			backendtest.Run(t, p)
		})
	}
}
