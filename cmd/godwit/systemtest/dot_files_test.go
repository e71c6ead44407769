//go:build integration || race

package systemtest

import (
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"golang.org/x/net/webdav"

	"godwit/internal/speedtest"
)

func davHandler(root string) http.Handler {
	return &webdav.Handler{FileSystem: webdav.Dir(root), LockSystem: webdav.NewMemLS()}
}

// withoutDotFiles omits the names that begin with a dot from listings, as nginx does.
func withoutDotFiles(server http.Handler) http.HandlerFunc {
	dotted := regexp.MustCompile(`<D:response><D:href>[^<]*/\..*?</D:response>`)
	return func(w http.ResponseWriter, r *http.Request) {
		if r.Method != "PROPFIND" || r.Header.Get("Depth") == "0" {
			server.ServeHTTP(w, r)
			return
		}
		recorder := httptest.NewRecorder()
		server.ServeHTTP(recorder, r)
		w.WriteHeader(recorder.Code)
		_, _ = w.Write(dotted.ReplaceAll(recorder.Body.Bytes(), nil))
	}
}

func TestDotFilesThatAServerHides(t *testing.T) {
	for _, c := range []struct {
		command string
		hides   bool
		code    int
		says    bool
	}{
		{command: "rm -r --yes SRC"},
		{command: "mv -r SRC DST"},
		{command: "rm -r --yes SRC", hides: true, code: 7, says: true},
		{command: "rm -r --yes --exclude *.txt SRC", hides: true, code: 7, says: true},
		{command: "rm -r --yes --include *.log SRC", hides: true, says: true},
		{command: "rm -r --yes --min-age 1m SRC", hides: true, says: true},
		{command: "mv -r -q SRC DST", hides: true},
		{command: "mv -r --exclude .* SRC DST", hides: true},
		{command: "mv -r --include *.log SRC DST", hides: true},
	} {
		t.Run(c.command, func(t *testing.T) {
			t.Parallel()
			root := speedtest.MemoryDir(t)
			folder := filepath.Join(root, "top", "a", "b")
			if err := os.MkdirAll(folder, 0o700); err != nil {
				t.Fatal(err)
			}
			writeDated(t, filepath.Join(folder, "x.log"), "x", time.Now().Add(-time.Hour))
			writeDated(t, filepath.Join(folder, ".env"), "x", time.Now().Add(-time.Hour))
			handler := davHandler(root)
			if c.hides {
				handler = withoutDotFiles(handler)
			}
			server := httptest.NewServer(handler)
			defer server.Close()
			places := strings.NewReplacer("SRC", "webdav://"+server.Listener.Addr().String()+"/top/", "DST", speedtest.MemoryDir(t))
			code, out := runCommand(t, strings.Fields(places.Replace(c.command))...)
			_, listed := os.Stat(filepath.Join(folder, "x.log"))
			_, hidden := os.Stat(filepath.Join(folder, ".env"))
			if code != c.code || strings.Contains(out, "dotfiles") != c.says || listed == nil || (hidden == nil) != c.hides {
				t.Errorf("exit code %d, x.log: %v, .env: %v:\n%s", code, listed, hidden, out)
			}
		})
	}
}
