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
		{command: "mv -r -q SRC DST", hides: true, says: true},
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

// asNginx sends the header of nginx. With module, it also ignores the request for entity tags, as nginx itself does.
func asNginx(server http.Handler, module bool) http.HandlerFunc {
	missing := regexp.MustCompile(`</D:propstat><D:propstat>.*?</D:propstat>`)
	return func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Server", "nginx/1.22.1")
		if r.Method != "PROPFIND" || !module {
			server.ServeHTTP(w, r)
			return
		}
		recorder := httptest.NewRecorder()
		withoutDotFiles(server).ServeHTTP(recorder, r)
		w.WriteHeader(recorder.Code)
		_, _ = w.Write(missing.ReplaceAll(recorder.Body.Bytes(), []byte("</D:propstat>")))
	}
}

func TestWarningOfDotFilesOnNginx(t *testing.T) {
	if speedtest.Fork(t) {
		return
	}
	for command, warns := range map[string]bool{
		"ls SRC":                        true,
		"cp -r -q SRC DST":              true,
		"cp SRC* DST/":                  true,
		"get SRC* DST/":                 true,
		"sync SRC DST":                  true,
		"sync SRC DST --include .env":   true,
		"sync SRC DST --remove-source":  true,
		"check SRC DST":                 true,
		"rm SRC*":                       true,
		"sync SRC DST --exclude .*":     false,
		"cp SRC*.log DST/":              false,
		"ls SRCx.log":                   false,
		"sync DST SRC":                  false,
		"check DST SRC --one-way":       false,
		"check SRC DST --include *.log": false,
	} {
		for _, module := range []bool{true, false} {
			root := speedtest.MemoryDir(t)
			writeDated(t, filepath.Join(root, "x.log"), "x", time.Now().Add(-time.Hour))
			server := httptest.NewServer(asNginx(davHandler(root), module))
			places := strings.NewReplacer("SRC", "webdav://"+server.Listener.Addr().String()+"/", "DST", speedtest.MemoryDir(t))
			_, out := runCommand(t, strings.Fields(places.Replace(command))...)
			server.Close()
			if got, want := strings.Count(out, "does not list dotfiles"), warns && module; (got == 1) != want || got > 1 {
				t.Errorf("%s, with nginx's own module: %t: %d warnings, want one: %t\n%s", command, module, got, want, out)
			}
		}
	}
}
