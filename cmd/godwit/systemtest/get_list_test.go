//go:build integration || race

package systemtest

import (
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"
)

// TestLongListReportsItsExceptions has enough files for brief states, which must hide nothing.
func TestLongListReportsItsExceptions(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch r.URL.Path {
		case "/small-0003.bin":
			w.WriteHeader(http.StatusNotFound)
		case "/small-0004.bin":
			w.Header().Set("Content-Disposition", "attachment; filename=offered.bin")
		}
		_, _ = io.WriteString(w, "0123456789")
	}))
	defer server.Close()
	folder := t.TempDir()
	if err := os.WriteFile(filepath.Join(folder, "small-0005.bin"), nil, 0o600); err != nil {
		t.Fatal(err)
	}
	w := newCopyWorld(t)
	args := []string{"get", "--if-exists", "skip", "-i", listOfSmallFiles(t, server.URL, 24), folder + "/"}
	for _, summary := range []string{"22 downloaded (220 B), 1 kept", "0 downloaded, 23 kept"} {
		out := w.exits(t, 7, args...)
		for _, want := range []string{"23/24 files, 1 failed, 220 B: " + summary, "small-0003.bin", "for small-0004.bin: offered.bin"} {
			if !strings.Contains(out, want) {
				t.Errorf("the output lacks %q:\n%s", want, out)
			}
		}
	}
}

func TestListWithOneDestinationBehindLink(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { _, _ = io.WriteString(w, r.URL.Path) }))
	defer server.Close()
	folder := t.TempDir()
	writeFiles(t, folder, map[string]string{
		"v1/other":  "",
		"different": server.URL + "/a\tv1/new/x.bin\n" + server.URL + "/b\tlatest/new/x.bin\n",
		"distinct":  server.URL + "/a\tv1/new/x.bin\n" + server.URL + "/b\tlatest/new/y.bin\n",
	})
	if err := os.Symlink("v1", filepath.Join(folder, "latest")); err != nil {
		t.Fatal(err)
	}
	get := func(list string) (int, string) {
		return runCommand(t, "get", "--if-exists", "overwrite", "-i", filepath.Join(folder, list), folder+"/")
	}
	if exit, out := get("different"); exit != 2 || !strings.Contains(out, "lines 1 and 2 have the same destination") {
		t.Errorf("exit code %d: %s", exit, out)
	}
	if exit, out := get("distinct"); exit != 0 {
		t.Errorf("exit code %d: %s", exit, out)
	}
}

func TestListOnBusyServer(t *testing.T) {
	t.Parallel()
	var requests atomic.Int32
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/list.txt" && requests.Add(1) <= 2 {
			w.WriteHeader(http.StatusTooManyRequests)
			return
		}
		_, _ = io.WriteString(w, "http://"+r.Host+"/file\n")
	}))
	defer server.Close()
	args := []string{"get", "-i", server.URL + "/list.txt?sig=a/SECRET", t.TempDir() + "/"}
	if exit, out := runCommand(t, append(args, "--retries", "0")...); exit != 1 {
		t.Errorf("without retries: exit code %d: %s", exit, out)
	}
	if exit, out := runCommand(t, args...); exit != 0 || !regexp.MustCompile(`list.txt: .*, retrying in `).MatchString(out) || strings.Contains(out, "SECRET") {
		t.Errorf("exit code %d: %s", exit, out)
	}
}
